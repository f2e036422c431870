/**
 * Uploads some extents again between two rounds, from the leaders' logs.
 *
 * - A partition that gets a few records for every point would collect an extent each time. Runs of small extents are merged,
 *   level by level, so their number stays logarithmic.
 * - A bundle lives as long as any of its extents, and a quiet partition would keep other partitions' deleted records forever. So
 *   old extents that share their bundle with deleted records are moved.
 */
import { expectDefined, Slices, type EventLoop, type NodeId } from '@jackdaw/base';
import { uploadOutcomes } from '@jackdaw/protocol';
import { sizeOfExtents, type Bundle, type Extent, type PartitionBackup } from './points/catalog.ts';
import { extentOf } from './tracked-partition.ts';
import { maxRangesPerRequest, pace, type CutEntry, type UploadTarget } from './upload-cut.ts';
import { largeExtentBytes, maxBundleBytes, type UploadRange, type UploadResult } from './upload-ranges.ts';

/** Consecutive extents of one partition that are replaced by a single one. */
export interface Run {
  readonly index: number;
  readonly extents: readonly Extent[];
  readonly level: number;
}

interface Repack extends CutEntry {
  readonly run: Run;
}

const extentsPerMerge = 16;
/** A bundle is not rewritten before this age, which bounds the cost. A shorter backup window lowers it. */
const minRewriteAgeMs = 86_400_000;

/**
 * Uploads the runs of extents that need merging or moving. It starts no request after `deadlineMs`, but sends each broker at
 * least one. Rejects if a request fails.
 */
export async function repack(target: UploadTarget, entries: readonly CutEntry[], deadlineMs: number): Promise<void> {
  const { broker, sequence } = target;
  const ageMs = Math.min(minRewriteAgeMs, broker.view.number('jackdaw.backup.retention.ms'));
  const oldSequence = sequence - ageMs / broker.view.number('jackdaw.backup.interval.ms');
  const liveBytes = await liveBytesOf(entries, broker);
  const slices = new Slices('backup', broker);
  const repacks: Repack[] = [];
  for (const entry of entries) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const run = runToMerge(entry.tracked) ?? runToMove(entry.tracked, liveBytes, oldSequence);
    if (run !== null) repacks.push({ ...entry, run });
  }
  const byLeader = [...Map.groupBy(repacks, ({ cut }) => cut.leaderId)];
  const outcomes = await Promise.allSettled(byLeader.map(([brokerId, queue]) => repackOn(target, brokerId, queue, deadlineMs)));
  for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
}

export function runToMerge({ extents }: PartitionBackup): Run | null {
  let index = 0;
  for (const [i, { sizeBytes, level }] of extents.entries()) {
    if (sizeBytes >= largeExtentBytes) index = i + 1;
    else if (level !== extents[index]?.level) index = i;
    if (i - index + 1 === extentsPerMerge) {
      const isAlike = (extent: Extent): boolean => extent.level === level && extent.sizeBytes < largeExtentBytes;
      return { index, extents: takeWhile(extents, index, isAlike), level: level + 1 };
    }
  }
  return null;
}

export function runToMove(
  { extents, startOffset }: PartitionBackup,
  liveBytes: ReadonlyMap<Bundle, number>,
  oldSequence: number,
): Run | null {
  const isStale = ({ bundle, baseOffset }: Extent): boolean =>
    bundle.sequence <= oldSequence && (baseOffset < startOffset || (liveBytes.get(bundle) ?? 0) < bundle.sizeBytes);
  const index = extents.findIndex(isStale);
  const first = extents[index];
  return first === undefined ? null : { index, extents: takeWhile(extents, index, isStale), level: first.level };
}

/** Returns the extent at `index`, and as many of its successors as match and fit into a bundle. */
function takeWhile(extents: readonly Extent[], index: number, matches: (extent: Extent) => boolean): Extent[] {
  let sizeBytes = 0;
  const end = extents.findIndex((extent, i) => {
    if (i >= index) sizeBytes += extent.sizeBytes;
    return i > index && (!matches(extent) || sizeBytes > maxBundleBytes);
  });
  return extents.slice(index, end < 0 ? extents.length : end);
}

async function liveBytesOf(entries: readonly CutEntry[], loop: EventLoop): Promise<Map<Bundle, number>> {
  const slices = new Slices('backup', loop);
  const liveBytes = new Map<Bundle, number>();
  for (const { tracked } of entries) {
    if (slices.isOver) await new Promise<void>(slices.next);
    for (const { bundle, sizeBytes } of tracked.extents) liveBytes.set(bundle, (liveBytes.get(bundle) ?? 0) + sizeBytes);
  }
  return liveBytes;
}

async function repackOn(target: UploadTarget, brokerId: NodeId, queue: Repack[], deadlineMs: number): Promise<void> {
  const { broker, peers, folder, sequence } = target;
  do {
    const startedMs = broker.clock.monotonicMs();
    let sizeBytes = 0;
    let count = 0;
    for (const { run } of queue.slice(0, maxRangesPerRequest)) {
      if (count > 0 && sizeBytes + sizeOfExtents(run.extents) > maxBundleBytes) break;
      sizeBytes += sizeOfExtents(run.extents);
      count++;
    }
    const batch = queue.splice(0, count);
    const ranges = batch.map(rangeOf);
    const { bundles, results } = await peers.upload(brokerId, folder, { roundId: null, sequence, maxBytes: sizeBytes, ranges });
    for (const [i, result] of results.entries()) apply(expectDefined(batch[i], 'every result has a range'), result, bundles);
    await pace(broker, sizeBytes, startedMs);
  } while (queue.length > 0 && broker.clock.monotonicMs() < deadlineMs);
}

function rangeOf({ tracked, run }: Repack): UploadRange {
  const { topicId, partition, leaderEpoch, startOffset } = tracked;
  const fromOffset = Math.max(startOffset, run.extents[0]?.baseOffset ?? startOffset);
  const toOffset = run.extents.at(-1)?.endOffset ?? fromOffset;
  return { topicId, partition, leaderEpoch, fromOffset, toOffset, previousEpoch: -1, previousCrc: -1, allowsCompacted: true };
}

/**
 * Replaces a run of extents with the merged extent that was uploaded for it.
 *
 * If compaction has changed the range, the new extent may lack a tombstone whose record is still in an earlier extent. All
 * extents are then dropped, and the next round uploads the whole log. A run at the start of the log is safe, because no extent
 * precedes it.
 */
function apply(repacked: Repack, result: UploadResult, bundles: readonly Bundle[]): void {
  const { tracked, run } = repacked;
  if (result.outcome !== uploadOutcomes.uploaded && result.outcome !== uploadOutcomes.compacted) return;
  const range = rangeOf(repacked);
  const extent = extentOf(range, result, bundles, run.level);
  const isSafe = run.index === 0 || result.sizeBytes === sizeOfExtents(run.extents);
  if (extent?.endOffset === range.toOffset && isSafe) tracked.extents.splice(run.index, run.extents.length, extent);
  else tracked.extents = [];
}
