/** Tests the replication throttle with a manual clock. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReplicationThrottle } from '../src/index.ts';

const lagging = { isInSync: false };
const inSync = { isInSync: true };

test("a lagging replica's average rate equals the limit, regardless of the read size", () => {
  for (const readBytes of [100, 10_000, 512 * 1024]) {
    const throttle = new ReplicationThrottle(() => 100_000, 0);
    let taken = 0;
    for (let nowMs = 0; nowMs < 60_000;) {
      const pauseMs = throttle.throttleTimeMs(nowMs);
      if (pauseMs > 0) {
        nowMs += pauseMs;
        continue;
      }
      throttle.record(readBytes, { nowMs, ...lagging });
      taken += readBytes;
    }
    // The initial burst is one second's worth of bytes, and the last read may exceed the limit.
    assert.ok(taken >= 6_000_000 && taken <= 6_100_000 + readBytes, `${taken} bytes in reads of ${readBytes}`);
  }
});

test('nothing is throttled without a limit, and earlier traffic does not count when one is set', () => {
  let limit = Number.POSITIVE_INFINITY;
  const throttle = new ReplicationThrottle(() => limit, 0);
  throttle.record(1e12, { nowMs: 0, ...lagging });
  assert.equal(throttle.throttleTimeMs(10), 0);
  limit = 1_000;
  assert.equal(throttle.throttleTimeMs(20), 0);
  throttle.record(2_000, { nowMs: 20, ...lagging });
  assert.equal(throttle.throttleTimeMs(20), 1_001);
  limit = Number.POSITIVE_INFINITY;
  assert.equal(throttle.throttleTimeMs(21), 0, 'a removed limit throttles nothing');
});

test('a limit of 0 pauses lagging replicas until it is raised', () => {
  let limit = 0;
  const throttle = new ReplicationThrottle(() => limit, 0);
  assert.equal(throttle.throttleTimeMs(1_000_000), Number.POSITIVE_INFINITY);
  limit = 10;
  assert.ok(throttle.throttleTimeMs(1_000_200) <= 100);
});

test('in-sync traffic counts toward the limit, but delays lagging replicas by at most a second after it stops', () => {
  const throttle = new ReplicationThrottle(() => 1_000, 0);
  for (let nowMs = 0; nowMs <= 10_000; nowMs += 100) throttle.record(5_000, { nowMs, ...inSync });
  assert.ok(throttle.throttleTimeMs(10_000) > 0);
  assert.ok(throttle.throttleTimeMs(10_000) <= 1_001);
  assert.equal(throttle.throttleTimeMs(11_010), 0);
});

test('the rate metric covers the last eleven seconds, as in Kafka', () => {
  const throttle = new ReplicationThrottle(() => Number.POSITIVE_INFINITY, 0);
  for (let second = 0; second < 30; second++) throttle.record(1_100, { nowMs: second * 1_000, ...lagging });
  assert.equal(throttle.byteRate(29_500), 1_100);
  assert.equal(throttle.byteRate(35_500), 500);
  assert.equal(throttle.byteRate(60_000), 0);
});
