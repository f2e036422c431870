/** Tests that the retention clock ignores forward jumps of the wall clock. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { jumpAcceptanceMs, RetentionClock } from '../../src/manager/retention-clock.ts';

const hourMs = 3_600_000;
const startMs = 1_700_000_000_000;

test('B19: a wall clock that jumps forward, backward or back and forth does not age records', () => {
  const clock = new RetentionClock(startMs, 5);
  let monotonicMs = 5;
  for (const offsetMs of [0, hourMs, 0, -hourMs, hourMs, 0, 30 * 24 * hourMs, 0]) {
    monotonicMs += 300_000;
    const realMs = startMs + monotonicMs - 5;
    const trustedMs = clock.trust(realMs + offsetMs, monotonicMs);
    assert.ok(trustedMs <= realMs && trustedMs >= realMs - hourMs - 1, `${trustedMs - realMs} with ${offsetMs}`);
  }
});

test('B19: a large clock correction is accepted after several hours, and a small one immediately', () => {
  const clock = new RetentionClock(startMs, 0);
  assert.equal(clock.trust(startMs + 330_000, 300_000), startMs + 330_000);
  const correctedMs = startMs + 24 * hourMs;
  assert.equal(clock.trust(correctedMs + 600_000, 600_000), startMs + 630_000);
  assert.equal(
    clock.trust(correctedMs + 600_000 + jumpAcceptanceMs, 600_000 + jumpAcceptanceMs),
    correctedMs + 600_000 + jumpAcceptanceMs,
  );
  assert.equal(
    clock.trust(correctedMs + 900_000 + jumpAcceptanceMs, 900_000 + jumpAcceptanceMs),
    correctedMs + 900_000 + jumpAcceptanceMs,
  );
});

test("B19: a clock that is a minute ahead of the nodes' median is replaced by it, until it has been corrected", () => {
  const clock = new RetentionClock(startMs + 60_000, 0);
  clock.onComparison(startMs);
  assert.equal(clock.trust(startMs + 60_000 + 2 * jumpAcceptanceMs, 2 * jumpAcceptanceMs), startMs + 2 * jumpAcceptanceMs);
  const laterMs = 3 * jumpAcceptanceMs;
  assert.equal(clock.trust(startMs + 59_000 + laterMs, laterMs), startMs + 59_000 + laterMs);
  assert.equal(clock.trust(startMs - hourMs + laterMs, laterMs), startMs - hourMs + laterMs);
});
