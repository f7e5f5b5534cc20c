import { expect, test } from "vitest";
import { sharedTick } from "../../../src/runtime/shared-tick.ts";
import { createFakeClock } from "../../support/fake-clock.ts";

test("loops share one timer, none waits more than a second, and all end with the signal", async () => {
  const clock = createFakeClock();
  const stop = new AbortController();
  const ticks: number[] = [];
  const loop = async () => {
    for (await sharedTick(clock, stop.signal); !stop.signal.aborted; await sharedTick(clock, stop.signal)) {
      ticks.push(clock.monotonicMs());
    }
  };
  const first = loop();
  await clock.advance(400);
  const second = loop();
  expect(clock.sleeping).toBe(1);
  await clock.advance(2_000);
  stop.abort();
  await Promise.all([first, second]);
  expect(ticks).toEqual([1_000, 1_000, 2_000, 2_000]);
});
