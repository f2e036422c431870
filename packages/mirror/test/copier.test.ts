/** Tests the copier with unusual and faulty source responses, and that mirroring does not finish early. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { untilWith } from '@jackdaw/harness';
import { ErrorCode } from '@jackdaw/protocol';
import { batchOf, copyFrom, FakePartition, type FakeSource } from './fake-source.ts';

const until = untilWith({ intervalMs: 5 });

/** Waits for this many more requests, and returns the average time between them. */
async function requestIntervalMs(seen: { readonly requests: number }, count: number): Promise<number> {
  const [startMs, before] = [performance.now(), seen.requests];
  await until(`${count} requests`, () => seen.requests >= before + count);
  return (performance.now() - startMs) / (seen.requests - before - 1);
}

test('mirroring finishes at the true end offset even if a new source leader has a stale high watermark', async (context) => {
  const partition = new FakePartition();
  const log = [batchOf(0, 4), batchOf(5, 9)];
  const source = {
    offsets: { earliest: 0, latest: 10 },
    knows: 5,
    respond: ({ fetchOffset }: { fetchOffset: number }) => {
      const records = fetchOffset < source.knows ? (log.find((_batch, i) => i * 5 >= fetchOffset) ?? null) : null;
      return { highWatermark: source.knows, records };
    },
  };
  const { copier, seen } = copyFrom(context, { source, partitions: [partition] });
  partition.end = 'when complete';
  copier.onChange();
  await until('the first half', () => partition.logEndOffset === 5);
  const requests = seen.requests;
  await until('further fetches at the stale high watermark', () => seen.requests >= requests + 3 || partition.finishes > 0);
  assert.equal(partition.finishes, 0, 'five records are missing');
  source.knows = 10;
  await until('the end', () => partition.isFinished);
  assert.equal(partition.logEndOffset, 11, 'ten records and the marker');
});

test('nothing is copied after the end marker, even before the marker is replicated', async (context) => {
  const partition = new FakePartition();
  const source = {
    offsets: { earliest: 0, latest: 1 },
    isOver: false,
    respond: ({ fetchOffset }: { fetchOffset: number }) => {
      if (fetchOffset === 0) return { highWatermark: 1, records: batchOf(0) };
      if (fetchOffset > 8) return { highWatermark: 9 };
      // A producer keeps writing to the source.
      return source.isOver ? { highWatermark: 9, records: batchOf(fetchOffset, 8) } : { highWatermark: 1 };
    },
  };
  const sibling = new FakePartition(1);
  const { copier } = copyFrom(context, { source, partitions: [partition, sibling] });
  await until('the record', () => partition.logEndOffset === 1);
  partition.replicated = 1;
  partition.end = 'when complete';
  copier.onChange();
  await until('the marker', () => partition.finishes === 1);
  source.isOver = true;
  await until('the new records in the partition that is still mirrored', () => sibling.logEndOffset === 9);
  assert.equal(partition.isFinished, false);
  assert.equal(partition.logEndOffset, 2);
  assert.equal(copier.progressOf(partition)?.problem, null);
});

test('faulty source responses cause a backoff and a descriptive error', async (context) => {
  const damaged = Buffer.from(batchOf(0));
  damaged[damaged.length - 1] = 0xff;
  const start = (respond: FakeSource['respond']) => {
    const partition = new FakePartition();
    const { copier, seen } = copyFrom(context, { source: { respond }, partitions: [partition] });
    return { seen, problemNow: (): string | null => copier.progressOf(partition)?.problem ?? null };
  };
  const stopped = [
    { ...start(() => ({ highWatermark: 2 ** 50, records: batchOf(2 ** 50) })), problem: /skips from offset/ },
    { ...start(() => ({ errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED })), problem: /is not authorized to read/ },
  ];
  const retried = [
    { ...start(() => ({ highWatermark: 1, records: damaged })), requests: 2, minIntervalMs: 300 },
    { ...start(() => ({ highWatermark: 1 })), requests: 4, minIntervalMs: 50 },
    { ...start(() => ({ errorCode: ErrorCode.OFFSET_OUT_OF_RANGE })), requests: 4, minIntervalMs: 50 },
  ];
  await Promise.all(
    retried.map(async ({ seen, problemNow, requests, minIntervalMs }, i) => {
      const intervalMs = await requestIntervalMs(seen, requests);
      assert.ok(intervalMs >= minIntervalMs, `case ${i}: a request every ${intervalMs} ms`);
      assert.equal(problemNow(), null);
    }),
  );
  for (const { seen, problemNow, problem } of stopped) {
    assert.match(problemNow() ?? '', problem);
    assert.equal(seen.requests, 1);
  }
});

test('the copier backs off if the source returns only batches that were already copied', async (context) => {
  const partition = new FakePartition();
  partition.append(batchOf(0, 4));
  const source = { respond: () => ({ highWatermark: 9, records: batchOf(0, 4) }) };
  const { seen } = copyFrom(context, { source, partitions: [partition] });
  const intervalMs = await requestIntervalMs(seen, 4);
  assert.ok(intervalMs >= 50, `a request every ${intervalMs} ms`);
  assert.equal(partition.logEndOffset, 5);
});

test("a log start offset beyond the source's high watermark deletes nothing", async (context) => {
  const partition = new FakePartition();
  const source = {
    respond: ({ fetchOffset }: { fetchOffset: number }) =>
      fetchOffset === 0 ? { highWatermark: 5, records: batchOf(0, 4) } : { highWatermark: 5, logStartOffset: 2 ** 40 },
  };
  const { seen } = copyFrom(context, { source, partitions: [partition] });
  await until('a second response', () => seen.requests > 2);
  assert.equal(partition.logStartOffset, 0);
});

test('a failing partition does not block the others', async (context) => {
  const partitions = [new FakePartition(0), new FakePartition(1), new FakePartition(2)];
  const [first, broken, last] = partitions;
  if (broken !== undefined) broken.lastBatch = () => Promise.reject(new Error('the disk is gone'));
  const source = {
    respond: ({ partition, fetchOffset }: { partition: number; fetchOffset: number }) =>
      partition === 0
        ? { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR }
        : { highWatermark: 1, records: fetchOffset === 0 ? batchOf(0) : null },
  };
  const { copier } = copyFrom(context, { source, partitions });
  await until('the last one', () => last?.logEndOffset === 1);
  assert.match((broken && copier.progressOf(broken)?.problem) ?? '', /the disk is gone/);
  await until('the response to the first', () => /UNKNOWN_SERVER_ERROR/.test((first && copier.progressOf(first)?.problem) ?? ''));
});

test('thousands of partitions are fetched in rotation, with a limited number per request', async (context) => {
  const partitions = Array.from({ length: 2_500 }, (_, i) => new FakePartition(i));
  const source = {
    respond: ({ fetchOffset }: { fetchOffset: number }) => ({ highWatermark: 1, records: fetchOffset === 0 ? batchOf(0) : null }),
  };
  const { seen } = copyFrom(context, { source, partitions });
  await until('the last one', () => partitions.every(({ logEndOffset }) => logEndOffset === 1));
  assert.equal(seen.mostPartitions, 1_000);
  assert.ok(seen.requests < 10, `${seen.requests} requests`);
});

test('an unauthorized source topic is reported', async (context) => {
  const partition = new FakePartition();
  const source = { respond: () => ({}), topicError: ErrorCode.TOPIC_AUTHORIZATION_FAILED };
  const { copier } = copyFrom(context, { source, partitions: [partition] });
  await until('the problem', () => /is not authorized to describe/.test(copier.progressOf(partition)?.problem ?? ''));
});
