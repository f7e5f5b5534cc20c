import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

export interface LinkProfile {
  roundTripMs: number;
  /** For each connection and direction. */
  bytesPerSecond: number;
}

/** A TCP proxy on the loopback interface that behaves like a distant store. TLS passes through it. */
export async function startSlowLink(target: number, profile: LinkProfile): Promise<{ port: number; stop(): void }> {
  const sockets = new Set<Socket>();
  const server = createServer({ noDelay: true, allowHalfOpen: true }, (client) => {
    const store = connect({ host: "127.0.0.1", port: target, noDelay: true, allowHalfOpen: true });
    for (const socket of [client, store]) {
      sockets.add(socket);
      socket.on("close", () => sockets.delete(socket));
      socket.on("error", () => {
        client.destroy();
        store.destroy();
      });
    }
    carry(client, store, profile);
    carry(store, client, profile);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    port: (server.address() as AddressInfo).port,
    stop() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

/** Each chunk occupies the line for its size, then travels for half a round trip. An idle line earns no credit. */
function carry(from: Socket, to: Socket, { roundTripMs, bytesPerSecond }: LinkProfile): void {
  const windowBytes = (bytesPerSecond * roundTripMs) / 1000;
  let lineFreeAt = 0;
  let underWay = 0;
  let delivered: Promise<unknown> = Promise.resolve();
  from.on("data", (chunk: Buffer) => {
    lineFreeAt = Math.max(lineFreeAt, performance.now()) + (chunk.length * 1000) / bytesPerSecond;
    const arrivesAt = lineFreeAt + roundTripMs / 2;
    underWay += chunk.length;
    if (underWay > windowBytes) from.pause();
    delivered = delivered.then(async () => {
      const waitMs = arrivesAt - performance.now();
      if (waitMs > 0) await sleep(waitMs);
      await new Promise((resolve) => to.write(chunk, resolve));
      underWay -= chunk.length;
      if (underWay <= windowBytes) from.resume();
    });
  });
  from.on("end", () => void delivered.then(() => to.end()));
}
