/** The state of a share partition stays bounded however many records a producer puts in one batch. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { recordState } from '../src/index.ts';
import { accept, release, ack, sharePartition, take, tens } from './share-partition-fixture.ts';

const log = [{ firstOffset: 0, lastOffset: 24_999, isHidden: false }, ...tens(1, 25_000)];

describe('a very large producer batch', () => {
  it('is delivered 10,000 records at a time, and no record is skipped', () => {
    const partition = sharePartition();
    for (const [first, last] of [
      [0, 9_999],
      [10_000, 19_999],
      [20_000, 24_999],
      [25_000, 25_009],
    ] as const) {
      const acquired = take(partition, 'a', { log, maxRecords: 1_000_000 });
      assert.deepEqual(acquired, [{ firstOffset: first, lastOffset: last, deliveryCount: 1 }]);
      partition.onWritten(ack(partition, 'a', { first, last, type: accept }), true);
    }
    assert.equal(partition.startOffset, 25_010);
  });

  it('is not skipped when the lock limit has room for more than one part', () => {
    const partition = sharePartition({ partitionMaxRecordLocks: 100_000 });
    take(partition, 'a', { log, maxRecords: 1_000_000 });
    assert.equal(partition.nextOffset(0), 10_000);
  });

  it('does not get past the cap through small fetches in record limit mode', () => {
    const partition = sharePartition();
    const options = { log, maxRecords: 500, isRecordLimit: true };
    while (take(partition, 'a', options).length > 0);
    assert.equal(partition.endOffset, 10_000);
  });

  it('keeps bounded state when acknowledgement types alternate', () => {
    const partition = sharePartition();
    take(partition, 'a', { log });
    const ranges = Array.from({ length: 10_000 }, (_, i) => {
      return { firstOffset: i, lastOffset: i, type: i % 2 === 0 ? release : accept };
    });
    const write = partition.acknowledge('a', ranges, 0);
    assert.ok(write !== null && typeof write !== 'number');
    assert.deepEqual(
      write.batches.map(({ firstOffset, deliveryState }) => [firstOffset, deliveryState]),
      ranges.map(({ firstOffset, type }) => [firstOffset, type === accept ? recordState.acknowledged : recordState.available]),
    );
    partition.onWritten(write, true);
    const redelivered = take(partition, 'b', { log });
    assert.deepEqual(
      redelivered.map(({ firstOffset, lastOffset }) => [firstOffset, lastOffset]),
      ranges.filter(({ type }) => type === release).map(({ firstOffset }) => [firstOffset, firstOffset]),
    );
    assert.equal(partition.endOffset, 10_000);
  });
});
