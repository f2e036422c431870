/**
 * Replays the journal after a crash, restoring acknowledged records that had not reached their logs' segment files.
 *
 * Replay never overwrites data. A batch is appended only at the log end, and is skipped if its epoch is older than the log's
 * latest, which means that it was truncated before the crash. Stale frames are therefore harmless.
 *
 * The journal is deleted afterwards. Batches that cannot be appended because their log is corrupt or unreadable are first saved
 * in that log's directory (`files/salvage-files.ts`). So is the log's whole part of the journal, if `journal-audit.ts` finds that
 * a batch is unaccounted for.
 */
import { sometimes, type Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset, batchLeaderEpoch, endOfBatch, isValidCrc } from '@jackdaw/protocol';
import { join } from 'node:path';
import type { Fs } from '../disk/fs.ts';
import type { DamageListener } from '../files/damaged-file.ts';
import { journalSalvageFile, unrestoredBatchesFile } from '../files/file-names.ts';
import { BatchKeeper } from '../files/kept-batches.ts';
import { saveJournalBatches } from '../files/salvage-files.ts';
import type { JournalEntry } from '../journal/journal-frames.ts';
import { visitAll } from '../parallel.ts';
import type { PartitionLog } from '../partition/partition-log.ts';
import { appendReplicated } from '../partition/replicated-append.ts';
import { auditReplay } from './journal-audit.ts';
import type { LogDirectory } from './log-directory.ts';

export interface RestoreOptions {
  readonly fs: Fs;
  /** Called if durable records have been lost, before the journal is deleted. */
  readonly onDamage?: (() => void) | undefined;
  readonly onDamagedFile?: DamageListener | undefined;
}

/** The number of logs that are flushed concurrently. */
const logsAtOnce = 8;
/** The most that is held in memory of the batches that cannot be appended. */
const maxUnsavedBytes = 16 << 20;

/** The first of a log's entries that should continue it but cannot. */
interface Unapplied {
  /** The entry's index among all entries of the journal. */
  readonly index: number;
  readonly topicId: string;
  readonly from: Offset;
}

/**
 * Appends the journaled batches that the logs are missing, then flushes the logs. Returns the logs that still lack journaled
 * records, which must not be served. Rejects with StorageError.
 */
export async function restoreLogs(
  logDirectory: LogDirectory,
  { fs, onDamage, onDamagedFile }: RestoreOptions,
): Promise<PartitionLog[]> {
  const { path, logs, journaled } = logDirectory;
  // If a partition's directory no longer exists, the partition was deleted or has moved, and its entries are not needed.
  const unapplied = new Map([...replay(logDirectory)].filter(([name]) => fs.stat(join(path, name)) !== null));
  if (unapplied.size > 0) {
    sometimes('log: batches of the journal set aside');
    onDamage?.();
    await saveUnapplied(fs, logDirectory, unapplied);
  }
  for (const [name, { from }] of unapplied) {
    const log = logs.get(name);
    if (log !== undefined) {
      log.recovery.wasCutInTheMiddle = true;
      log.current.hasSalvage = true;
    }
    onDamagedFile?.({
      path: join(path, name),
      problem: `the journal's records from offset ${from} on cannot be appended to this log`,
      consequence: `they are kept in ${journalSalvageFile}, and appended if no other replica has them`,
    });
  }
  const restored = [...journaled.ranges.keys()].flatMap((name) => logs.get(name) ?? []);
  await visitAll(restored, logsAtOnce, async (log) => {
    // First wait for any sync that the flusher has started, which may leave nothing to flush.
    await log.current.commits.settled();
    await log.flush();
  });
  const incomplete = await auditReplay(journaled, restored, unapplied);
  for (const [log, offset] of incomplete) {
    onDamage?.();
    await keepEntries(fs, logDirectory, log);
    onDamagedFile?.({
      path: log.directory,
      problem: `recovery has not restored offset ${offset} from the journal`,
      consequence: `the journal's records are kept in ${unrestoredBatchesFile}, and the partition is offline on this broker`,
    });
  }
  return [...incomplete.keys()];
}

async function keepEntries(fs: Fs, { journaled }: LogDirectory, log: PartitionLog): Promise<void> {
  const keeper = new BatchKeeper(fs, join(log.directory, unrestoredBatchesFile));
  for (const { name, topicId, batches } of journaled.entries()) {
    if (name === log.name && topicId === log.topicId) keeper.add(batches);
  }
  await keeper.finish();
}

function replay({ logs, journaled }: LogDirectory): Map<string, Unapplied> {
  const unapplied = new Map<string, Unapplied>();
  let index = -1;
  for (const entry of journaled.entries()) {
    index++;
    const { name, topicId, from } = entry;
    const log = logs.get(name);
    const isKnown = log !== undefined && log.topicId !== '';
    if (topicId !== (isKnown ? log.topicId : [...(journaled.ranges.get(name)?.keys() ?? [])].at(-1))) continue;
    // If this entry continues the log, the earlier unapplied entries were truncated before the crash.
    if (isKnown && apply(log, entry)) unapplied.delete(name);
    else if (!unapplied.has(name)) unapplied.set(name, { index, topicId, from });
  }
  return unapplied;
}

/** Returns false if the entry does not continue the log. */
function apply(log: PartitionLog, entry: JournalEntry): boolean {
  const isContiguous = entry.from <= log.logEndOffset && !followsUnconfirmedEpoch(log, entry);
  return isContiguous && appendMissing(log, entry.batches);
}

async function saveUnapplied(
  fs: Fs,
  { path, journaled }: LogDirectory,
  unapplied: ReadonlyMap<string, Unapplied>,
): Promise<void> {
  const unsaved = new Map([...unapplied.keys()].map((name): [string, Uint8Array[]] => [name, []]));
  let unsavedBytes = 0;
  const save = async (): Promise<void> => {
    for (const [name, batches] of unsaved)
      if (batches.length > 0) await saveJournalBatches(fs, join(path, name), batches.splice(0));
    unsavedBytes = 0;
  };
  let index = -1;
  for (const { name, topicId, batches } of journaled.entries()) {
    index++;
    const first = unapplied.get(name);
    if (first?.topicId !== topicId || index < first.index) continue;
    // Copy the batches, which are a view into a much larger read buffer.
    unsaved.get(name)?.push(Buffer.from(batches));
    unsavedBytes += batches.length;
    if (unsavedBytes > maxUnsavedBytes) await save();
  }
  await save();
}

/**
 * Whether the journal entry suggests that the epoch of the log's last batch is corrupt, which is possible because the batch CRC
 * does not cover that field.
 *
 * An entry with an older epoch than the log's end is normally left over from before a truncation. But if it continues exactly
 * where the log ends, and only the log's last batch has the newer epoch, corruption is more likely.
 */
function followsUnconfirmedEpoch(log: PartitionLog, { batches, to }: JournalEntry): boolean {
  const { unconfirmedEpoch } = log.current;
  if (unconfirmedEpoch === null || unconfirmedEpoch !== log.latestEpoch() || to <= log.logEndOffset) return false;
  for (let start = 0; start < batches.length; start = endOfBatch(batches, start)) {
    if (batchBaseOffset(batches, start) === log.logEndOffset) return batchLeaderEpoch(batches, start) < unconfirmedEpoch;
  }
  return false;
}

/** Returns false if a missing batch is corrupt. The batches after it are not appended, because they would leave a gap. */
function appendMissing(log: PartitionLog, batches: Uint8Array): boolean {
  for (let start = 0; start < batches.length; start = endOfBatch(batches, start)) {
    // Where the journal and the segments both have an offset, the segments win. After a truncation, a log syncs its segments
    // before it uses the journal again, so only the journal's copy can be stale.
    const isPresent = batchBaseOffset(batches, start) < log.logEndOffset && log.logEndOffset > log.logStartOffset;
    const isOutdated = batchLeaderEpoch(batches, start) < (log.latestEpoch() ?? -1);
    const isDeleted = batchLastOffset(batches, start) < log.logStartOffset;
    if (isPresent || isDeleted) continue;
    // The truncation that removed this batch has removed the rest of the entry too.
    if (isOutdated) return true;
    if (!isValidCrc(batches, start)) return false;
    sometimes('log: records restored from the journal');
    appendReplicated(log, batches.subarray(start, endOfBatch(batches, start)));
  }
  return true;
}
