import { expect, test } from "vitest";
import { HangDetector } from "../../../src/instance/postmaster/hang-detector.ts";
import { createFakeClock } from "../../support/fake-clock.ts";

test.each([
  ["never answers", true, 70, 60_000, "noResponse"],
  ["has a full listen queue", true, 70, 0, "noResponse"],
  ["has been silent for under a minute", false, 50, 0, "noResponse"],
  ["is so busy that it answers after 50 s", false, 300, 50_000, "accepting"],
  ["slowly refuses connections during recovery", false, 300, 5_000, "rejecting"],
] as const)("a postmaster that %s is hung: %s", async (_, expected, seconds, delayMs, result) => {
  const clock = createFakeClock();
  const detector = new HangDetector(clock, () => clock.sleep(delayMs).then(() => result));
  let wasHung = false;
  for (let at = 0; at < seconds; at += 10) {
    void detector.observe("noResponse");
    await clock.advance(10_000);
    wasHung ||= detector.isHung;
  }
  expect(wasHung).toBe(expected);
  await detector.observe("accepting");
  expect(detector.isHung).toBe(false);
});
