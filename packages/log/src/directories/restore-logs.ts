/**
 * Replays the journal after a crash, restoring acknowledged records that had not reached their logs' segment files.
 *
 * Replay never overwrites data. A batch is appended only at the log end, and is skipped if its epoch is older than the log's
 * latest, which means that it was truncated before the crash. Stale frames are therefore harmless.
 *
 * The journal is deleted afterwards. Batches that cannot be appended because their log is corrupt or unreadable are first saved
 * in that log's directory (`files/salvage-files.ts`).
 */
import { sometimes } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset, batchLeaderEpoch, endOfBatch, isValidCrc } from '@jackdaw/protocol';
import { join } from 'node:path';
import type { Fs } from '../disk/fs.ts';
import type { DamageListener } from '../files/damaged-file.ts';
import { journalSalvageFile } from '../files/file-names.ts';
import { saveJournalBatches } from '../files/salvage-files.ts';
import type { JournalEntry } from '../journal/journal-frames.ts';
import { visitAll } from '../parallel.ts';
import type { PartitionLog } from '../partition/partition-log.ts';
import { appendReplicated } from '../partition/replicated-append.ts';
import type { LogDirectory } from './log-directory.ts';

export interface RestoreOptions {
  readonly fs: Fs;
  /** Called if durable records have been lost, before the journal is deleted. */
  readonly onDamage?: (() => void) | undefined;
  readonly onDamagedFile?: DamageListener | undefined;
}

/** The number of logs that are flushed concurrently. */
const logsAtOnce = 8;

/** Appends the journaled batches that the logs are missing, then flushes the logs. Rejects with StorageError. */
export async function restoreLogs({ path, logs, journaled }: LogDirectory, options: RestoreOptions): Promise<void> {
  const { fs, onDamage, onDamagedFile } = options;
  const restored: PartitionLog[] = [];
  for (const [name, entries] of journaled.entries) {
    const log = logs.get(name);
    const directory = join(path, name);
    const isKnown = log !== undefined && log.topicId !== '';
    if (isKnown) restored.push(log);
    const unapplied = isKnown ? restore(log, entries) : entries.filter(({ topicId }) => topicId === entries.at(-1)?.topicId);
    // If the partition's directory no longer exists, the partition was deleted or has moved, and its entries are not needed.
    if (unapplied.length === 0 || fs.stat(directory) === null) continue;
    sometimes('log: batches of the journal set aside');
    onDamage?.();
    if (log !== undefined) log.recovery.wasCutInTheMiddle = true;
    const batches = unapplied.map((entry) => entry.batches);
    await saveJournalBatches(fs, directory, batches);
    if (log !== undefined) log.current.hasSalvage = true;
    onDamagedFile?.({
      path: directory,
      problem: `the journal's records from offset ${unapplied[0]?.from} on cannot be appended to this log`,
      consequence: `they are kept in ${journalSalvageFile}, and appended if no other replica has them`,
    });
  }
  await visitAll(restored, logsAtOnce, (log) => log.flush());
}

/** Returns the entries that should continue the log but cannot. */
function restore(log: PartitionLog, entries: readonly JournalEntry[]): JournalEntry[] {
  let unapplied: JournalEntry[] = [];
  for (const entry of entries) {
    if (entry.topicId !== log.topicId) continue;
    const isContiguous = entry.from <= log.logEndOffset && !followsUnconfirmedEpoch(log, entry);
    if (isContiguous) appendMissing(log, entry.batches);
    // If this entry continues the log, the earlier unapplied entries were truncated before the crash.
    if (isContiguous) unapplied = [];
    else unapplied.push(entry);
  }
  return unapplied;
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

function appendMissing(log: PartitionLog, batches: Uint8Array): void {
  for (let start = 0; start < batches.length; start = endOfBatch(batches, start)) {
    // Where the journal and the segments both have an offset, the segments win. After a truncation, a log syncs its segments
    // before it uses the journal again, so only the journal's copy can be stale.
    const isPresent = batchBaseOffset(batches, start) < log.logEndOffset && log.logEndOffset > log.logStartOffset;
    const isOutdated = batchLeaderEpoch(batches, start) < (log.latestEpoch() ?? -1);
    const isDeleted = batchLastOffset(batches, start) < log.logStartOffset;
    if (isPresent || isOutdated || isDeleted || !isValidCrc(batches, start)) continue;
    sometimes('log: records restored from the journal');
    appendReplicated(log, batches.subarray(start, endOfBatch(batches, start)));
  }
}
