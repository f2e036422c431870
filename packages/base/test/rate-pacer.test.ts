/** Tests the delays and bursts of RatePacer. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RatePacer } from '../src/index.ts';

test('a higher rate applies immediately, including to bytes already transferred', () => {
  let nowMs = 0;
  let limit: number | null = 1_000;
  const pacer = new RatePacer({ monotonicMs: () => nowMs, wallMs: () => 0 }, () => limit);
  pacer.record(2_000_000);
  assert.equal(pacer.delayMs, 2_000_000);
  nowMs += 1_000;
  assert.equal(pacer.delayMs, 1_999_000);
  limit = 100_000_000;
  assert.equal(pacer.delayMs, 20);
  limit = null;
  assert.equal(pacer.delayMs, 0);
});

test("transfers start until one second's bytes are owed, and a rejected one is not counted", () => {
  let nowMs = 0;
  const pacer = new RatePacer({ monotonicMs: () => nowMs, wallMs: () => 0 }, () => 1_000);
  assert.deepEqual([pacer.tryStart(750), pacer.tryStart(750), pacer.tryStart(750)], [true, true, false]);
  nowMs = 500;
  assert.equal(pacer.tryStart(1), false);
  nowMs = 501;
  assert.equal(pacer.tryStart(1), true);
});
