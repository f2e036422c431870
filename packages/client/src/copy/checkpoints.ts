/**
 * Stores a copy's progress in the target cluster, as JSON in the metadata of a group's offsets for the target topic.
 *
 * The offsets themselves are -1, so that the group is not reported as a consumer that lags. They are committed in transactions,
 * so that a new run fences the previous one.
 */
import { ErrorCode, type BatchProducer } from '@jackdaw/protocol';
import { fetchStableMetadata } from '../admin/groups.ts';
import { KafkaError } from '../errors.ts';
import { TransactionalProducer } from '../transactional-producer.ts';
import { CopyError } from './copy-error.ts';
import type { ClusterTopic } from './copy-params.ts';

export interface Checkpoint {
  readonly partition: number;
  /** The source records below this offset have been copied. */
  readonly sourceOffset: number;
  /** The pending batches are at or above this offset of the target, if they have been written. */
  readonly targetOffset: number;
  readonly pending: PendingBatches | null;
}

/** The batches that a run was about to write. Each starts where the previous one ends, in the source and in the sequence. */
export interface PendingBatches extends BatchProducer {
  readonly batches: readonly (readonly [recordCount: number, sourceEndOffset: number])[];
}

/** Keeps a checkpoint below the default `offset.metadata.max.bytes` of 4096. */
export const maxPendingBatches = 100;

/** The part of a checkpoint that is the same for all partitions. */
export interface CopyIdentity {
  /** Checkpoints of an earlier topic with the target's name are ignored. */
  readonly targetId: string;
  readonly startedMs: number;
}

type Metadata = CopyIdentity & Omit<Checkpoint, 'partition'>;

/** A coordinator writes the offsets of one request in one batch, which is limited to 1 MiB by default. */
const partitionsPerRequest = 200;

export class CheckpointStore {
  readonly #target: ClusterTopic;
  readonly #name: string;
  readonly #producer: TransactionalProducer;

  private constructor(target: ClusterTopic, name: string, producer: TransactionalProducer) {
    this.#target = target;
    this.#name = name;
    this.#producer = producer;
  }

  /** Fences any other run of the copy. `name` is both the group id and the transactional id. */
  static async open(target: ClusterTopic, name: string): Promise<CheckpointStore> {
    return new CheckpointStore(target, name, await TransactionalProducer.open(target.cluster, { transactionalId: name }));
  }

  async read(targetId: string, partitions: readonly number[]): Promise<(Checkpoint & CopyIdentity)[]> {
    const { cluster, topic } = this.#target;
    const requested = partitions.map((partition) => ({ topic, partition }));
    return (await fetchStableMetadata(cluster, this.#name, requested)).flatMap(({ partition, metadata }) => {
      const stored = metadata.startsWith('{') ? (JSON.parse(metadata) as Metadata) : null;
      return stored?.targetId === targetId ? [{ ...stored, partition }] : [];
    });
  }

  async commit(identity: CopyIdentity, checkpoints: readonly Checkpoint[]): Promise<void> {
    const { topic } = this.#target;
    const offsets = checkpoints.map(({ partition, ...checkpoint }) => {
      const metadata: Metadata = { ...identity, ...checkpoint };
      return { topic, partition, offset: -1, metadata: JSON.stringify(metadata) };
    });
    try {
      this.#producer.begin();
      for (let start = 0; start < offsets.length; start += partitionsPerRequest) {
        await this.#producer.sendOffsets(this.#name, offsets.slice(start, start + partitionsPerRequest));
      }
      await this.#producer.commit();
    } catch (error) {
      if (!(error instanceof KafkaError) || !fencedCodes.has(error.code)) throw error;
      throw new CopyError('TAKEN_OVER', 'another run of the same copy has started, and continues where this one stopped');
    }
  }

  /** A failure to abort is ignored, because the next run or the transaction's timeout aborts it too. */
  async close(): Promise<void> {
    await this.#producer.close().catch(() => undefined);
  }
}

const fencedCodes: ReadonlySet<number> = new Set([ErrorCode.PRODUCER_FENCED, ErrorCode.INVALID_PRODUCER_EPOCH]);
