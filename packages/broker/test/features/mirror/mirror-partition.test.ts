/** Tests finishing a mirrored partition across a leader change, and mirroring a topic that was itself a mirror. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MirrorTopic } from '@jackdaw/metadata';
import {
  batchLastOffset,
  eachBatch,
  encodeBatch,
  encodeEndTxnMarker,
  ErrorCode,
  readEndTxnMarker,
  readMirrorEndTag,
} from '@jackdaw/protocol';
import type { PartitionLeader } from '@jackdaw/replication';
import type { Partition } from '../../../src/core/replica/partition.ts';
import { MirrorPartition } from '../../../src/features/mirror/mirror-partition.ts';

const old = 'fxxOoHJ9TPeLxI0z2A5YyQ';
const other = 'QkFzZTY0VVJMaXNIZXJlIQ';
const everyone = Number.MAX_SAFE_INTEGER;

/** Creates a mirrored partition whose log holds `batches`, on a leader with no other state. */
function copyOf(batches: readonly Uint8Array[], { topicId = old, state = 'finishing' } = {}) {
  const log = {
    logStartOffset: 0,
    batches: [...batches],
    get logEndOffset() {
      const last = log.batches.at(-1);
      return last === undefined ? 0 : batchLastOffset(last, 0) + 1;
    },
    read: (_leader: unknown, { maxOffset }: { maxOffset: number }) =>
      Promise.resolve({ kind: 'data', chunks: log.batches.filter((batch) => batchLastOffset(batch, 0) < maxOffset).slice(-1) }),
    transactionalProducers: () => [{ producerId: 7, producerEpoch: 1, currentTxnStartOffset: 0 }],
  };
  const leader = {
    leaderEpoch: 3,
    checkAppend: () => ErrorCode.NONE,
    get highWatermark() {
      return log.logEndOffset;
    },
  };
  const appendWithOffsets = (_leader: unknown, bytes: Uint8Array): void => {
    const positions = [...eachBatch(bytes), bytes.length];
    log.batches.push(...positions.slice(1).map((end, i) => bytes.subarray(positions[i], end)));
  };
  const replica = {
    topicName: 'orders',
    topicId,
    partition: 0,
    bounds: log,
    remote: null,
    reader: log,
    producers: log,
    leader,
    appendWithOffsets,
  };
  const settings = { mirror: 'old', sourceTopic: 'orders', sourceTopicId: '', state: state as 'finishing' };
  const copy = new MirrorPartition({
    replica: replica as unknown as Partition,
    leader: leader as unknown as PartitionLeader,
    config: () => ({ mirrored: settings as MirrorTopic, isCompacting: false, deleteRetentionMs: 0 }),
    wallMs: () => 1,
  });
  return { copy, log };
}

const data = encodeBatch({ records: [{ key: null, value: Buffer.from('x') }], baseOffset: 0, lastOffset: 0, leaderEpoch: 1 });

test('B3: a corrupt last batch is not mistaken for an empty log', async () => {
  const { copy, log } = copyOf([data]);
  log.read = () => Promise.resolve({ kind: 'corrupt', chunks: [] });
  await assert.rejects(copy.lastBatch(), /corrupt/);
});

test('a new leader completes a promotion that the previous leader started', async () => {
  const first = copyOf([data]);
  first.copy.finish();
  const next = copyOf(first.log.batches.slice(0, 2));
  await next.copy.lastBatch();
  assert.equal(next.copy.isEnding, true);
  assert.equal(next.copy.isFinished, false);
  next.copy.finish();
  assert.equal(next.copy.isFinished, true);
  const last = copyOf(first.log.batches);
  await last.copy.lastBatch();
  assert.equal(last.copy.isFinished, true);
});

test('a commit marker with the reserved producer id, which release 0.3.0 wrote, ends the mirroring', async () => {
  const first = copyOf([data]);
  first.copy.finish();
  const abort = first.log.batches[1]!;
  const marker = { ...readEndTxnMarker(abort)!, producerId: everyone, producerEpoch: 0, isCommit: true };
  const { copy } = copyOf([data, abort, encodeEndTxnMarker({ ...marker, timestamp: 1, leaderEpoch: 3, baseOffset: 2 })]);
  await copy.lastBatch();
  assert.deepEqual([copy.isFinished, copy.copiedEndOffset], [true, 1]);
});

test('the end marker of an earlier mirror in the source topic does not finish this mirror', async () => {
  const source = copyOf([data], { topicId: other });
  source.copy.finish();
  for (const state of ['mirroring', 'finishing']) {
    const { copy } = copyOf(source.log.batches, { state });
    await copy.lastBatch();
    assert.equal(copy.isEnding, false);
    assert.equal(copy.isFinished, false);
  }
});

test('the end marker has its own record type, and a new leader finds where the copied records end', async () => {
  const first = copyOf([data]);
  first.copy.finish();
  const [, abort, end] = first.log.batches;
  assert.equal(readEndTxnMarker(abort!)?.isCommit, false);
  assert.equal(readEndTxnMarker(end!), null);
  assert.notEqual(readMirrorEndTag(end!), null);

  const { copy } = copyOf(first.log.batches);
  assert.equal(copy.copiedEndOffset, null);
  await copy.lastBatch();
  assert.deepEqual([copy.isFinished, copy.copiedEndOffset, copy.logEndOffset], [true, 1, 3]);

  const { copy: ofCopy } = copyOf(first.log.batches, { topicId: other });
  await ofCopy.lastBatch();
  assert.deepEqual([ofCopy.isEnding, ofCopy.copiedEndOffset], [false, 3]);
});
