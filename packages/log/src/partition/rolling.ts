/**
 * Decides when to roll a new segment, and performs the roll (Kafka's LogSegment.shouldRoll and UnifiedLog.roll).
 */
import { assert, buggify, sometimes, type Offset } from '@jackdaw/base';
import type { ArrivalTimes } from '../arrivals/arrival-times.ts';
import type { LeaderEpochCache } from '../epochs/leader-epoch-cache.ts';
import type { DurableEnd } from '../flush/durable-end.ts';
import type { SharedFlusher } from '../flush/log-flusher.ts';
import type { RecoveryPoint } from '../flush/recovery-point.ts';
import type { LogConfig } from '../log-config.ts';
import type { ProducerState } from '../producers/producer-state.ts';
import type { SnapshotSchedule } from '../producers/snapshot-schedule.ts';
import type { SegmentList } from '../segment/segment-list.ts';
import { Segment } from '../segment/segment.ts';
import type { SmallRolls } from './small-rolls.ts';

/** The parts of a log that a segment roll uses. */
export interface RollingLog {
  /** `<topic>-<partition>`. */
  readonly name: string;
  readonly config: LogConfig;
  readonly segments: SegmentList;
  readonly epochs: LeaderEpochCache;
  readonly producers: ProducerState;
  readonly arrivals: ArrivalTimes;
  readonly snapshotSchedule: SnapshotSchedule;
  readonly durable: DurableEnd;
  readonly recoveryPoint: RecoveryPoint;
  readonly smallRolls: SmallRolls;
  readonly flusher: Pick<SharedFlusher, 'hasIndividualSyncs'>;
}

/**
 * The partitions of a topic reach `segment.ms` together, and each roll takes several fsyncs that producers wait for. The logs
 * therefore take turns, for up to this fraction of `segment.ms`.
 */
const maxRollDelayShare = 0.01;

/** A summary of consecutive batches that are appended to the same segment. */
export interface BatchGroup {
  sizeBytes: number;
  baseOffset: Offset;
  lastOffset: Offset;
  maxTimestamp: number;
  hasProducers: boolean;
}

/** Starts a new segment when the active one cannot or should not take the group (LogSegment.shouldRoll). */
export function rollIfFull(
  log: RollingLog,
  group: BatchGroup,
  { nowMs, isDue = false }: { nowMs: number; isDue?: boolean },
): void {
  const { config, segments } = log;
  const { active } = segments;
  const isTooLong = active.sizeBytes > 0 && active.sizeBytes > config.segmentBytes - group.sizeBytes;
  const isOverflow = !active.canHold(group.lastOffset);
  const delayMs = log.durable.tailBytes < Infinity && log.flusher.hasIndividualSyncs ? config.segmentMs * maxRollDelayShare : 0;
  const isOld = active.sizeBytes > 0 && ageMs(log, group, nowMs) > config.segmentMs - active.jitterMs + delayMs;
  if (isOld) sometimes('log: segment rolled by its age');
  const isForced = active.sizeBytes > 0 && buggify('log: segment rolled early');
  const isRequired = isTooLong || isOverflow || isForced || isDue;
  const isOverShare = segments.context.openSegments.activeIndexes.isOverShare(active);
  const isWanted = isOld || isOverShare || active.indexes.isFull(config.segmentIndexBytes);
  if (!isRequired && !(isWanted && mayRoll(log, nowMs))) return;
  // Keep segments contiguous, unless the batch is too far ahead for a 32-bit relative offset (B13).
  const fromLogEnd = group.lastOffset - segments.endOffset <= 0x7fff_ffff;
  rollAt(log, fromLogEnd ? segments.endOffset : group.baseOffset, nowMs);
}

/** Whether the active segment must be rolled without an append, so that `max.compaction.lag.ms` holds for its records. */
export function isOverdueForCompaction(log: RollingLog, nowMs: number): boolean {
  return nowMs - log.segments.active.createdMs > log.config.maxCompactionLagMs && mayRoll(log, nowMs);
}

function mayRoll({ segments, producers, smallRolls }: RollingLog, nowMs: number): boolean {
  const { sizeBytes, createdMs } = segments.active;
  const { producerCount } = producers;
  return (
    sizeBytes > 0 && smallRolls.tryRoll({ sizeBytes, ageMs: nowMs - createdMs, segmentCount: segments.count, producerCount })
  );
}

/**
 * Returns the active segment's age for `segment.ms`, from record timestamps if available and otherwise from the wall clock.
 * Arrival times count too, or a producer whose old timestamps do not advance would keep the segment from ever expiring.
 */
function ageMs({ segments: { active }, arrivals }: RollingLog, group: BatchGroup, nowMs: number): number {
  const first = active.indexes.firstTimestamp;
  if (first === null || first < 0) return nowMs - active.createdMs;
  return Math.max(group.maxTimestamp - first, arrivals.spanMs(active.baseOffset, group.lastOffset));
}

/** Seals the active segment and starts a new one at `baseOffset`. Does nothing if the active segment already starts there. */
export function rollAt(log: RollingLog, baseOffset: Offset, nowMs: number): void {
  const { segments, producers, epochs } = log;
  if (segments.active.baseOffset >= baseOffset) return;
  assert(baseOffset >= segments.endOffset, 'a new segment never overlaps the log', baseOffset);
  sometimes('log: segment rolled');
  // If the epoch checkpoint is out of date, keep the recovery point inside the old segment, so that recovery scans that segment
  // (B6, A4). Recovery rebuilds epochs only from the batches that it scans, and after a truncation the log may have grown back to
  // the checkpointed recovery point with different epochs. A new leader's epoch that starts in the new segment does not count,
  // so the first append after an election needs no synchronous checkpoint.
  log.recoveryPoint.lower(epochs.isInFileBelow(baseOffset) ? undefined : baseOffset - 1);
  // Snapshot the producers at each segment's base offset, so that recovery can start there.
  producers.endOffset = baseOffset;
  producers.takeSnapshot();
  log.snapshotSchedule.onRolled();
  const next = Segment.create(segments.context, baseOffset, nowMs);
  next.jitterMs = jitterFor(log.name, baseOffset, log.config.segmentJitterMs);
  segments.active.seal();
  segments.add(next);
  log.durable.onRolled();
  segments.context.directory.onNamesChanged();
  segments.markFirst();
}

/** Returns a deterministic jitter in [0, limitMs) that varies by partition and segment (FNV-1a). */
function jitterFor(name: string, baseOffset: Offset, limitMs: number): number {
  if (limitMs <= 0) return 0;
  let hash = 0x811c9dc5;
  for (const character of `${name}@${baseOffset}`) hash = Math.imul(hash ^ character.charCodeAt(0), 0x01000193);
  return (hash >>> 0) % limitMs;
}
