/** Tests the adaptive reassignment throttle with arbitrary latencies and with a simulated broker that slows down under load. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { holdMs, leastBytesPerSecond, nextPace, type MovePace } from '../src/move-pace.ts';

const mib = 1024 ** 2;

function exactly(ms: number) {
  return { ms, leastMs: ms, mostMs: ms };
}

test('the rate never falls at low latency, never rises at high latency, and never reaches zero', async () => {
  const sample = fc.record({
    p99Ms: fc.double({ min: 0.1, max: 500, noNaN: true }),
    sentBytes: fc.integer({ min: 0, max: 2e9 }),
  });
  await fc.assert(
    fc.property(fc.array(sample, { maxLength: 100 }), (samples) => {
      let pace: MovePace | null = null;
      for (const [second, { p99Ms, sentBytes }] of samples.entries()) {
        const before: MovePace | null = pace;
        pace = nextPace(before, { nowMs: second * 1_000, p99: exactly(p99Ms), sentBytes });
        assert.ok(pace !== null && pace.bytesPerSecond >= leastBytesPerSecond && Number.isFinite(pace.bytesPerSecond));
        if (before === null) continue;
        if (p99Ms <= before.calmMs) assert.ok(pace.bytesPerSecond >= before.bytesPerSecond);
        if (p99Ms > Math.max(1.15 * before.calmMs, before.calmMs + 10)) assert.ok(pace.bytesPerSecond <= before.bytesPerSecond);
        if (pace.bytesPerSecond < before.bytesPerSecond) assert.equal(pace.heldUntilMs, second * 1_000 + holdMs);
      }
    }),
  );
});

test('reassignments are not throttled if there are no producers', () => {
  const pace = nextPace(null, { nowMs: 0, p99: exactly(5), sentBytes: 0 });
  assert.equal(nextPace(pace, { nowMs: 1_000, p99: null, sentBytes: 1 }), null);
});

/**
 * Simulates a reassignment on a broker whose latency is `baseMs` when idle and doubles at `capacity` bytes per second. The
 * reported p99 is the highest latency of the last ten seconds.
 */
function copy({ capacity, seconds, baseMs }: { capacity: number; seconds: number; baseMs: (second: number) => number }) {
  let pace: MovePace | null = null;
  const latencies: number[] = [];
  const rates: number[] = [];
  for (let second = 0; second < seconds; second++) {
    const recent = latencies.slice(-10);
    const p99Ms = recent.length === 0 ? baseMs(0) : Math.max(...recent);
    pace = nextPace(pace, { nowMs: second * 1_000, p99: exactly(p99Ms), sentBytes: rates.at(-1) ?? 0 });
    // The disk limits the rate, regardless of the throttle.
    const rate = Math.min(pace?.bytesPerSecond ?? 0, 4 * capacity);
    rates.push(rate);
    latencies.push(baseMs(second) * (1 + (rate / capacity) ** 2));
  }
  return { rates, latencies };
}

test('a reassignment uses spare capacity and barely affects producer latency', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 48, max: 4_000 }), fc.constantFrom(5, 100), (capacityMib, calmMs) => {
      const capacity = capacityMib * mib;
      const { rates, latencies } = copy({ capacity, seconds: 600, baseMs: () => calmMs });
      const noticed = latencies.filter((ms) => ms > Math.max(1.2 * calmMs, calmMs + 12)).length;
      assert.ok(noticed < 600 * 0.1, `${noticed} of 600 s are slower by more than a fifth and 12 ms`);
      const mean = rates.reduce((sum, rate) => sum + rate, 0) / rates.length;
      assert.ok(mean > capacity * 0.1, `${Math.round(mean / mib)} of ${capacityMib} MiB/s`);
    }),
  );
});

test('after an unrelated rise in latency, the reassignment slows down and then recovers', () => {
  const { rates } = copy({ capacity: 1_000 * mib, seconds: 900, baseMs: (second) => (second < 100 ? 50 : 150) });
  assert.ok(Math.min(...rates.slice(100, 200)) < (rates[99] ?? 0) / 3);
  assert.ok((rates.at(-1) ?? 0) > 100 * mib);
});

test('random variation of a third in the percentile does not slow a reassignment', () => {
  let pace = null as MovePace | null;
  for (let second = 0; second < 300; second++) {
    const ms = 5 * (1 + Math.sin(second) / 3);
    const sentBytes = pace?.bytesPerSecond ?? 0;
    const next: MovePace | null = nextPace(pace, {
      nowMs: second * 1_000,
      p99: { ms, leastMs: ms * 0.7, mostMs: ms * 1.5 },
      sentBytes,
    });
    assert.ok(next !== null && next.bytesPerSecond >= (pace?.bytesPerSecond ?? 0));
    pace = next;
  }
  assert.ok((pace?.bytesPerSecond ?? 0) > 1_000 * mib);
});

test('a reassignment that was slowed by an initial latency spike recovers within a minute', () => {
  const { rates } = copy({ capacity: 1_000 * mib, seconds: 60, baseMs: (second) => (second < 9 ? 60 : 15) });
  assert.ok((rates.at(-1) ?? 0) > 100 * mib, `${Math.round((rates.at(-1) ?? 0) / mib)} MiB/s`);
});
