/** Tests the periodic producer snapshots within large segments. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { SnapshotSchedule } from '../../src/producers/snapshot-schedule.ts';
import { append, batchOf, openTestLog } from '../support.ts';

test('C1: a large segment keeps its two latest periodic snapshots, and small appends trigger none', async () => {
  const fs = new MemoryFs();
  const { log } = await openTestLog(fs);
  const { segments, producers } = log.current;
  const schedule = new SnapshotSchedule(segments, producers);
  for (let sequence = 0; sequence < 5; sequence++) {
    append(log, batchOf(['a'], { producerId: 7, producerEpoch: 0, baseSequence: sequence }));
    schedule.onAppended(1 << 20);
    assert.ok(!producers.snapshots.offsets.includes(sequence + 1));
    schedule.onAppended(64 << 20);
  }
  assert.deepEqual(producers.snapshots.offsets, [4, 5]);
  // On a full disk the snapshot is skipped, which only lengthens the next recovery.
  fs.capacityBytes = fs.usedBytes;
  producers.endOffset++;
  schedule.onAppended(64 << 20);
  assert.deepEqual(producers.snapshots.offsets, [4, 5]);
});
