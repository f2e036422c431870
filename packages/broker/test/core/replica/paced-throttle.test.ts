/** Tests that reassignments slow down when they hurt produce latency, while other replicas get the configured limit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PacedThrottle } from '../../../src/core/replica/paced-throttle.ts';

const mib = 1024 ** 2;

function partitionWith(adding: readonly number[]) {
  return { topicName: 'orders', partition: 0, desired: { state: { adding: [...adding] } } };
}

function exactly(ms: number | null) {
  return ms === null ? null : { ms, leastMs: ms, mostMs: ms };
}

function throttleWith(options: { readonly limitBytes?: number } = {}) {
  const at = { nowMs: 0, p99Ms: 5 as number | null };
  const limit = {
    allowedBytes: () => options.limitBytes ?? Number.POSITIVE_INFINITY,
    pauseMs: () => 0,
    record: () => undefined,
  };
  const clock = { monotonicMs: () => at.nowMs, wallMs: () => at.nowMs };
  return { at, throttle: new PacedThrottle({ clock, limit, produceP99: () => exactly(at.p99Ms) }) };
}

/** Copies at the maximum allowed rate for the given time. Returns the bytes copied in the last second. */
function copyFor(seconds: number, { at, throttle }: ReturnType<typeof throttleWith>): number {
  const moving = partitionWith([4]);
  let lastSecond = 0;
  for (let step = 0; step < seconds * 10; step++) {
    at.nowMs += 100;
    if (step % 10 === 0) lastSecond = 0;
    const bytes = Math.min(throttle.allowedBytes(moving), 1_000 * mib);
    if (bytes <= 0) continue;
    throttle.record(moving, bytes, false);
    lastSecond += bytes;
  }
  return lastSecond;
}

test('a reassignment speeds up while produce latency is stable and slows down when it rises', () => {
  const paced = throttleWith();
  const early = copyFor(2, paced);
  const calm = copyFor(15, paced);
  assert.ok(calm > 3 * early, `${calm} after ${early}`);
  paced.at.p99Ms = 20;
  const disturbed = copyFor(3, paced);
  assert.ok(disturbed < calm / 2, `${disturbed} after ${calm}`);
  paced.at.p99Ms = 5;
  assert.ok(copyFor(20, paced) > 2 * disturbed);
});

test('only the configured limit applies to existing replicas, or if there are no producers', () => {
  const paced = throttleWith({ limitBytes: 7 });
  copyFor(1, paced);
  assert.equal(paced.throttle.allowedBytes(partitionWith([])), 7);
  const free = throttleWith();
  free.at.p99Ms = null;
  assert.equal(free.throttle.allowedBytes(partitionWith([4])), Number.POSITIVE_INFINITY);
});

test('a throttled replica gets a delay, after which it may copy again', () => {
  const { at, throttle } = throttleWith();
  const moving = partitionWith([4]);
  throttle.record(moving, throttle.allowedBytes(moving) + 1_000, false);
  assert.ok(throttle.allowedBytes(moving) <= 0);
  const pauseMs = throttle.pauseMs();
  assert.ok(pauseMs > 0 && pauseMs <= 1_000);
  at.nowMs += pauseMs;
  assert.ok(throttle.allowedBytes(moving) > 0);
});
