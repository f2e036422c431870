/**
 * Fuzzes the contents of each file in a log directory. Startup must accept the file, repair it or fail with a StorageError. The
 * remaining log must be a valid prefix of the original that can be appended to, closed and reopened (B2–B7, B13).
 *
 * An input is a flags byte, whose bit 0 means a clean shutdown, followed by the file's contents.
 */
import { Prng } from '@jackdaw/base';
import { LogManager, StorageError, type MemoryFs, type PartitionLog } from '@jackdaw/log';
import { batchBaseOffset, batchLastOffset, batchSizeInBytes, eachBatch, isUuid, isValidCrc } from '@jackdaw/protocol';
import { tableFields, type Field } from '../engine/fields.ts';
import { partsMutator, type Partition } from '../engine/parts.ts';
import { expect, type Outcome, type Target } from '../engine/target.ts';
import { internal } from '../internals.ts';
import { batchFields, nowMs, repairBatch, sampleBatch, splitBatches } from './batches.ts';
import { diskOf, makeFixture, managerOptions, partitionDirectory, put, root, topic, type Fixture } from './disk-fixture.ts';
import type * as RuntimeLastRegistrationModule from '../../../packages/broker/src/core/quorum/last-registration.ts';

const { previousRun } = await internal<typeof RuntimeLastRegistrationModule>('broker/core/quorum/last-registration');

export const fixtures: readonly Fixture[] = [await makeFixture('crashed'), await makeFixture('clean')];
const crashed = fixtures[0] as Fixture;

/** How much data may be lost if a file is corrupt. */
type Cost =
  /** No data is lost: the file can be rebuilt from the segments, or only describes this node. */
  | 'nothing'
  /** The records from some offset onward may be lost. */
  | 'records'
  /** The whole log may be lost, because the file defines its start offset or its identity. */
  | 'log';

interface DiskFile {
  readonly name: string;
  readonly what: string;
  readonly path: string;
  readonly cost: Cost;
  readonly seeds?: readonly (string | Uint8Array)[];
  readonly fieldsOf?: (content: Uint8Array) => readonly Field[];
  readonly partition?: Partition;
  readonly repair?: (content: Uint8Array) => Uint8Array;
  readonly words?: readonly string[];
}

/** Replaces one file of the fixture with the input, then opens, checks, uses, closes and reopens the log. */
async function start(file: DiskFile, input: Uint8Array): Promise<Outcome> {
  const flags = input[0] ?? 0;
  const fixture = fixtures[flags & 1] as Fixture;
  const fs = diskOf(fixture.files);
  const damaged = Uint8Array.from(input.subarray(1));
  put(fs, file.path, damaged);
  const manager = await open(fs);
  if (manager === null) return 'refused';
  const { brokerEpoch, incarnationIds } = previousRun(fs, manager);
  expect(Number.isSafeInteger(brokerEpoch) && incarnationIds.every(isUuid), 'a former run is named by a number and by uuids');
  const log = manager.get(topic, 0);
  if (log === undefined) {
    expect(manager.unreadable.length > 0 && file.cost === 'log', `the log is gone: ${manager.unreadable[0]?.error.message}`);
    manager.abandon();
    return 'refused';
  }
  const isClean = (flags & 1) === 1;
  const content = await readAll(log, { mayBeCorrupt: isClean || file.cost !== 'records' });
  expectPrefix(file, { fixture, damaged, content, isClean });
  if (file.cost === 'nothing') {
    expect(log.logEndOffset === fixture.logEndOffset, `the log ends at ${log.logEndOffset}, not ${fixture.logEndOffset}`);
    expect(content.length === fixture.content.length, `${content.length} bytes can be read of ${fixture.content.length}`);
  }
  await use(log);
  if (input.length % 4 === 0) await reopen(fs, manager, log);
  else manager.abandon();
  return 'accepted';
}

/** Opens the log directory. Returns null if startup rejects it with a StorageError. */
export async function open(fs: MemoryFs): Promise<LogManager | null> {
  try {
    return await LogManager.open(managerOptions(fs));
  } catch (error) {
    if (error instanceof StorageError && error.message !== '') return null;
    throw error;
  }
}

/** Reads the whole log, checking that each batch has a valid CRC and follows the previous one. */
export async function readAll(log: PartitionLog, { mayBeCorrupt }: { mayBeCorrupt: boolean }): Promise<Buffer> {
  expect(log.logStartOffset >= 0 && log.logStartOffset <= log.logEndOffset, `${log.logStartOffset} to ${log.logEndOffset}`);
  expect(log.durableOffset <= log.logEndOffset && log.recoveryPoint <= log.logEndOffset, 'no more is durable than there is');
  const chunks: Uint8Array[] = [];
  for (let offset = log.logStartOffset; offset < log.logEndOffset;) {
    const read = { fetchOffset: offset, maxOffset: log.logEndOffset, maxBytes: 1_000, minOneBatch: true };
    const result = await log.read(read);
    if (result.kind === 'corrupt' && mayBeCorrupt) break;
    expect(result.kind === 'data', `the log is ${result.kind} at offset ${offset} right after its recovery`);
    if (result.sizeBytes === 0) break;
    let next = offset;
    for (const chunk of result.chunks) {
      chunks.push(chunk);
      for (const position of eachBatch(chunk)) {
        expect(isValidCrc(chunk, position), `a batch with a wrong checksum is served at offset ${next}`);
        expect(batchLastOffset(chunk, position) >= next, `the batch at ${batchBaseOffset(chunk, position)} is before ${next}`);
        next = batchLastOffset(chunk, position) + 1;
      }
    }
    expect(result.nextOffset === next && next > offset, `a read from ${offset} ends at ${next} and says ${result.nextOffset}`);
    offset = next;
  }
  return Buffer.concat(chunks);
}

interface Seen {
  readonly fixture: Fixture;
  readonly damaged: Uint8Array;
  readonly content: Buffer;
  readonly isClean: boolean;
}

/** Checks that the readable data is a prefix of the concatenated segments, including the corrupted one. */
function expectPrefix(file: DiskFile, { fixture, damaged, content }: Seen): void {
  const whole = Buffer.concat(fixture.segments.map(({ path, bytes }) => (path === file.path ? damaged : bytes)));
  if (content.length === 0) return;
  const at = whole.indexOf(content.subarray(0, batchSizeInBytes(content, 0)));
  expect(at >= 0, 'the first batch that is read was never written');
  // Recovery may skip corrupt bytes, but must never insert or reorder batches.
  let position = at;
  for (const start of eachBatch(content)) {
    const batch = content.subarray(start, start + batchSizeInBytes(content, start));
    position = whole.indexOf(batch, position);
    expect(position >= 0, `the batch at offset ${batchBaseOffset(batch, 0)} was never written there`);
    position += batch.length;
  }
}

/** Performs the operations that a broker runs on a newly opened log. */
export async function use(log: PartitionLog): Promise<void> {
  const { logStartOffset, logEndOffset } = log;
  for (const epoch of [-1, 0, 2, 4, 9]) {
    const { endOffset } = log.endOffsetForEpoch(epoch);
    expect(endOffset <= logEndOffset, `epoch ${epoch} ends at ${endOffset}, behind the log`);
  }
  log.abortedTransactions(logStartOffset, logEndOffset);
  log.activeProducers();
  log.lastStableOffset(logEndOffset);
  await lookUp(() => log.offsetForTimestamp(nowMs, logEndOffset));
  await lookUp(() => log.maxTimestampOffset());
  const result = log.appendAsLeader(extra, { leaderEpoch: Math.max(log.latestEpoch() ?? 0, 5), nowMs });
  expect(result.kind === 'appended', `an append is rejected: ${JSON.stringify(result)}`);
  expect(result.baseOffset === logEndOffset, `an append goes to ${result.baseOffset}, the log ends at ${logEndOffset}`);
  const read = await log.read({ fetchOffset: logEndOffset, maxOffset: log.logEndOffset, maxBytes: 1, minOneBatch: true });
  expect(read.kind === 'data' && read.nextOffset === log.logEndOffset, 'what was appended can be read');
}

/** Runs a lookup and tolerates a corruption error, because startup does not verify everything. */
async function lookUp(run: () => Promise<unknown>): Promise<void> {
  try {
    await run();
  } catch (error) {
    if (!(error instanceof StorageError) || error.kind !== 'corrupt') throw error;
  }
}

const extra = sampleBatch(new Prng(4));

/**
 * Checks that the log is unchanged after a clean shutdown and restart. The one exception is a log that already has a corrupt
 * batch: the restart may truncate it there, if it reports the loss and keeps everything that was readable.
 */
export async function reopen(fs: MemoryFs, manager: LogManager, log: PartitionLog): Promise<void> {
  const { logStartOffset, logEndOffset } = log;
  const content = await readAll(log, { mayBeCorrupt: true });
  const isCorrupt = await hasCorruptBatch(log);
  await manager.shutdown({ brokerEpoch: 13 });
  const again = await LogManager.open(managerOptions(fs));
  const reopened = again.get(topic, 0);
  expect(reopened !== undefined, `the log is gone after an orderly stop: ${again.unreadable[0]?.error.message}`);
  const ends = `${reopened.logStartOffset} to ${reopened.logEndOffset}, before ${logStartOffset} to ${logEndOffset}`;
  const isReportedCut = isCorrupt && reopened.recovery.lostDurableRecords && reopened.logEndOffset < logEndOffset;
  const hasRightEnd = reopened.logEndOffset === logEndOffset || isReportedCut;
  expect(reopened.logStartOffset === logStartOffset && hasRightEnd, `after an orderly stop: ${ends}`);
  const contentAgain = await readAll(reopened, { mayBeCorrupt: true });
  expect(
    contentAgain.equals(content),
    `${contentAgain.length} bytes can be read after an orderly stop, before ${content.length}`,
  );
  again.abandon();
}

async function hasCorruptBatch(log: PartitionLog): Promise<boolean> {
  for (let fetchOffset = log.logStartOffset; fetchOffset < log.logEndOffset;) {
    const result = await log.read({ fetchOffset, maxOffset: log.logEndOffset, maxBytes: 1_000, minOneBatch: true });
    if (result.kind !== 'data' || result.sizeBytes === 0) return result.kind === 'corrupt';
    fetchOffset = result.nextOffset;
  }
  return false;
}

const segment = (index: number): string => (crashed.segments[index] as Fixture['segments'][number]).path;
const beside = (path: string, suffix: string): string => path.replace(/\.log$/, suffix);
const snapshots = [...crashed.files.keys()].filter((path) => path.endsWith('.snapshot')).toSorted();
const lastSnapshot = snapshots.at(-1) ?? `${partitionDirectory}/00000000000000000010.snapshot`;

const segmentParts: Partition = {
  split: splitBatches,
  join: (parts) => Buffer.concat(parts),
  fieldsOf: batchFields,
  repair: repairBatch,
};

const numbers = [
  '0',
  '1',
  '2',
  '-1',
  '9007199254740993',
  '1e3',
  '0x10',
  ' ',
  '\n',
  '\r\n',
  'NaN',
  `${topic} 0 `,
  '99999999999999999999',
];

const files: readonly DiskFile[] = [
  { name: 'segment', what: 'a segment in the middle', path: segment(1), cost: 'records', partition: segmentParts },
  {
    name: 'last-segment',
    what: 'the last segment',
    path: segment(crashed.segments.length - 1),
    cost: 'records',
    partition: segmentParts,
  },
  {
    name: 'offset-index',
    what: 'an offset index',
    path: beside(segment(1), '.index'),
    cost: 'nothing',
    fieldsOf: (content) => tableFields(content, [4, 4]),
  },
  {
    name: 'time-index',
    what: 'a time index',
    path: beside(segment(1), '.timeindex'),
    cost: 'nothing',
    fieldsOf: (content) => tableFields(content, [8, 4]),
  },
  {
    name: 'transaction-index',
    what: 'an index of aborted transactions',
    path: beside(segment(0), '.txnindex'),
    cost: 'nothing',
    fieldsOf: (content) => tableFields(content, [2, 8, 8, 8, 8]),
  },
  {
    name: 'producer-snapshot',
    what: 'the newest snapshot of producers',
    path: lastSnapshot,
    cost: 'nothing',
    fieldsOf: (content) => tableFields(content, [8, 2, 4, 8, 4, 8, 4, 8], 10),
  },
  {
    name: 'epoch-checkpoint',
    what: 'leader-epoch-checkpoint',
    path: `${partitionDirectory}/leader-epoch-checkpoint`,
    // The leader epochs can be rebuilt from the batches.
    cost: 'nothing',
    seeds: ['0\n3\n0 0\n2 9\n4 18\n', '0\n1\n7 3\n', ''],
    words: numbers,
  },
  {
    name: 'recovery-checkpoint',
    what: 'recovery-point-offset-checkpoint',
    path: `${root}/recovery-point-offset-checkpoint`,
    cost: 'records',
    seeds: [`0\n1\n${topic} 0 12\n`, '0\n0\n', `0\n2\n${topic} 0 5\nother 1 9\n`],
    words: numbers,
  },
  {
    name: 'log-start-checkpoint',
    what: 'log-start-offset-checkpoint',
    path: `${root}/log-start-offset-checkpoint`,
    cost: 'log',
    seeds: [`0\n1\n${topic} 0 12\n`, '0\n0\n', `0\n1\n${topic} 0 1000\n`],
    words: numbers,
  },
  {
    name: 'high-watermark-checkpoint',
    what: 'replication-offset-checkpoint',
    path: `${root}/replication-offset-checkpoint`,
    cost: 'nothing',
    seeds: [`0\n1\n${topic} 0 12\n`],
    words: numbers,
  },
  {
    name: 'partition-metadata',
    what: 'partition.metadata',
    path: `${partitionDirectory}/partition.metadata`,
    cost: 'log',
    words: ['version: 0\n', 'topic_id: ', 'BBBBBBBBBBBBBBBBBBBBBA'],
  },
  {
    name: 'meta-properties',
    what: 'meta.properties',
    path: `${root}/meta.properties`,
    cost: 'nothing',
    words: [
      'version=1\n',
      'version=0\n',
      'node.id=',
      'cluster.id=cluster\n',
      'directory.id=',
      '\\',
      '\\u0041',
      '#',
      '__proto__=',
    ],
  },
  {
    name: 'lock',
    what: '.lock',
    path: `${root}/.lock`,
    cost: 'nothing',
    seeds: [
      '{"processId":7,"startTime":"1","bootId":"boot","token":"t"}',
      '{"processId":8,"startTime":"1","bootId":"boot","token":"t"}',
      '{"processId":1e999}',
      '[[[[[[[',
    ],
  },
  {
    name: 'clean-shutdown',
    what: '.kafka_cleanshutdown',
    path: `${root}/.kafka_cleanshutdown`,
    cost: 'records',
    seeds: ['{"version":0,"brokerEpoch":12}', '{"brokerEpoch":-1}', ''],
    words: ['"brokerEpoch":', '99999999999999999999'],
  },
  {
    name: 'last-registration',
    what: 'last-registration.json',
    path: `${root}/last-registration.json`,
    cost: 'nothing',
    seeds: [
      '{"incarnationIds":["AAAAAAAAAAAAAAAAAAAAAQ"],"durability":"fsync"}',
      '{"incarnationIds":["no uuid"],"durability":"page-cache"}',
      '{"brokerEpoch":12,"durability":"fsync"}',
      'null',
    ],
  },
];

function seedsOf(file: DiskFile): Uint8Array[] {
  const original = crashed.files.get(file.path) ?? null;
  const contents = [...(file.seeds ?? []), ...(original === null ? [] : [original])];
  return contents.flatMap((content) => [0, 1].map((flags) => Buffer.concat([Uint8Array.of(flags), Buffer.from(content)])));
}

function mutatorOf({ fieldsOf, partition }: DiskFile): NonNullable<Target['mutate']> | undefined {
  const inner =
    partition ??
    (fieldsOf === undefined ? undefined : { split: one, join: (parts: readonly Uint8Array[]) => Buffer.concat(parts), fieldsOf });
  if (inner === undefined) return undefined;
  const mutate = partsMutator(inner);
  return (input: Uint8Array, prng: Prng, other: Uint8Array) => {
    const content = mutate(input.subarray(1), prng, other.subarray(1));
    return content === null ? null : Buffer.concat([Uint8Array.of(prng.below(2)), content]);
  };
}

function one(content: Uint8Array): Uint8Array[] {
  return [content];
}

export const diskTargets: readonly Target[] = files.map((file) => {
  const mutate = mutatorOf(file);
  return {
    name: `disk-${file.name}`,
    what: `${file.what}, at the start of a broker`,
    seeds: () => seedsOf(file),
    run: (input: Uint8Array) => start(file, input),
    ...(mutate === undefined ? {} : { mutate }),
    ...(file.words === undefined ? {} : { words: file.words }),
    maxInputBytes: 4_096,
    cost: 6,
    maxMs: 1_000,
  };
});
