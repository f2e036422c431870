/**
 * The mirror's view of a target partition that this broker leads. An instance lives for one leader epoch.
 */
import { everyProducerId } from '@jackdaw/log';
import type { MirroredTopic } from '@jackdaw/metadata';
import type { CopiedPartition } from '@jackdaw/mirror';
import {
  eachBatch,
  encodeEndTxnMarker,
  ErrorCode,
  errorName,
  isControlBatch,
  isError,
  readEndTxnMarker,
  type EndTxnMarker,
} from '@jackdaw/protocol';
import type { PartitionLeader } from '@jackdaw/replication';
import type { Partition } from '../replica/partition.ts';

export interface MirrorPartitionOptions {
  readonly replica: Partition;
  readonly leader: PartitionLeader;
  /** From the topic's current configuration; null once the topic is no longer mirrored. */
  readonly settings: () => MirroredTopic | null;
  readonly isCompacted: () => boolean;
  readonly wallMs: () => number;
}

const ends = { mirroring: null, finishing: 'when complete', promoting: 'now' } as const;

export class MirrorPartition implements CopiedPartition {
  readonly topic: string;
  readonly partition: number;
  readonly sourceTopic: string;
  readonly sourceTopicId: string;
  readonly #options: MirrorPartitionOptions;
  /** The log end offset after the final marker that ends the mirroring, or null while mirroring continues. */
  #finishedAt: number | null = null;
  /** True once any of the closing markers has been written, possibly by an earlier leader that did not write the last one. */
  #hasStartedFinishing = false;
  readonly #markerEpoch: number;

  constructor(options: MirrorPartitionOptions) {
    this.#options = options;
    const { topicName, partition } = options.replica;
    const settings = options.settings();
    this.topic = topicName;
    this.partition = partition;
    this.sourceTopic = settings?.sourceTopic ?? topicName;
    this.sourceTopicId = settings?.sourceTopicId ?? '';
    // The source may itself be a former mirror with such markers, so tag this topic's with a number derived from its id.
    this.#markerEpoch = Buffer.from(options.replica.topicId, 'base64url').readUInt32BE(0) % 2 ** 31;
  }

  get leaderEpoch(): number {
    return this.#options.leader.leaderEpoch;
  }

  get isLeader(): boolean {
    const { replica, leader, settings } = this.#options;
    return replica.leader === leader && settings() !== null;
  }

  get mayAppend(): boolean {
    return this.isLeader && this.#options.leader.checkAppend(-1) === ErrorCode.NONE;
  }

  get end(): CopiedPartition['end'] {
    const settings = this.#options.settings();
    return settings === null ? null : ends[settings.state];
  }

  get isCompacted(): boolean {
    return this.#options.isCompacted();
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

  get isEnding(): boolean {
    return this.#hasStartedFinishing || this.#finishedAt !== null;
  }

  get isFinished(): boolean {
    return this.#finishedAt !== null && this.highWatermark >= this.#finishedAt;
  }

  async lastBatch(): Promise<Uint8Array | null> {
    const { replica, leader } = this.#options;
    const maxOffset = this.logEndOffset;
    if (maxOffset === this.logStartOffset) return null;
    const result = await replica.reader.read(leader, { fetchOffset: maxOffset - 1, maxOffset, maxBytes: 1, minOneBatch: true });
    if (isError(result)) throw new Error(`failed to read the last batch of ${replica.name}: ${errorName(result)}`);
    if (result.kind === 'corrupt') throw new Error(`the last batch of ${replica.name} is corrupt`);
    const bytes = result.kind === 'data' ? (result.chunks.at(-1) ?? null) : null;
    if (bytes === null) return null;
    const last = bytes.subarray([...eachBatch(bytes)].at(-1) ?? 0);
    const marker = isControlBatch(last, 0) ? readEndTxnMarker(last) : null;
    if (this.end !== null && marker?.coordinatorEpoch === this.#markerEpoch) {
      this.#hasStartedFinishing = true;
      if (marker.producerId === everyProducerId) this.#finishedAt = maxOffset;
    }
    return last;
  }

  append(batches: Uint8Array): void {
    const { replica, leader } = this.#options;
    replica.appendWithOffsets(leader, batches);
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
    const open = (this.#options.replica.producers?.activeProducers() ?? []).filter(
      ({ currentTxnStartOffset }) => currentTxnStartOffset >= 0,
    );
    // If this leader fails between the two appends, the abort markers tell its successor to write the final marker.
    this.#appendMarkers(open.map(({ producerId, producerEpoch }) => ({ producerId, producerEpoch, isCommit: false })));
    this.#appendMarkers([{ producerId: everyProducerId, producerEpoch: 0, isCommit: true }]);
    this.#finishedAt = this.logEndOffset;
  }

  #appendMarkers(markers: readonly Pick<EndTxnMarker, 'producerId' | 'producerEpoch' | 'isCommit'>[]): void {
    if (markers.length === 0) return;
    const { leaderEpoch, logEndOffset } = this;
    const timestamp = this.#options.wallMs();
    const batches = markers.map((marker, i) =>
      encodeEndTxnMarker({
        ...marker,
        coordinatorEpoch: this.#markerEpoch,
        timestamp,
        leaderEpoch,
        baseOffset: logEndOffset + i,
      }),
    );
    this.append(Buffer.concat(batches));
    this.#hasStartedFinishing = true;
  }
}
