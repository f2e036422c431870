/**
 * What recovery is told about a log before it reads the log's files.
 */
import type { Clock, Offset } from '@jackdaw/base';
import type { JournaledRange } from '../journal/found-journal.ts';
import type { ProducerMemory } from '../producers/producer-memory.ts';
import type { SegmentContext } from '../segment/segment.ts';

/**
 * A broker recovers its logs before it has loaded the metadata, so it does not know their topics' configs. No topic-level setting
 * belongs here: the broker's default would stand in for it, and may be wrong for any topic.
 */
export interface RecoveryConfig {
  /**
   * True only for an offsets topic that Kafka's log cleaner may have compacted. Jackdaw leaves no gaps between offsets (decision
   * 0012), so in any other log a gap means that records are missing.
   */
  readonly mayHaveGaps: boolean;
}

export interface LoadOptions {
  clock: Clock;
  context: SegmentContext;
  config: RecoveryConfig;
  hadCleanShutdown: boolean;
  /** True if Kafka or an older release may have deleted segments without moving the first segment's marker. */
  hadOlderWriter: boolean;
  /** The checkpointed recovery point. */
  recoveryPoint: Offset;
  /** The checkpointed high watermark. Every record below it was durable, in the log's files or in the journal. */
  highWatermark: Offset;
  /** True if the checkpoint that shows which records were durable is corrupt, so that any of them may have been. */
  isDurableOffsetUnknown: boolean;
  /** The checkpointed log start offset. Records below it count as deleted even if they are still on disk. */
  logStartOffset: Offset;
  /** False if the checkpoint does not say which topic id `logStartOffset` was written for. */
  isLogStartIdentified: boolean;
  /** `producer.id.expiration.ms`. */
  producerExpirationMs: () => number;
  producerMemory: ProducerMemory | null;
  /** The offset range that the journal will replay into this log after it is opened. */
  journaled?: JournaledRange | undefined;
  /** Called if durable records are corrupt or missing, before the truncation that would remove the evidence. */
  onDamage?: (() => void) | undefined;
}
