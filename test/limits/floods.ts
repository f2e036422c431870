/** Tests in which the user `flood` overloads a capped broker, and the user `alice` must still be served. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { encodeBatch, encodeRequestFrame, type MessageSchema } from '@jackdaw/protocol';
import { nodeCodecs } from '@jackdaw/broker';
import type { RawConnection } from '../hardening/raw-connection.ts';
import { CappedBroker, mebibyte, skipUnlessLinux } from './capped-broker.ts';

export function limitTest(
  name: string,
  body: (broker: CappedBroker, t: TestContext) => Promise<void>,
  settings: string[] = [],
): void {
  test(name, { skip: skipUnlessLinux }, async (t) => {
    const broker = await CappedBroker.start({ users: ['flood', 'alice'], settings });
    t.after(() => broker.stop());
    const stallMs = await broker.longestStallMs(() => body(broker, t));
    await broker.expectServing('alice');
    t.diagnostic(`peak ${Math.round(broker.peakRssBytes / mebibyte)} MiB, longest stall ${Math.round(stallMs)} ms`);
    assert.ok(stallMs < 2_500, `a second client waited for ${stallMs} ms of CPU time`);
  });
}

export function frameOf<B, D>({ request }: { request: MessageSchema<B, D> }, apiVersion: number, body: D): Buffer {
  const header = { apiKey: request.key ?? -1, apiVersion, correlationId: 1, clientId: 'flood' };
  return Buffer.concat(encodeRequestFrame({ schema: request, header, body }));
}

/** Sends the bytes on many connections that never read, and waits until the broker is idle again. */
export async function flood(broker: CappedBroker, count: number, bytes: Uint8Array): Promise<RawConnection[]> {
  const connections: RawConnection[] = [];
  for (let i = 0; i < count; i++) connections.push(await broker.open('flood'));
  for (const connection of connections) {
    connection.stall();
    connection.send(bytes);
  }
  // The second client's polling takes a little CPU time, so the broker is never quite idle.
  for (let beforeMs = -Infinity, round = 0; broker.eventLoopCpuMs - beforeMs > 150 && round < 30; round++) {
    beforeMs = broker.eventLoopCpuMs;
    await sleep(1_000);
  }
  return connections;
}

export function batchOf(valueBytes: number): Uint8Array {
  return encodeBatch({ records: [{ key: null, value: randomBytes(valueBytes), timestamp: Date.now() }], codec: 0 }, nodeCodecs);
}

export function wideFetch(topic: string, count: number) {
  const partitions = Array.from({ length: count }, (_, partition) => ({
    partition,
    fetchOffset: 0,
    partitionMaxBytes: mebibyte,
  }));
  const body = { maxWaitMs: 600_000, minBytes: 1, maxBytes: mebibyte, sessionEpoch: -1, forgottenTopicsData: [] };
  return { ...body, topics: [{ topic, partitions }] };
}
