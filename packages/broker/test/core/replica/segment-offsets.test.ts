/**
 * Tests ListOffsets v0 against the results of Apache Kafka 3.9. The log has segments at offsets 0, 10 and 20, last modified at
 * 1000, 2000 and 3000 ms, and ends at offset 25.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { segmentOffsets } from '../../../src/core/replica/segment-offsets.ts';
import type { LeaderPartition } from '../../../src/core/replica/topic-lookup.ts';

const segmentTimes = [0, 10, 20].map((baseOffset, i) => ({ baseOffset, lastAppendMs: 1_000 * (i + 1) }));
const log = { segmentTimes, logStartOffset: 0, logEndOffset: 25, activeSegmentBaseOffset: 20 };
const leader = { highWatermark: 25, isHighWatermarkReady: true };

function listOffsets(
  timestamp: number,
  maxNumOffsets: number,
  partition: { log?: Partial<typeof log>; leader?: Partial<typeof leader> } = {},
): number[] | null {
  const led = { log: { ...log, ...partition.log }, leader: { ...leader, ...partition.leader } };
  // Without a delivery delay, consumers may read up to the high watermark.
  const replica = { log: led.log, bounds: { visibleEndOffset: led.leader.highWatermark } };
  return segmentOffsets({ leader: led.leader, replica } as unknown as LeaderPartition, { timestamp, maxNumOffsets }, 9_000);
}

test('latest returns the end offset and then segment base offsets, and earliest the start offset', () => {
  assert.deepEqual(listOffsets(-1, 1), [25]);
  assert.deepEqual(listOffsets(-1, 3), [25, 20, 10]);
  assert.deepEqual(listOffsets(-1, 99), [25, 20, 10, 0]);
  assert.deepEqual(listOffsets(-2, 5), [0]);
  assert.deepEqual(listOffsets(-2, 1, { log: { logStartOffset: 3 } }), [3]);
  assert.deepEqual(listOffsets(-1, 0), []);
});

test('a timestamp returns the segments last modified by that time', () => {
  assert.deepEqual(listOffsets(2_000, 5), [10, 0]);
  assert.deepEqual(listOffsets(1_999, 5), [0]);
  assert.deepEqual(listOffsets(999, 5), []);
  assert.deepEqual(listOffsets(9_000, 1), [25]);
});

test('an empty log returns its only offset once', () => {
  const empty = { segmentTimes: [{ baseOffset: 7, lastAppendMs: 1_000 }], logEndOffset: 7, activeSegmentBaseOffset: 7 };
  assert.deepEqual(listOffsets(-1, 5, { log: empty, leader: { highWatermark: 7 } }), [7]);
  assert.deepEqual(listOffsets(-2, 5, { log: empty, leader: { highWatermark: 7 } }), [7]);
});

test('offsets are capped at the high watermark, and latest is unavailable until a new leader knows it', () => {
  assert.deepEqual(listOffsets(-1, 1, { leader: { highWatermark: 18 } }), [18]);
  assert.deepEqual(listOffsets(-1, 3, { leader: { highWatermark: 18 } }), [18, 10]);
  assert.equal(listOffsets(-1, 1, { leader: { highWatermark: 18, isHighWatermarkReady: false } }), null);
  assert.deepEqual(listOffsets(-2, 1, { leader: { highWatermark: 18, isHighWatermarkReady: false } }), [0]);
});
