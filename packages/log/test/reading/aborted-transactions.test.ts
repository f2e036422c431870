/** Tests logs whose aborted transactions exceed the memory for transaction indexes, against a plain list of them. */
import { Prng } from '@jackdaw/base';
import { encodeBatch, encodeEndTxnMarker, type Codecs } from '@jackdaw/protocol';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { indexPagesFile } from '../../src/files/file-names.ts';
import { defaultOpenSegmentsLimits, OpenSegments } from '../../src/segment/open-segments.ts';
import { append, expectData, flipByte, openTestLog, readAll, startMs, type TestLogOptions } from '../support.ts';

const pagesPath = `/data/${indexPagesFile}`;
const maxTransactionIndexBytes = 5_000;

interface Aborted {
  readonly producerId: number;
  readonly firstOffset: number;
  readonly lastOffset: number;
}

async function open(fs: MemoryFs, options: TestLogOptions = {}) {
  const openSegments = new OpenSegments({ ...defaultOpenSegmentsLimits, maxTransactionIndexBytes });
  const opened = await openTestLog(fs, { settings: { segmentBytes: 150_000 }, openSegments, ...options });
  return { ...opened, pages: openSegments.transactionPages };
}

/** Writes overlapping transactions of one record, whose value names its outcome. Producer 0 keeps its own open for long. */
function fill(log: PartitionLog, seed: number): Aborted[] {
  const random = new Prng(seed);
  const aborted: Aborted[] = [];
  const sequences = new Map<number, number>();
  const begun = new Map<number, { firstOffset: number; isCommit: boolean }>();
  const step = (producerId: number): void => {
    const transaction = begun.get(producerId);
    if (transaction === undefined) {
      const [isCommit, baseSequence] = [producerId > 0 && random.chance(0.25), sequences.get(producerId) ?? 0];
      const records = [{ key: Buffer.from(`${log.logEndOffset}`), value: Buffer.from(isCommit ? 'KEEP' : 'DROP') }];
      const batch = encodeBatch({ records, producerId, producerEpoch: 0, baseSequence, isTransactional: true });
      begun.set(producerId, { firstOffset: append(log, batch), isCommit });
      sequences.set(producerId, baseSequence + 1);
      return;
    }
    const { firstOffset, isCommit } = transaction;
    if (!isCommit) aborted.push({ producerId, firstOffset, lastOffset: log.logEndOffset });
    const marker = encodeEndTxnMarker({ producerId, producerEpoch: 0, isCommit, coordinatorEpoch: 0, timestamp: startMs });
    log.appendAsLeader(marker, { leaderEpoch: 0, nowMs: startMs, origin: 'coordinator' });
    begun.delete(producerId);
  };
  for (let i = 0; i < 5_000; i++) step(i % 1_500 === 0 ? 0 : random.between(1, 9));
  for (const producerId of begun.keys()) step(producerId);
  return aborted;
}

function assertFinds(log: PartitionLog, aborted: readonly Aborted[], message: string): void {
  for (let from = 0; from < log.logEndOffset; from += 97) {
    for (const to of [from + 1, from + 700]) {
      const found = log
        .abortedTransactions(from, to)
        .map(({ producerId, firstOffset, lastOffset }) => ({ producerId, firstOffset, lastOffset }));
      const expected = aborted.filter(({ firstOffset, lastOffset }) => firstOffset < to && lastOffset >= from);
      assert.deepEqual(found, expected, `${message}, offsets ${from}-${to}`);
    }
  }
}

test('C9: aborted transactions beyond the memory limit are found, also after restarts and a truncation', async () => {
  const fs = new MemoryFs();
  let { log, pages } = await open(fs);
  const aborted = fill(log, 1);
  assertFinds(log, aborted, 'as appended');
  for (const hadCleanShutdown of [true, false]) {
    assert.ok(pages.memoryBytes <= maxTransactionIndexBytes && fs.stat(pagesPath) !== null);
    await log.close();
    assert.deepEqual([pages.memoryBytes, fs.stat(pagesPath)], [0, null]);
    ({ log, pages } = await open(fs, { hadCleanShutdown, onDamagedFile: ({ problem }) => assert.fail(problem) }));
    assertFinds(log, aborted, hadCleanShutdown ? 'loaded' : 'rebuilt');
  }
  log.truncateTo(3_000);
  const left = aborted.filter(({ lastOffset }) => lastOffset < 3_000);
  assertFinds(log, left, 'truncated');
});

test('B15, C9: compaction removes exactly the aborted records when their index is on disk', async () => {
  const { log } = await open(new MemoryFs(), { settings: { isCompact: true, isDelete: false, segmentBytes: 300_000 } });
  fill(log, 2);
  const count = async (value: string): Promise<number> => (await readAll(log)).toString('latin1').split(value).length - 1;
  const committed = await count('KEEP');
  log.roll(startMs);
  await log.flush();
  const range = log.upkeep.compactionRange(startMs, log.logEndOffset) ?? assert.fail('nothing to compact');
  const codecs: Codecs = { compress: (_codec, bytes) => bytes, decompress: (_codec, bytes) => bytes };
  const options = {
    codecs,
    nowMs: startMs,
    maxKeys: 10_000,
    random: new Prng(1),
    throttle: () => Promise.resolve(),
    shouldContinue: () => true,
  };
  assert.equal((await log.upkeep.compact(range, options)).kind, 'compacted');
  assert.deepEqual([await count('KEEP'), await count('DROP')], [committed, 0]);
});

test('C9: a read lists only the aborted transactions of the producers in its batches', async () => {
  const { log } = await open(new MemoryFs());
  const { producerId, firstOffset } = fill(log, 4)[100] ?? assert.fail('too few transactions');
  assert.ok(log.abortedTransactions(firstOffset, firstOffset + 1).length > 1);
  const options = { fetchOffset: firstOffset, maxOffset: log.logEndOffset, maxBytes: 1, minOneBatch: true, withAborted: true };
  const { aborted = [] } = expectData(await log.read(options));
  assert.deepEqual(
    aborted.map((entry) => [entry.producerId, entry.firstOffset]),
    [[producerId, firstOffset]],
  );
});

test('a read lists aborted transactions in the order in which they appear in its batches, as KafkaJS requires', async () => {
  const { log } = await open(new MemoryFs());
  const all = fill(log, 5);
  for (let from = 0; from < 500; from += 7) {
    const options = { fetchOffset: from, maxOffset: from + 50, maxBytes: 1 << 20, minOneBatch: true, withAborted: true };
    const { aborted = [] } = expectData(await log.read(options));
    const appearanceOf = ({ firstOffset, lastOffset }: Aborted): number => (firstOffset >= from ? firstOffset : lastOffset);
    const expected = all.map(appearanceOf).filter((offset) => offset >= from && offset < from + 50);
    assert.deepEqual(
      aborted.map(appearanceOf).filter((offset) => offset < from + 50),
      expected.sort((a, b) => a - b),
    );
  }
});

test('a corrupt page fails the read and takes the log offline', async () => {
  const fs = new MemoryFs();
  const { log, failures } = await open(fs);
  fill(log, 3);
  flipByte(fs, pagesPath, 20);
  const options = { fetchOffset: 0, maxOffset: log.logEndOffset, maxBytes: 1 << 20, minOneBatch: true, withAborted: true };
  await assert.rejects(async () => await log.read(options), /a page of a transaction index is corrupt/);
  assert.equal(failures.length, 1);
});
