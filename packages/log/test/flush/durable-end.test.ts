/** Tests how a log's durable offset responds to syncs, journaling and truncation. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { PartitionDirectory } from '../../src/files/partition-directory.ts';
import { DurableEnd } from '../../src/flush/durable-end.ts';
import { OpenSegments } from '../../src/segment/open-segments.ts';
import { SegmentList } from '../../src/segment/segment-list.ts';
import { Segment } from '../../src/segment/segment.ts';
import { batchOf, startMs } from '../support.ts';

/** Creates an empty segment list and its `DurableEnd`, without the rest of a log. */
function emptyLog() {
  const fs = new MemoryFs();
  fs.makeDirectory('/data/topic-0');
  const directory = new PartitionDirectory(fs, '/data/topic-0');
  const segments = new SegmentList({ fs, directory, openSegments: new OpenSegments(), indexIntervalBytes: 4096 });
  segments.add(Segment.create(segments.context, 0, startMs));
  const durable = new DurableEnd(segments, 0);
  const append = (value: string, isBorrowed = false): Uint8Array => {
    const batch = batchOf([value], { baseOffset: segments.endOffset });
    durable.onAppended(batch, segments.active.append(batch, startMs), isBorrowed);
    segments.endOffset++;
    return batch;
  };
  return { segments, durable, append };
}

test('B1: a sync makes durable only what was written before it started', () => {
  const { durable, append } = emptyLog();
  append('before');
  const end = durable.beginSync();
  append('meanwhile');
  durable.onSynced(end);
  assert.deepEqual([durable.syncedOffset, durable.offset], [1, 1]);
});

test('B1: data that is truncated and rewritten during a sync does not become durable', () => {
  const { segments, durable, append } = emptyLog();
  for (const value of ['a', 'b', 'c']) append(value);
  const end = durable.beginSync();
  segments.endOffset = 1;
  durable.lowerTo(1);
  append('b of the next leader');
  durable.onSynced(end);
  assert.deepEqual([durable.syncedOffset, durable.offset], [1, 1]);
});

test('the unsynced tail is offered to the journal only if it is small and its position is known', () => {
  const { segments, durable, append } = emptyLog();
  append('a');
  assert.equal(durable.unsyncedTail(1_000), null, 'the segment has never been synced');
  durable.onSynced(durable.beginSync());
  assert.equal(durable.unsyncedTail(1_000), null, 'there is nothing to write');
  const batch = append('b');
  assert.equal(durable.unsyncedTail(batch.length - 1), null, 'it is too much');
  const tail = durable.unsyncedTail(1_000);
  const copied = new Uint8Array(tail?.sizeBytes ?? 0);
  tail?.copyTo(copied);
  assert.deepEqual([tail?.from, tail?.to, copied], [1, 2, new Uint8Array(batch)]);
  assert.equal(tail?.confirm(), true);
  assert.deepEqual([durable.syncedOffset, durable.offset, durable.needsJournal], [1, 2, true]);
  append('c');
  const late = durable.unsyncedTail(1_000);
  segments.endOffset = 2;
  durable.lowerTo(2);
  assert.equal(late?.confirm(), false, 'the log was truncated while the journal was written');
  assert.equal(durable.offset, 2);
  assert.equal(durable.unsyncedTail(1_000), null, 'only a sync of the segment says where its end is now');
});

test('the journal gets what was appended from a borrowed buffer, even after that buffer is reused', () => {
  for (const sizes of [[10, 10], [10, 9_000, 10], [9_000]]) {
    const { durable, append } = emptyLog();
    durable.onSynced(durable.beginSync());
    const batches = sizes.map((size) => append('x'.repeat(size), true));
    const expected = Buffer.concat(batches);
    for (const batch of batches) batch.fill(0);
    const copied = Buffer.alloc(expected.length);
    durable.unsyncedTail(20_000)?.copyTo(copied);
    assert.deepEqual(copied, expected);
  }
});
