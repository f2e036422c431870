/**
 * Limits how often the logs of a broker roll a small segment.
 *
 * A roll costs several files and syncs, and each segment stays in memory. With a low `segment.ms` or `segment.index.bytes`, or
 * with timestamps far apart, a producer could cause a roll for every batch. A roll that is postponed is tried again at the next
 * append. Rolls for `segment.bytes`, for 32-bit offsets and for retention are never postponed.
 */
import { limitTable, type Clock } from '@jackdaw/base';

/** The lowest `segment.bytes` that Kafka accepts. A segment of this size always rolls when it is due. */
const smallSegmentBytes = 1024 * 1024;
const maxSmallRollsAtOnce = 1_000;
const smallRollsPerSecond = 50;
/** For the rate limit, a roll counts once more for each this many producers in the log, because it writes a producer snapshot. */
const producersPerRoll = 1_000;
/** Once a log or the broker has this many segments, a small segment rolls only when it reaches `guaranteedAgeMs`. */
const maxSegmentsPerLog = limitTable.smallSegmentsPerPartition.value;
const maxSegmentsPerBroker = limitTable.smallSegmentsPerBroker.value;
const recountIntervalMs = 1_000;
const minuteMs = 60_000;
const dayMs = 86_400_000;

/** An active segment that is due to roll. */
export interface DueRoll {
  readonly sizeBytes: number;
  /** The wall-clock time since the segment was created, which record timestamps can affect only at a restart. */
  readonly ageMs: number;
  /** The number of segments and producers in its log. */
  readonly segmentCount: number;
  readonly producerCount: number;
}

export class SmallRolls {
  readonly #clock: Clock;
  readonly #countSegments: () => number;
  #tokens = maxSmallRollsAtOnce;
  #refilledMs: number;
  #totalSegments = 0;
  #countedMs = Number.NEGATIVE_INFINITY;

  /** `countSegments` returns the number of segments in all logs. */
  constructor(clock: Clock, countSegments: () => number) {
    this.#clock = clock;
    this.#countSegments = countSegments;
    this.#refilledMs = clock.monotonicMs();
  }

  /** Returns whether the segment may roll now, and counts the roll if so. */
  tryRoll({ sizeBytes, ageMs, segmentCount, producerCount }: DueRoll): boolean {
    if (sizeBytes >= smallSegmentBytes || ageMs >= guaranteedAgeMs(segmentCount)) return true;
    if (segmentCount >= maxSegmentsPerLog) return false;
    const nowMs = this.#clock.monotonicMs();
    this.#tokens = Math.min(maxSmallRollsAtOnce, this.#tokens + ((nowMs - this.#refilledMs) * smallRollsPerSecond) / 1_000);
    this.#refilledMs = nowMs;
    if (this.#tokens < 1) return false;
    if (nowMs - this.#countedMs >= recountIntervalMs) {
      this.#totalSegments = this.#countSegments();
      this.#countedMs = nowMs;
    }
    if (this.#totalSegments >= maxSegmentsPerBroker) return false;
    this.#tokens -= 1 + Math.floor(producerCount / producersPerRoll);
    return true;
  }
}

/** The age at which a segment rolls even if other logs have used up the limits, so that retention and compaction continue. */
function guaranteedAgeMs(segmentCount: number): number {
  return Math.min(segmentCount ** 2 * minuteMs, dayMs);
}
