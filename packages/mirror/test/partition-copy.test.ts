/** Tests how one partition continues after it has been behind for a long time, on a clock that the test controls. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeBatch } from '@jackdaw/protocol';
import { PartitionCopy, type FetchedPart } from '../src/partition-copy.ts';
import { batchOf, FakePartition, partOf } from './fake-source.ts';

const day = 86_400_000;

/** Returns a copy that has caught up with offsets 0 and 1. */
async function caughtUp() {
  const time = { nowMs: 10 * day };
  const clock = { monotonicMs: () => time.nowMs, wallMs: () => time.nowMs };
  const partition = new FakePartition();
  partition.createdAtMs = time.nowMs;
  const newCopy = () => new PartitionCopy(partition, clock, () => undefined);
  const respond = async (copy: PartitionCopy, highWatermark: number, batches: Uint8Array[], more: Partial<FetchedPart> = {}) => {
    copy.revalidateIfStale();
    await copy.prepare();
    copy.take(partOf(0, { highWatermark, records: Buffer.concat(batches), ...more }), time.nowMs);
  };
  const copy = newCopy();
  await respond(copy, 1, [batchOf(0)]);
  await respond(copy, 2, [batchOf(1)]);
  return { time, partition, copy, newCopy, respond };
}

test('M3: the copy continues if the source has deleted exactly the records that were copied', async () => {
  const { time, partition, copy, respond } = await caughtUp();
  time.nowMs += 60_000;
  copy.revalidateIfStale();
  await copy.prepare();
  assert.equal(copy.position.fetchOffset, 1);
  copy.onOutOfRange(2);
  copy.revalidateIfStale();
  await copy.prepare();
  assert.equal(copy.position.fetchOffset, 2);
  await respond(copy, 3, [batchOf(2)], { logStartOffset: 2 });
  assert.deepEqual([partition.logEndOffset, copy.problem], [3, null]);
});

test('a throttled copy does not compare the same batch for ever', async () => {
  const { time, copy, respond } = await caughtUp();
  time.nowMs += 60_000;
  await respond(copy, 9, [batchOf(1)]);
  time.nowMs += 60_000;
  copy.revalidateIfStale();
  await copy.prepare();
  assert.equal(copy.position.fetchOffset, 2);
});

const compactions = {
  'a missing batch': [batchOf(3)],
  'a missing record': [batchOf(2, 3)],
  'an empty batch': [encodeBatch({ records: [], baseOffset: 2, lastOffset: 2, leaderEpoch: 7 }), batchOf(3)],
};

for (const [what, batches] of Object.entries(compactions)) {
  test(`M6: ${what} after a pause longer than delete.retention.ms stops the copy for good`, async () => {
    const { time, partition, copy, newCopy, respond } = await caughtUp();
    time.nowMs += day + 1;
    for (const leader of [copy, newCopy()]) {
      await respond(leader, 4, [batchOf(1), ...batches]);
      leader.retry();
      assert.match(leader.problem ?? '', /tombstones or transaction markers from offset 2 on.*mirror recopy/);
      assert.equal(partition.logEndOffset, 2);
    }
  });

  test(`${what} after a shorter pause is copied`, async () => {
    const { time, partition, copy, respond } = await caughtUp();
    time.nowMs += day - 1;
    await respond(copy, 4, [batchOf(1), ...batches]);
    assert.deepEqual([partition.logEndOffset, copy.problem], [4, null]);
  });
}

test('a long pause is harmless if the source has compacted nothing, or has deleted everything that was copied', async () => {
  for (const [batches, logStartOffset] of [
    [[batchOf(1), batchOf(2), batchOf(3)], 0],
    [[batchOf(3)], 2],
  ] as const) {
    const { time, partition, copy, respond } = await caughtUp();
    time.nowMs += 7 * day;
    if (logStartOffset > 0) copy.onOutOfRange(logStartOffset);
    await respond(copy, 4, [...batches], { logStartOffset });
    assert.deepEqual([partition.logEndOffset, copy.problem], [4, null]);
  }
});

test("M13: the copy reads from the source's preferred replica until that fails", async () => {
  const { copy, respond } = await caughtUp();
  await respond(copy, 2, [], { preferredReadReplica: 5 });
  assert.equal(copy.readReplica, 5);
  copy.onFailure('refused');
  assert.equal(copy.readReplica, null);
});
