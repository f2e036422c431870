/** Tests that idle connections use little memory and do not keep active clients from being served. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '@jackdaw/harness';
import { apiVersionsRequest, apiVersionsResponse } from '@jackdaw/protocol';
import { liveBroker } from './live-broker.ts';

const broker = liveBroker({ settings: ['max.connections=600'] });
const mebibyte = 1_048_576;
const apiVersions = { request: apiVersionsRequest, response: apiVersionsResponse, version: 0, body: {} };

async function open(count: number): Promise<void> {
  // Open no more connections at once than the listen backlog holds (socket.listen.backlog.size).
  for (let left = count; left > 0; left -= 40) {
    await Promise.all(
      Array.from({ length: Math.min(40, left) }, async () => {
        const connection = await broker.open();
        assert.equal((await connection.request(apiVersions)).errorCode, 0);
      }),
    );
  }
}

test('F11: 400 idle connections use less than 40 MiB, and other clients are served', async () => {
  // Warm up first, so that one-time allocations and generated code are not counted.
  await open(100);
  const before = broker.process.residentBytes;
  await open(400);
  const grownMiB = (broker.process.residentBytes - before) / mebibyte;
  assert.ok(grownMiB < 40, `the broker grew by ${Math.round(grownMiB)} MiB`);
  await broker.expectServing();
});

test('F11: connections beyond max.connections are rejected and logged', async () => {
  await assert.rejects(open(300));
  await until('the log says why', () => broker.process.output.includes('max.connections=600 reached'), { timeoutMs: 10_000 });
});
