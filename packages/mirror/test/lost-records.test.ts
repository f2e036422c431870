/**
 * Tests a source that has lost copied records in an unclean election. Mirroring must stop with an error and keep its data,
 * regardless of what the source writes next.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { test, type TestContext } from 'node:test';
import { untilWith } from '@jackdaw/harness';
import { batchBaseOffset, batchLastOffset, encodeBatch, ErrorCode } from '@jackdaw/protocol';
import { copyFrom, FakePartition } from './fake-source.ts';

const until = untilWith({ intervalMs: 5 });

interface Written {
  readonly text?: string;
  readonly leaderEpoch?: number;
  readonly producerId?: number;
}

const written = (baseOffset: number, { text = 'x', leaderEpoch = 7, producerId = -1 }: Written = {}): Uint8Array =>
  encodeBatch({
    records: [0, 1].map(() => ({ key: Buffer.from('key'), value: Buffer.from(text) })),
    baseOffset,
    lastOffset: baseOffset + 1,
    leaderEpoch,
    producerId,
    ...(producerId >= 0 && { producerEpoch: 0, baseSequence: baseOffset }),
  });

/** Creates a source with the given log. Without `comparesEpochs`, it ignores the last fetched epoch, like Kafka before 2.7. */
function sourceOf(log: readonly Uint8Array[], { comparesEpochs = false } = {}) {
  const source = {
    log,
    /** The diverging epoch that the source returns if it compares epochs. */
    diverging: null as { epoch: number; endOffset: number } | null,
    get offsets() {
      return { earliest: 0, latest: source.end };
    },
    get end() {
      const last = source.log.at(-1);
      return last === undefined ? 0 : batchLastOffset(last, 0) + 1;
    },
    respond: ({ fetchOffset }: { fetchOffset: number }) => {
      if (comparesEpochs && source.diverging !== null) return { highWatermark: source.end, divergingEpoch: source.diverging };
      if (fetchOffset > source.end) return { errorCode: ErrorCode.OFFSET_OUT_OF_RANGE };
      const records = source.log.find((batch) => batchLastOffset(batch, 0) >= fetchOffset);
      return { highWatermark: source.end, records: records === undefined ? null : Buffer.from(records) };
    },
  };
  return source;
}

const before = [written(0), written(2), written(4)];

/** Copies six records, makes the source lose the last four, and returns the resulting error. */
async function problemAfter(
  context: TestContext,
  {
    after,
    comparesEpochs,
    isCompacted = false,
  }: { after: readonly Uint8Array[]; comparesEpochs?: boolean; isCompacted?: boolean },
): Promise<string> {
  const source = sourceOf(before, { comparesEpochs: comparesEpochs ?? false });
  const partition = new FakePartition();
  partition.isCompacted = isCompacted;
  const { copier } = copyFrom(context, { source, partitions: [partition] });
  await until('the copy', () => partition.logEndOffset === 6);
  source.diverging = { epoch: 7, endOffset: 2 };
  source.log = after;
  const problem = (): string => copier.progressOf(partition)?.problem ?? '';
  await until('the problem', () => problem() !== '');
  await sleep(50);
  assert.equal(partition.logEndOffset, 6, 'nothing is added');
  assert.equal(partition.logStartOffset, 0, 'nothing is deleted');
  assert.deepEqual(
    partition.batches.map((batch) => batchBaseOffset(batch, 0)),
    [0, 2, 4],
  );
  return problem();
}

test("mirroring stops if the source's log becomes shorter", async (context) => {
  const after = before.slice(0, 1);
  assert.match(await problemAfter(context, { after }), /no longer has offset 5, which was copied/);
  assert.match(await problemAfter(context, { after, comparesEpochs: true }), /has lost records from offset 2 on/);
});

test('mirroring stops if the source has overwritten records, even if it does not compare epochs', async (context) => {
  const other = { text: 'y', leaderEpoch: 8 };
  const after = [written(0), written(2, other), written(4, other), written(6, other)];
  assert.match(await problemAfter(context, { after }), /batch at offset 5 differs/);
  assert.match(await problemAfter(context, { after, comparesEpochs: true }), /has lost records from offset 2 on/);
});

test('in a compacted topic, overwritten records are distinguished from compacted ones', async (context) => {
  const other = { text: 'y', leaderEpoch: 8, producerId: 4 };
  const after = [written(0), written(2, other), written(4, other), written(6, other)];
  assert.match(await problemAfter(context, { after, isCompacted: true }), /batch at offset 5 differs/);

  const source = sourceOf(before);
  const partition = new FakePartition();
  partition.isCompacted = true;
  const { copier } = copyFrom(context, { source, partitions: [partition] });
  await until('the copy', () => partition.logEndOffset === 6);
  const thinned = encodeBatch({ records: [{ offset: 5, key: null, value: null }], baseOffset: 4, lastOffset: 5, leaderEpoch: 7 });
  source.log = [thinned, written(6, { leaderEpoch: 8 })];
  await until('the next record', () => partition.logEndOffset === 8);
  assert.equal(copier.progressOf(partition)?.problem, null);
});

test('a new source leader with the complete log causes no error and no duplicates', async (context) => {
  const source = sourceOf(before);
  const partition = new FakePartition();
  const { copier } = copyFrom(context, { source, partitions: [partition] });
  await until('the copy', () => partition.logEndOffset === 6);
  source.log = [...before, written(6, { leaderEpoch: 8 }), written(8, { leaderEpoch: 9 })];
  await until('the rest', () => partition.logEndOffset === 10);
  assert.equal(copier.progressOf(partition)?.problem, null);
  assert.equal(partition.batches.length, 5);
});

test('after a restart, the copier detects that the source has lost only the last batch', async (context) => {
  const source = sourceOf(before.slice(0, 2));
  const partition = new FakePartition();
  for (const batch of [written(0), written(2), encodeBatch({ records: [{ key: null, value: null }], baseOffset: 4 })]) {
    partition.append(batch);
  }
  const { copier } = copyFrom(context, { source, partitions: [partition] });
  await until('the problem', () => /has lost records from offset 4 on/.test(copier.progressOf(partition)?.problem ?? ''));
  assert.equal(partition.logEndOffset, 5);
});
