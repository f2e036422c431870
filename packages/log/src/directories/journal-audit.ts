/**
 * Checks the outcome of a journal replay before the journal is deleted (B22). Every journaled batch must now be in its log, or
 * have been deleted, truncated or saved for the salvage.
 *
 * The check reads the segments, and does not rely on the replay's reasons for skipping a batch. It fails only if recovery has a
 * bug. An ordinary assertion would then end the process at every start, so the caller withholds the one partition instead.
 */
import type { Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset, batchLeaderEpoch, endOfBatch } from '@jackdaw/protocol';
import type { FoundJournal } from '../journal/found-journal.ts';
import { visitAll } from '../parallel.ts';
import { findHoles, type Hole } from '../partition/log-holes.ts';
import type { PartitionLog } from '../partition/partition-log.ts';

/** A log that may lack journaled batches. */
interface Suspect {
  readonly log: PartitionLog;
  readonly holes: readonly Hole[];
  /** The first journaled offset that is not accounted for so far. */
  unrestoredOffset: Offset | null;
}

const logsAtOnce = 8;

/**
 * Returns the logs that lack journaled records, each with the first such offset. `firstSaved` has, by log name, the index of the
 * first journal entry that was saved for the salvage. Rejects with StorageError.
 */
export async function auditReplay(
  journal: FoundJournal,
  logs: readonly PartitionLog[],
  firstSaved: ReadonlyMap<string, { readonly index: number }>,
): Promise<Map<PartitionLog, Offset>> {
  const suspects = new Map<string, Suspect>();
  await visitAll(logs, logsAtOnce, async (log) => {
    const range = journal.ranges.get(log.name)?.get(log.topicId);
    if (range === undefined) return;
    const holes = await findHoles(log, journal.firstOffsets.get(log.name) ?? range.from);
    if (holes.some(({ from }) => from < range.to)) suspects.set(log.name, { log, holes, unrestoredOffset: null });
  });
  let index = -1;
  for (const { name, topicId, from, batches } of suspects.size === 0 ? [] : journal.entries()) {
    index++;
    const suspect = suspects.get(name);
    if (suspect === undefined || suspect.log.topicId !== topicId) continue;
    // An entry that starts at or below an earlier one shows that the log was truncated in between.
    if (from <= (suspect.unrestoredOffset ?? -1)) suspect.unrestoredOffset = null;
    if (index < (firstSaved.get(name)?.index ?? Infinity)) suspect.unrestoredOffset ??= firstUnrestored(suspect, batches);
  }
  const failed = new Map<PartitionLog, Offset>();
  for (const { log, unrestoredOffset } of suspects.values()) if (unrestoredOffset !== null) failed.set(log, unrestoredOffset);
  return failed;
}

/** Returns the first offset of the entry's batches that is neither in the log, nor deleted, nor truncated. */
function firstUnrestored({ log, holes }: Suspect, batches: Uint8Array): Offset | null {
  for (let position = 0; position >= 0 && position < batches.length; position = endOfBatch(batches, position)) {
    const offset = Math.max(batchBaseOffset(batches, position), log.logStartOffset);
    const isDeleted = offset > batchLastOffset(batches, position);
    if (isDeleted || !holes.some(({ from, to }) => from <= offset && offset < to)) continue;
    // If the log has reached a later epoch before this offset, a truncation has removed this batch and the rest of its entry.
    return batchLeaderEpoch(batches, position) < (log.epochForOffset(offset) ?? -1) ? null : offset;
  }
  return null;
}
