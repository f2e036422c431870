/** Tests the warnings about timestamps that retention will delete, or that have the wrong unit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { oldTimestampWarning, timestampUnitWarning } from '../src/old-timestamps.ts';

const nowMs = Date.parse('2026-01-31T12:00Z');
const dayMs = 86_400_000;

function warningOf(timestamp: number, overrides: Readonly<Record<string, string>> = {}, countsFromArrival = false): string {
  const configs = new Map(Object.entries({ 'retention.ms': String(dayMs), ...overrides }));
  return oldTimestampWarning('t', { configs, countsFromArrival }, timestamp, nowMs) ?? '';
}

test('a record that has expired or is about to gets a warning', () => {
  assert.match(warningOf(nowMs - 2 * dayMs), /from 2026-01-29T12:00:00.000Z, because t has retention.ms=86400000/);
  assert.match(warningOf(nowMs - dayMs + 60_000, { 'cleanup.policy': 'compact,delete' }), /will soon delete/);
  assert.deepEqual([warningOf(nowMs - dayMs / 2), warningOf(-1), warningOf(nowMs, { 'retention.ms': '1000' })], ['', '', '']);
});

test('a topic that keeps or restamps old records gets no warning', () => {
  for (const configs of [
    { 'retention.ms': '-1' },
    { 'cleanup.policy': 'compact' },
    { 'message.timestamp.type': 'LogAppendTime' },
  ])
    assert.equal(warningOf(0, configs), '');
});

test('a cluster that counts retention from the arrival gets only the warning about units', () => {
  assert.equal(warningOf(nowMs - 2 * dayMs, {}, true), '');
  assert.match(warningOf(nowMs / 1000, {}, true), /write 1769860800000$/);
});

test('configs that cannot be read are reported as unknown', () => {
  const unknown = { configs: null, countsFromArrival: false };
  assert.match(oldTimestampWarning('t', unknown, nowMs - 8 * dayMs, nowMs) ?? '', /cannot be read/);
  assert.equal(oldTimestampWarning('t', unknown, nowMs - dayMs, nowMs), null);
});

test('a timestamp in another unit gets its spelling in milliseconds, whatever the retention', () => {
  assert.match(warningOf(nowMs / 1000, { 'retention.ms': '-1' }), /means 1970-01-21; if it is in seconds, write 1769860800000$/);
  for (const factor of [1e3, 1e6]) assert.match(timestampUnitWarning(nowMs * factor) ?? '', /write 1769860800000$/);
  assert.deepEqual([0, 1_000, nowMs].map(timestampUnitWarning), [null, null, null]);
});
