/**
 * The mirror's view of a target partition that this broker leads. An instance lives for one leader epoch.
 */
import { everyProducerId } from '@jackdaw/log';
import type { TopicConfig } from '@jackdaw/metadata';
import type { CopiedPartition } from '@jackdaw/mirror';
import {
  batchBaseOffset,
  batchProducerId,
  eachBatch,
  encodeEndTxnMarker,
  encodeMirrorEnd,
  ErrorCode,
  errorName,
  isControlBatch,
  isError,
  readEndTxnMarker,
  readMirrorEndTag,
  type EndTxnMarker,
} from '@jackdaw/protocol';
import type { PartitionLeader } from '@jackdaw/replication';
import { readBothTiers } from '../../core/fetch/both-tiers.ts';
import type { Partition } from '../../core/replica/partition.ts';

export interface MirrorPartitionOptions {
  readonly replica: Partition;
  readonly leader: PartitionLeader;
  /** Returns the topic's current configuration. */
  readonly config: () => Pick<TopicConfig, 'mirrored' | 'isCompacting' | 'deleteRetentionMs'>;
  readonly wallMs: () => number;
  readonly onAppended?: (bytes: number) => void;
}

const ends = { mirroring: null, draining: null, finishing: 'when complete', promoting: 'now', promoted: null } as const;

export class MirrorPartition implements CopiedPartition {
  readonly topic: string;
  readonly partition: number;
  readonly sourceTopic: string;
  readonly sourceTopicId: string;
  readonly createdAtMs: number;
  readonly #options: MirrorPartitionOptions;
  /** The log end offset after the final marker that ends the mirroring, or null while mirroring continues. */
  #finishedAt: number | null = null;
  /**
   * The offset of the first of the markers that end the mirroring, which an earlier leader may have written. Null if there is
   * none.
   */
  #markersStart: number | null = null;
  /** Whether this leader has checked the end of the log for the markers that end the mirroring. */
  #hasReadEnd = false;
  /** Identifies the markers that end this topic's mirroring. The abort markers among them carry it as their coordinator epoch. */
  readonly #markerTag: number;

  constructor(options: MirrorPartitionOptions) {
    this.#options = options;
    const { topicName, partition } = options.replica;
    const settings = options.config().mirrored;
    this.topic = topicName;
    this.partition = partition;
    this.sourceTopic = settings?.sourceTopic ?? topicName;
    this.sourceTopicId = settings?.sourceTopicId ?? '';
    this.createdAtMs = settings?.createdAtMs ?? -1;
    // Derive the tag from the topic id. The source may itself be a former mirror, whose copied end markers must not be taken for
    // this topic's.
    this.#markerTag = Buffer.from(options.replica.topicId, 'base64url').readUInt32BE(0) % 2 ** 31;
  }

  get leaderEpoch(): number {
    return this.#options.leader.leaderEpoch;
  }

  get isLeader(): boolean {
    const { replica, leader, config } = this.#options;
    return replica.leader === leader && config().mirrored !== null;
  }

  get mayAppend(): boolean {
    return this.isLeader && this.#options.leader.checkAppend(-1) === ErrorCode.NONE;
  }

  get end(): CopiedPartition['end'] {
    const settings = this.#options.config().mirrored;
    return settings === null ? null : ends[settings.state];
  }

  get isCompacted(): boolean {
    return this.#options.config().isCompacting;
  }

  /**
   * A warning that the copy may lack records, if it was compacted and the source has since turned compaction off. Otherwise null.
   */
  get compactionProblem(): string | null {
    const { mirrored, isCompacting } = this.#options.config();
    if (mirrored?.wasCompacted !== true || isCompacting || this.logStartOffset === this.logEndOffset) return null;
    return (
      'the source has turned compaction off, and may keep records that compaction has already removed from the copy; ' +
      `copy topic ${this.topic} again with jackdaw mirror recopy`
    );
  }

  get deleteRetentionMs(): number {
    return this.#options.config().deleteRetentionMs;
  }

  get isDelayed(): boolean {
    return this.#options.replica.bounds.canHideRecords;
  }

  get logStartOffset(): number {
    return this.#options.replica.bounds.logStartOffset;
  }

  get logEndOffset(): number {
    return this.#options.replica.bounds.logEndOffset;
  }

  get highWatermark(): number {
    return this.#options.leader.highWatermark;
  }

  get copiedEndOffset(): number | null {
    if (this.end !== null && !this.#hasReadEnd) return null;
    return Math.min(this.highWatermark, this.#markersStart ?? Infinity);
  }

  get isEnding(): boolean {
    return this.#markersStart !== null;
  }

  get isFinished(): boolean {
    return this.#finishedAt !== null && this.highWatermark >= this.#finishedAt;
  }

  async lastBatch(): Promise<Uint8Array | null> {
    const { logEndOffset } = this;
    const last = await this.#batchBefore(logEndOffset);
    if (last !== null && this.end !== null && this.#markersStart === null && this.#isClosingMarker(last)) {
      let markersStart = logEndOffset;
      for (let batch: Uint8Array | null = last; batch !== null && this.#isClosingMarker(batch);) {
        markersStart = batchBaseOffset(batch, 0);
        batch = await this.#batchBefore(markersStart);
      }
      this.#markersStart ??= markersStart;
      if (batchProducerId(last, 0) === everyProducerId) this.#finishedAt = logEndOffset;
    }
    this.#hasReadEnd = true;
    return last;
  }

  async #batchBefore(maxOffset: number): Promise<Uint8Array | null> {
    const { replica, leader } = this.#options;
    if (maxOffset <= this.logStartOffset) return null;
    const result = await readBothTiers(
      { replica, leader },
      { fetchOffset: maxOffset - 1, maxOffset, maxBytes: 1, minOneBatch: true },
    );
    if (isError(result)) throw new Error(`failed to read the last batch of ${replica.name}: ${errorName(result)}`);
    if (result.kind === 'corrupt') throw new Error(`the last batch of ${replica.name} is corrupt`);
    const bytes = result.kind === 'data' ? result.chunks.at(-1) : undefined;
    return bytes?.subarray([...eachBatch(bytes)].at(-1) ?? 0) ?? null;
  }

  #isClosingMarker(batch: Uint8Array): boolean {
    return isControlBatch(batch, 0) && (readMirrorEndTag(batch) ?? readEndTxnMarker(batch)?.coordinatorEpoch) === this.#markerTag;
  }

  append(batches: Uint8Array): void {
    const { replica, leader, onAppended } = this.#options;
    replica.appendWithOffsets(leader, batches);
    onAppended?.(batches.length);
  }

  whenReplicated(endOffset: number, callback: () => void): void {
    this.#options.leader.whenReplicated(endOffset, callback);
  }

  onSourceVisibleEnd(offset: number): void {
    this.#options.replica.visibility.onSourceVisibleEnd(offset);
  }

  deleteBefore(offset: number): void {
    const { replica, leader } = this.#options;
    replica.deleteBefore(leader, Math.min(offset, replica.bounds.cleanupLimit));
  }

  finish(): void {
    if (!this.mayAppend || this.#finishedAt !== null) return;
    const open = this.#options.replica.producers?.transactionalProducers() ?? [];
    // If this leader fails between the two appends, the abort markers tell its successor to write the end marker.
    this.#appendMarkers(open.map(({ producerId, producerEpoch }, i) => this.#abortMarker({ producerId, producerEpoch }, i)));
    this.#appendMarkers([this.#endMarker()]);
    this.#finishedAt = this.logEndOffset;
  }

  #endMarker(): Uint8Array {
    const { wallMs } = this.#options;
    const { leaderEpoch, logEndOffset: baseOffset } = this;
    return encodeMirrorEnd({ producerId: everyProducerId, tag: this.#markerTag, timestamp: wallMs(), leaderEpoch, baseOffset });
  }

  #abortMarker(marker: Pick<EndTxnMarker, 'producerId' | 'producerEpoch'>, offsetDelta: number): Uint8Array {
    return encodeEndTxnMarker({
      ...marker,
      isCommit: false,
      coordinatorEpoch: this.#markerTag,
      timestamp: this.#options.wallMs(),
      leaderEpoch: this.leaderEpoch,
      baseOffset: this.logEndOffset + offsetDelta,
    });
  }

  #appendMarkers(batches: readonly Uint8Array[]): void {
    if (batches.length === 0) return;
    const { logEndOffset } = this;
    this.append(Buffer.concat(batches));
    this.#markersStart ??= logEndOffset;
  }
}
