/** Example-based tests for acquiring and acknowledging the records of a share partition. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ErrorCode } from '@jackdaw/protocol';
import { recordState } from '../src/index.ts';
import { accept, archive, reject, release, renew, ack, sharePartition, take, tens } from './share-partition-fixture.ts';

describe('records of a share partition', () => {
  it('are acquired by one member at a time', () => {
    const partition = sharePartition();
    assert.deepEqual(take(partition, 'a', { maxRecords: 20 }), [{ firstOffset: 0, lastOffset: 19, deliveryCount: 1 }]);
    assert.deepEqual(take(partition, 'b', { maxRecords: 20 }), [{ firstOffset: 20, lastOffset: 39, deliveryCount: 1 }]);
  });

  it('are acquired in whole batches, except in record limit mode', () => {
    const partition = sharePartition();
    assert.deepEqual(take(partition, 'a', { maxRecords: 3 }), [{ firstOffset: 0, lastOffset: 9, deliveryCount: 1 }]);
    const few = take(partition, 'b', { maxRecords: 3, isRecordLimit: true });
    assert.deepEqual(few, [{ firstOffset: 10, lastOffset: 12, deliveryCount: 1 }]);
    assert.equal(partition.nextOffset(0), 13);
  });

  it('are returned in ranges of about the requested batch size', () => {
    const ranges = take(sharePartition(), 'a', { batchSize: 15 });
    assert.deepEqual(
      ranges.map(({ firstOffset, lastOffset }) => [firstOffset, lastOffset]),
      [0, 20, 40, 60, 80].map((first) => [first, first + 19]),
    );
  });

  it('are complete once their acceptance is persisted', () => {
    const partition = sharePartition();
    take(partition, 'a');
    const write = ack(partition, 'a', { first: 0, last: 49, type: accept });
    const batches = [{ firstOffset: 0, lastOffset: 49, deliveryState: recordState.acknowledged, deliveryCount: 1 }];
    assert.deepEqual(write, { stateEpoch: 1, startOffset: 0, batches, deliveryCompleteCount: 50 });
    assert.equal(partition.startOffset, 0);
    partition.onWritten(write, true);
    assert.equal(partition.startOffset, 50);
  });

  it('stay acquired if the acknowledgement cannot be persisted', () => {
    const partition = sharePartition();
    take(partition, 'a');
    const write = ack(partition, 'a', { first: 0, last: 9, type: accept });
    const again = [{ firstOffset: 0, lastOffset: 9, type: accept }];
    assert.equal(partition.acknowledge('a', again, 0), ErrorCode.INVALID_RECORD_STATE);
    partition.onWritten(write, false);
    assert.equal(partition.startOffset, 0);
    partition.onWritten(ack(partition, 'a', { first: 0, last: 9, type: accept }), true);
    assert.equal(partition.startOffset, 10);
  });

  it('become available on lock expiry after a failed acknowledgement', () => {
    const partition = sharePartition();
    take(partition, 'a', { maxRecords: 10 });
    partition.onWritten(ack(partition, 'a', { first: 0, last: 9, type: accept }), false);
    assert.equal(partition.nextDueMs, 30_000);
    assert.notEqual(partition.tick(30_000), null);
    assert.equal(partition.nextOffset(30_000), 0);
  });

  it('can only be acknowledged by the member that has acquired them', () => {
    const partition = sharePartition();
    const ackRange = (firstOffset: number, lastOffset: number): unknown =>
      partition.acknowledge('b', [{ firstOffset, lastOffset, type: accept }], 0);
    assert.equal(ackRange(0, 0), ErrorCode.INVALID_RECORD_STATE);
    take(partition, 'a', { maxRecords: 10 });
    assert.equal(ackRange(0, 9), ErrorCode.INVALID_RECORD_STATE);
    assert.equal(ackRange(5, 12), ErrorCode.INVALID_REQUEST);
    partition.onWritten(ack(partition, 'a', { first: 0, last: 9, type: accept }), true);
    assert.equal(ackRange(0, 9), null, 'what is done is done');
  });

  it('are redelivered after a release, until they reach the delivery limit', () => {
    const partition = sharePartition({ deliveryCountLimit: 2 });
    take(partition, 'a');
    partition.onWritten(ack(partition, 'a', { first: 5, type: release }), true);
    assert.deepEqual(take(partition, 'b'), [{ firstOffset: 5, lastOffset: 5, deliveryCount: 2 }]);
    const write = ack(partition, 'b', { first: 5, type: release });
    assert.equal(write.batches[0]?.deliveryState, recordState.archived);
  });

  it('become available when their lock expires, unless it is renewed', () => {
    const partition = sharePartition();
    take(partition, 'a', { maxRecords: 10 });
    take(partition, 'a', { maxRecords: 10 });
    assert.equal(partition.nextDueMs, 30_000);
    assert.equal(partition.acknowledge('a', [{ firstOffset: 0, lastOffset: 9, type: renew }], 20_000), null);
    const write = partition.tick(30_000);
    assert.deepEqual(write?.batches, [{ firstOffset: 10, lastOffset: 19, deliveryState: 0, deliveryCount: 1 }]);
    assert.equal(partition.nextOffset(30_000), 10);
    assert.equal(partition.nextDueMs, 50_000);
  });

  it('that were archived on lock expiry are confirmed to a late member only after the start offset is persisted', () => {
    const partition = sharePartition({ deliveryCountLimit: 2 });
    take(partition, 'a', { maxRecords: 10 });
    partition.tick(30_000);
    take(partition, 'a', { maxRecords: 10, nowMs: 30_000 });
    const givenUp = partition.tick(60_000);
    assert.equal(partition.startOffset, 10);
    const write = ack(partition, 'a', { first: 0, last: 9, type: accept });
    assert.deepEqual(write, { stateEpoch: 1, startOffset: 10, batches: [], deliveryCompleteCount: 0 });
    assert.ok(givenUp);
    partition.onWritten(givenUp, false);
    partition.onWritten(write, true);
    assert.equal(partition.acknowledge('a', [{ firstOffset: 0, lastOffset: 9, type: accept }], 60_000), null);
  });

  it('are redelivered after a backoff that grows with the delivery count', () => {
    const partition = sharePartition({ releaseBackoffMode: 'exponential' });
    take(partition, 'a', { maxRecords: 10 });
    partition.onWritten(ack(partition, 'a', { first: 0, last: 9, type: release }), true);
    assert.equal(partition.nextOffset(999), 10);
    assert.equal(partition.nextDueMs, 1_000);
    assert.equal(take(partition, 'b', { nowMs: 1_000, maxRecords: 10 })[0]?.deliveryCount, 2);
    partition.onWritten(ack(partition, 'b', { first: 0, last: 9, type: release, nowMs: 5_000 }), true);
    assert.equal(partition.nextOffset(6_999), 10);
    assert.equal(partition.nextOffset(7_000), 0);
  });

  it('are available at once when their session ends, and the delivery counts', () => {
    const partition = sharePartition();
    take(partition, 'a', { maxRecords: 10 });
    take(partition, 'b', { maxRecords: 10 });
    take(partition, 'a', { maxRecords: 10 });
    assert.deepEqual(partition.release('a', 0)?.batches, [
      { firstOffset: 0, lastOffset: 9, deliveryState: 0, deliveryCount: 1 },
      { firstOffset: 20, lastOffset: 29, deliveryState: 0, deliveryCount: 1 },
    ]);
    assert.equal(partition.nextOffset(0), 0);
    assert.equal(partition.release('c', 0), null);
  });

  it('become dead letters if the session ends during their last delivery', () => {
    const partition = sharePartition({ deliveryCountLimit: 2, hasDeadLetters: true });
    for (const deliveryCount of [1, 2]) {
      assert.deepEqual(take(partition, 'a', { maxRecords: 10 }), [{ firstOffset: 0, lastOffset: 9, deliveryCount }]);
      const write = partition.release('a', 0);
      assert.ok(write !== null);
      assert.deepEqual(partition.takeDeadLetters(), []);
      partition.onWritten(write, true);
    }
    assert.deepEqual(partition.takeDeadLetters(), [{ firstOffset: 0, lastOffset: 9, deliveryCount: 2, isRejected: false }]);
  });

  it('are limited by the record lock limit, which does not block redeliveries', () => {
    const partition = sharePartition({ partitionMaxRecordLocks: 20 });
    take(partition, 'a', { maxRecords: 10 });
    take(partition, 'a');
    assert.equal(partition.nextOffset(0), null);
    partition.onWritten(ack(partition, 'a', { first: 15, type: release }), true);
    assert.deepEqual(take(partition, 'b'), [{ firstOffset: 15, lastOffset: 15, deliveryCount: 2 }]);
  });

  it('are dropped when the log start offset passes them', () => {
    const partition = sharePartition();
    take(partition, 'a', { maxRecords: 20 });
    partition.onLogStart(15);
    partition.onLogStart(10);
    assert.equal(partition.startOffset, 15);
    assert.deepEqual(ack(partition, 'a', { first: 0, last: 19, type: accept }).batches[0]?.firstOffset, 15);
    partition.onLogStart(70);
    assert.deepEqual([partition.startOffset, partition.endOffset], [70, 70]);
  });

  it('are skipped if they were compacted away or are transaction markers', () => {
    const partition = sharePartition();
    const log = [
      { firstOffset: 3, lastOffset: 4, isHidden: false },
      { firstOffset: 5, lastOffset: 5, isHidden: true },
      ...tens(1, 8),
    ];
    const ranges = take(partition, 'a', { log });
    assert.deepEqual(ranges, [
      { firstOffset: 3, lastOffset: 4, deliveryCount: 1 },
      { firstOffset: 8, lastOffset: 17, deliveryCount: 1 },
    ]);
    assert.equal(partition.startOffset, 3);
    partition.onWritten(ack(partition, 'a', { first: 3, last: 4, type: accept }), true);
    assert.equal(partition.startOffset, 8);
  });

  it('that may be poison are delivered in smaller groups, and alone on the last attempt', () => {
    const partition = sharePartition();
    const counts: number[] = [];
    for (let nowMs = 0; counts.length < 5; nowMs += 30_000) {
      partition.tick(nowMs);
      const [range] = take(partition, 'a', { nowMs, log: tens(1) });
      if (range !== undefined) counts.push(range.lastOffset - range.firstOffset + 1);
    }
    assert.deepEqual(counts, [10, 10, 10, 5, 1]);
  });

  it('that are slow do not stop the partition, until the complete ones are too fragmented', () => {
    const deliveredBehindSlowRecord = (typeOf: (offset: number) => number) => {
      const partition = sharePartition({ partitionMaxRecordLocks: 20 });
      const takeOne = (memberId: string) => take(partition, memberId, { maxRecords: 1, isRecordLimit: true })[0]?.firstOffset;
      takeOne('slow');
      for (let first = takeOne('a'); first !== undefined; first = takeOne('a')) {
        partition.onWritten(ack(partition, 'a', { first, type: typeOf(first) }), true);
      }
      return partition.endOffset;
    };
    assert.equal(
      deliveredBehindSlowRecord(() => accept),
      100,
    );
    assert.equal(
      deliveredBehindSlowRecord((offset) => (offset % 2 === 0 ? accept : reject)),
      20,
    );
  });

  it('on their last attempt never join a response that has records of another partition', () => {
    const partition = sharePartition({ deliveryCountLimit: 3 });
    const counts = [0, 30_000, 60_000].map((nowMs) => {
      partition.tick(nowMs);
      return take(partition, 'a', { nowMs, log: tens(1), hasOtherRecords: true }).length;
    });
    assert.deepEqual(counts, [1, 1, 0]);
    assert.deepEqual(take(partition, 'a', { nowMs: 60_000, log: tens(1) }), [
      { firstOffset: 0, lastOffset: 0, deliveryCount: 3 },
    ]);
  });

  it('that are rejected are archived only after they are dead-lettered', () => {
    const partition = sharePartition({ hasDeadLetters: true });
    take(partition, 'a', { maxRecords: 10 });
    partition.onWritten(ack(partition, 'a', { first: 0, last: 2, type: reject }), true);
    assert.equal(partition.startOffset, 0);
    const letters = { firstOffset: 0, lastOffset: 2, deliveryCount: 1, isRejected: true };
    assert.deepEqual(partition.takeDeadLetters(), [letters]);
    assert.deepEqual(partition.takeDeadLetters(), []);
    archive(partition, letters, false);
    assert.deepEqual(partition.takeDeadLetters(), []);
    assert.equal(partition.startOffset, 0);
    archive(partition, letters, true);
    assert.equal(partition.startOffset, 3);
  });

  it('that reach the delivery limit are dead-lettered only after that state is persisted', () => {
    const partition = sharePartition({ hasDeadLetters: true, deliveryCountLimit: 1 });
    take(partition, 'a', { maxRecords: 10 });
    const failed = partition.tick(30_000);
    assert.ok(failed);
    assert.equal(failed.batches[0]?.deliveryState, recordState.archiving);
    assert.deepEqual(partition.takeDeadLetters(), []);
    partition.onWritten(failed, false);
    assert.deepEqual(partition.takeDeadLetters(), []);
    assert.equal(partition.nextDueMs, 60_000);
    const written = partition.tick(60_000);
    assert.ok(written);
    partition.onWritten(written, true);
    assert.deepEqual(partition.takeDeadLetters(), [{ firstOffset: 0, lastOffset: 9, deliveryCount: 1, isRejected: false }]);
  });

  it('that are being dead-lettered keep that state under a new leader', () => {
    const batches = [
      { firstOffset: 0, lastOffset: 0, deliveryState: recordState.archiving, deliveryCount: 5 },
      { firstOffset: 1, lastOffset: 1, deliveryState: recordState.archiving, deliveryCount: 1 },
    ];
    assert.deepEqual(sharePartition({ hasDeadLetters: true }, { batches }).takeDeadLetters(), [
      { firstOffset: 0, lastOffset: 0, deliveryCount: 5, isRejected: false },
      { firstOffset: 1, lastOffset: 1, deliveryCount: 1, isRejected: true },
    ]);
  });

  it('are restored from the persisted state by a new leader', () => {
    const partition = sharePartition(
      {},
      {
        startOffset: 10,
        batches: [
          { firstOffset: 10, lastOffset: 19, deliveryState: recordState.acknowledged, deliveryCount: 1 },
          { firstOffset: 30, lastOffset: 39, deliveryState: recordState.available, deliveryCount: 2 },
          { firstOffset: 40, lastOffset: 44, deliveryState: recordState.archived, deliveryCount: 5 },
        ],
      },
    );
    assert.deepEqual([partition.startOffset, partition.endOffset], [20, 45]);
    assert.deepEqual(take(partition, 'a', { maxRecords: 20 }), [
      { firstOffset: 20, lastOffset: 29, deliveryCount: 1 },
      { firstOffset: 30, lastOffset: 39, deliveryCount: 3 },
    ]);
  });
});

describe('the invariants of a share partition', () => {
  it('are not broken by stored offsets that are too large to be exact', () => {
    for (const lastOffset of [2 ** 53 - 1, 2 ** 53, 2 ** 53 + 2, 2 ** 62]) {
      const batches = [{ firstOffset: 0, lastOffset, deliveryState: recordState.available, deliveryCount: 1 }];
      const partition = sharePartition({}, { batches });
      assert.deepEqual(take(partition, 'a', { maxRecords: 10 }), [{ firstOffset: 0, lastOffset: 9, deliveryCount: 2 }]);
      partition.onLogStart(lastOffset - 1);
      assert.equal(partition.tick(0), null);
    }
  });
});
