/** Tests the cursor with which a queue's jobs are paged. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeCursor, encodeCursor } from '../src/queues/job-cursor.ts';

const [jobs, schedule] = ['AAAAAAAAAAAAAAAAAAA-_Q', 'BAAAAAAAAAAAAAAAAAAAAQ'];

test('the cursor of 500 long partitions in two topics survives encoding, and fits into the 8 KiB that proxies allow', () => {
  const all = [jobs, schedule].flatMap((topicId) =>
    Array.from({ length: 500 }, (_, partition) => ({
      topicId,
      partition,
      endOffset: partition % 50 === 0 ? 0 : 1e9 + partition,
    })),
  );
  const cursor = encodeCursor(all.filter(({ endOffset }) => endOffset > 0));
  assert.ok(encodeURIComponent(cursor).length < 7_500);
  assert.deepEqual(
    all.map(decodeCursor(cursor)),
    all.map(({ endOffset }) => endOffset),
  );
});

test('a malformed cursor is rejected', () => {
  for (const cursor of ['', 'page.2', jobs, `${jobs}.-1`, `${jobs}:0:17`])
    assert.throws(() => decodeCursor(cursor), /is not a cursor/);
});
