/** Tests the p99 estimate that paces reassignments, and its confidence interval. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { RecentLatency } from '../../../src/runtime/time/recent-latency.ts';

/** The relative width of one histogram bucket. */
const tolerance = 1.06;

function measured(durations: readonly number[]) {
  const latency = new RecentLatency({ monotonicMs: () => 0, wallMs: () => 0 });
  for (const ms of durations) latency.observe(ms);
  return latency.p99();
}

/** Generates a long-tailed distribution: 1 s, 1/2 s, 1/3 s and so on. */
function longTail(count: number): number[] {
  return Array.from({ length: count }, (_, i) => 1_000 / (i + 1));
}

test('the confidence interval contains p99 and narrows with more samples', () => {
  const few = measured(longTail(300));
  const many = measured(longTail(100_000));
  assert.ok(few !== null && many !== null);
  const isAbout = (actual: number, expected: number) => actual > expected / tolerance && actual < expected * tolerance;
  assert.ok(isAbout(few.ms, 1_000 / 4) && isAbout(many.ms, 1), `${few.ms} and ${many.ms} ms`);
  assert.ok(few.mostMs > 3 * few.ms && few.leastMs < few.ms / 2);
  assert.ok(many.mostMs < 1.2 * many.ms && many.leastMs > many.ms / 1.2);
});

test('p99 lies within its confidence interval for any input', async () => {
  await fc.assert(
    fc.property(fc.array(fc.double({ min: 0.001, max: 1e6, noNaN: true }), { minLength: 200, maxLength: 400 }), (durations) => {
      const found = measured(durations);
      assert.ok(found !== null && found.leastMs <= found.ms && found.ms <= found.mostMs);
    }),
  );
});

test('p99 is null when there are too few samples', () => {
  assert.equal(measured([5, 6, 7]), null);
});

test('the observed p99 is known at any request rate, and is null once the requests stop', () => {
  for (const perSecond of [1, 13, 40]) {
    let nowMs = 0;
    const latency = new RecentLatency({ monotonicMs: () => nowMs, wallMs: () => nowMs });
    for (; nowMs < 30_000; nowMs += 1_000 / perSecond) {
      latency.observe(8);
      const ms = latency.observedP99Ms() ?? 0;
      assert.ok(ms >= 8 && ms < 8 * tolerance, `${ms} ms after ${nowMs} ms at ${perSecond} requests/s`);
    }
    nowMs += 15_000;
    assert.equal(latency.observedP99Ms(), null);
  }
});
