/**
 * The mirror's view of a target partition that this broker leads. An instance lives for one leader epoch.
 */
import { everyProducerId } from '@jackdaw/log';
import type { MirroredTopic } from '@jackdaw/metadata';
import type { CopiedPartition } from '@jackdaw/mirror';
import { eachBatch, encodeEndTxnMarker, ErrorCode, isControlBatch, readEndTxnMarker, type EndTxnMarker } from '@jackdaw/protocol';
import type { PartitionLeader } from '@jackdaw/replication';
import type { Partition } from '../replica/partition.ts';

export interface LedCopyOptions {
  readonly hosted: Partition;
  readonly leader: PartitionLeader;
  /** From the topic's current configuration; null once the topic is no longer mirrored. */
  readonly settings: () => MirroredTopic | null;
  readonly isCompacted: () => boolean;
  readonly wallMs: () => number;
}

const ends = { mirroring: null, finishing: 'when complete', promoting: 'now' } as const;

export class LedCopy implements CopiedPartition {
  readonly topic: string;
  readonly partition: number;
  readonly sourceTopic: string;
  readonly sourceTopicId: string;
  readonly #options: LedCopyOptions;
  /** The log end offset after the final marker that ends the mirroring, or null while mirroring continues. */
  #finishedAt: number | null = null;
  /** True once any of the closing markers has been written, possibly by an earlier leader that did not write the last one. */
  #hasBegunToEnd = false;
  readonly #ownEpoch: number;

  constructor(options: LedCopyOptions) {
    this.#options = options;
    const { topicName, partition } = options.hosted;
    const settings = options.settings();
    this.topic = topicName;
    this.partition = partition;
    this.sourceTopic = settings?.sourceTopic ?? topicName;
    this.sourceTopicId = settings?.sourceTopicId ?? '';
    // The source may itself be a former mirror with such markers, so tag this topic's with a number derived from its id.
    this.#ownEpoch = Buffer.from(options.hosted.topicId, 'base64url').readUInt32BE(0) % 2 ** 31;
  }

  get leaderEpoch(): number {
    return this.#options.leader.leaderEpoch;
  }

  get isLed(): boolean {
    const { hosted, leader, settings } = this.#options;
    return hosted.leader === leader && settings() !== null;
  }

  get mayAppend(): boolean {
    return this.isLed && this.#options.leader.checkAppend(-1) === ErrorCode.NONE;
  }

  get end(): CopiedPartition['end'] {
    const settings = this.#options.settings();
    return settings === null ? null : ends[settings.state];
  }

  get isCompacted(): boolean {
    return this.#options.isCompacted();
  }

  get logStartOffset(): number {
    return this.#options.hosted.log?.logStartOffset ?? 0;
  }

  get logEndOffset(): number {
    return this.#options.hosted.log?.logEndOffset ?? 0;
  }

  get highWatermark(): number {
    return this.#options.leader.highWatermark;
  }

  get isEnding(): boolean {
    return this.#hasBegunToEnd || this.#finishedAt !== null;
  }

  get isFinished(): boolean {
    return this.#finishedAt !== null && this.highWatermark >= this.#finishedAt;
  }

  async lastBatch(): Promise<Uint8Array | null> {
    const { log } = this.#options.hosted;
    if (log === null || log.logEndOffset === log.logStartOffset) return null;
    const maxOffset = log.logEndOffset;
    const result = await log.read({ fetchOffset: maxOffset - 1, maxOffset, maxBytes: 1, minOneBatch: true });
    const bytes = result.kind === 'data' ? (result.chunks.at(-1) ?? null) : null;
    if (bytes === null) return null;
    const last = bytes.subarray([...eachBatch(bytes)].at(-1) ?? 0);
    const marker = isControlBatch(last, 0) ? readEndTxnMarker(last) : null;
    if (this.end !== null && marker?.coordinatorEpoch === this.#ownEpoch) {
      this.#hasBegunToEnd = true;
      if (marker.producerId === everyProducerId) this.#finishedAt = maxOffset;
    }
    return last;
  }

  append(batches: Uint8Array): void {
    const { hosted, leader } = this.#options;
    hosted.appendCopied(leader, batches);
  }

  whenReplicated(endOffset: number, callback: () => void): void {
    this.#options.leader.whenReplicated(endOffset, callback);
  }

  deleteBefore(offset: number): void {
    const { hosted, leader } = this.#options;
    hosted.deleteBefore(leader, Math.min(offset, leader.highWatermark));
  }

  finish(): void {
    if (!this.mayAppend || this.#finishedAt !== null) return;
    const open = (this.#options.hosted.log?.activeProducers() ?? []).filter(
      ({ currentTxnStartOffset }) => currentTxnStartOffset >= 0,
    );
    // If this leader fails between the two appends, the abort markers tell its successor to write the final marker.
    this.#mark(open.map(({ producerId, producerEpoch }) => ({ producerId, producerEpoch, isCommit: false })));
    this.#mark([{ producerId: everyProducerId, producerEpoch: 0, isCommit: true }]);
    this.#finishedAt = this.logEndOffset;
  }

  #mark(markers: readonly Pick<EndTxnMarker, 'producerId' | 'producerEpoch' | 'isCommit'>[]): void {
    if (markers.length === 0) return;
    const { leaderEpoch, logEndOffset } = this;
    const timestamp = this.#options.wallMs();
    const batches = markers.map((marker, i) =>
      encodeEndTxnMarker({ ...marker, coordinatorEpoch: this.#ownEpoch, timestamp, leaderEpoch, baseOffset: logEndOffset + i }),
    );
    this.append(Buffer.concat(batches));
    this.#hasBegunToEnd = true;
  }
}
