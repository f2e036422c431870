/**
 * Delays or duplicates requests by sending them over another connection. This is what a broker sees when a client abandons a
 * connection and retries, while the original request is still in the network.
 *
 * Only transactional requests are affected, each independently (C6).
 */
import { Buffer } from 'node:buffer';
import type { Prng } from '@jackdaw/base';
import type { BrokerSocket } from '@jackdaw/client';
import type { SimProcess } from '../world/process.ts';
import type { SimSocket } from '../world/sim-socket.ts';

export interface LateRequestsOptions {
  readonly process: SimProcess;
  readonly prng: Prng;
  /** The probability that a request is delayed or duplicated. */
  readonly chance: number;
  /** Opens another connection to the same broker. */
  readonly connect: () => Promise<BrokerSocket>;
}

/** The API keys of Produce, AddPartitionsToTxn, AddOffsetsToTxn, EndTxn and TxnOffsetCommit. */
const apiKeys: ReadonlySet<number> = new Set([0, 24, 25, 26, 28]);
const maxDelayMs = 3_000;
const responseWaitMs = 1_000;
const sizeBytes = 4;

/** Wraps a socket so that some of its requests are sent later over another connection. */
export function withLateRequests(socket: SimSocket, options: LateRequestsOptions): BrokerSocket {
  const { prng, chance } = options;
  let pending = Buffer.alloc(0);
  const write = (chunk: Uint8Array): void => {
    pending = Buffer.concat([pending, chunk]);
    while (pending.length >= sizeBytes && pending.length >= sizeBytes + pending.readInt32BE(0)) {
      const end = sizeBytes + pending.readInt32BE(0);
      const frame = pending.subarray(0, end);
      pending = pending.subarray(end);
      const isLate = apiKeys.has(frame.readInt16BE(sizeBytes)) && prng.chance(chance);
      if (isLate) sendLater(frame, options);
      // If the original is withheld, the client times out and retries.
      if (!isLate || prng.chance(0.5)) socket.write(frame);
    }
  };
  return {
    get writableEnded() {
      return socket.writableEnded;
    },
    on: (event: 'data' | 'error' | 'close', listener: (argument: never) => void) => socket.on(event, listener),
    cork: () => socket.cork(),
    uncork: () => socket.uncork(),
    write,
    end: (ended) => socket.end(ended),
    destroy: () => socket.destroy(),
  };
}

function sendLater(frame: Buffer, { process, prng, connect }: LateRequestsOptions): void {
  const delayMs = prng.float() * prng.float() * maxDelayMs;
  process.after(delayMs, 'late request', () => {
    connect().then(
      (socket) => {
        socket.write(frame);
        process.after(responseWaitMs, 'forget late request', () => socket.destroy());
      },
      () => undefined,
    );
  });
}
