/** Tests when the cleaner counts as falling behind. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CleanerBacklog } from '../../../src/core/storage/cleaner-backlog.ts';

const minuteMs = 60_000;

/** Samples a backlog, given in MiB by minute, for two hours. Returns the minutes at which the verdict changes. */
function changesOf(mebibytesAt: (minute: number) => number, backoffMs = 15_000): number[] {
  const backlog = new CleanerBacklog();
  const changes: number[] = [];
  for (let nowMs = 0; nowMs <= 120 * minuteMs; nowMs += 10_000) {
    backlog.record(mebibytesAt(nowMs / minuteMs) * 2 ** 20, nowMs, backoffMs);
    if ((backlog.behindSinceMs !== null) !== (changes.length % 2 === 1)) changes.push(nowMs / minuteMs);
  }
  return changes;
}

test('the cleaner is behind once its backlog has grown for ten minutes, even if each compaction lowers it', () => {
  const steady = (minute: number): number => 1 + 10 * minute;
  assert.deepEqual([changesOf(steady), changesOf((minute) => steady(minute) + 500 * (minute % 1))], [[10], [10]]);
});

test('the cleaner is no longer behind when its backlog shrinks or is gone', () => {
  const shrinking = changesOf((minute) => 1_000 - 10 * Math.abs(30 - minute));
  const gone = changesOf((minute) => (minute < 31 ? 1 + minute : 0));
  assert.deepEqual([...shrinking, ...gone], [10, 32, 10, 31]);
});

const harmless: Record<string, (minute: number) => number> = {
  'a large backlog of idle topics': () => 50_000,
  'a large first compaction that makes progress': (minute) => 50_000 - minute,
  'a large first compaction that begins during a smaller one': (minute) => (minute < 5 ? 1 + minute : 50_000 - minute),
  'a backlog that is regularly worked off': (minute) => 100 * (minute % 9),
  'a backlog that is never empty, but does not grow': (minute) => 100 + 100 * (minute % 3),
};

for (const [name, mebibytesAt] of Object.entries(harmless)) {
  test(`the cleaner is not behind with ${name}`, () => assert.deepEqual(changesOf(mebibytesAt), []));
}

test('the cleaner is not behind while it waits for a long log.cleaner.backoff.ms', () => {
  const mebibytesAt = (minute: number): number => 1 + 100 * (minute % 30);
  assert.deepEqual(changesOf(mebibytesAt, 30 * minuteMs), []);
});
