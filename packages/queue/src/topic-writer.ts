/** Sends jobs to one of a queue's topics in the order of the calls, after checking that the topic supports what each job uses. */
import { KafkaError, needsJackdaw, partitionForKey, throwWithHint, type Producer, type TopicMetadata } from '@jackdaw/client';
import { duplicateIdMessage, ErrorCode } from '@jackdaw/protocol';
import type { CachedCheck } from './cached-check.ts';
import type { OutgoingJob } from './job-options.ts';
import type { JobSpreader } from './job-spreader.ts';

export interface TopicChecks {
  readonly topic: CachedCheck<TopicMetadata>;
  readonly isJackdaw: CachedCheck<boolean>;
  readonly deduplication: CachedCheck<void>;
}

export interface StoredJob {
  /** Null if the producer chose it. */
  readonly partition: number | null;
  readonly isDuplicate: boolean;
  /** −1 if it is unknown. */
  readonly offset: number;
}

export class TopicWriter {
  readonly #producer: Pick<Producer, 'send'>;
  readonly #checks: TopicChecks;
  readonly #spreader: JobSpreader | undefined;
  /** Resolves once the latest job has been handed to the producer, or has failed its checks. */
  #lastHandedOver: Promise<unknown> = Promise.resolve();
  /**
   * The unconfirmed jobs with a `jobId`, by partition and id. A second job with the same id only waits for the first, because
   * the broker rejects an id that appears twice in a batch.
   */
  readonly #unconfirmed = new Map<string, Promise<StoredJob>>();

  constructor(producer: Pick<Producer, 'send'>, checks: TopicChecks, spreader?: JobSpreader) {
    this.#producer = producer;
    this.#checks = checks;
    this.#spreader = spreader;
  }

  /** Resolves once the job, or an earlier one with its `jobId`, is committed. */
  async write(job: OutgoingJob, signal: AbortSignal | undefined): Promise<StoredJob> {
    const checked = job.jackdawFeature === null ? this.#checks.topic.get() : this.#checkFeatures(job, job.jackdawFeature);
    // The checks differ between jobs, so each job also waits for its predecessor. The result is wrapped, so that the next job
    // does not wait for the broker's response.
    const handedOver = Promise.allSettled([checked, this.#lastHandedOver]).then(([topic]) => {
      if (topic.status === 'rejected') throw topic.reason;
      signal?.throwIfAborted();
      const partition = job.partition ?? partitionOf(job, topic.value) ?? this.#spreader?.nextPartition() ?? null;
      return { stored: this.#sendOnce(job, topic.value, partition) };
    });
    this.#lastHandedOver = handedOver;
    return await (
      await handedOver
    ).stored;
  }

  async #checkFeatures({ isDeduplicated }: OutgoingJob, feature: string): Promise<TopicMetadata> {
    const topic = await this.#checks.topic.get();
    if (!(await this.#checks.isJackdaw.get())) throwWithHint(needsJackdaw(feature));
    if (isDeduplicated) await this.#checks.deduplication.get();
    return topic;
  }

  #sendOnce(job: OutgoingJob, topic: TopicMetadata, partition: number | null): Promise<StoredJob> {
    if (!job.isDeduplicated && job.value !== null) return this.#send(job, topic.name, partition);
    const slot = `${partition}/${job.id}`;
    if (job.value === null) {
      this.#unconfirmed.delete(slot);
      return this.#send(job, topic.name, partition);
    }
    const earlier = this.#unconfirmed.get(slot);
    if (earlier !== undefined) return earlier.then((first) => ({ ...first, isDuplicate: true }));
    const stored: Promise<StoredJob> = this.#send(job, topic.name, partition).finally(() => {
      if (this.#unconfirmed.get(slot) === stored) this.#unconfirmed.delete(slot);
    });
    this.#unconfirmed.set(slot, stored);
    return stored;
  }

  async #send({ key, value, headers }: OutgoingJob, topic: string, partition: number | null): Promise<StoredJob> {
    try {
      const { offset } = await this.#producer.send({ topic, key, value, headers, ...(partition !== null && { partition }) });
      return { partition, isDuplicate: false, offset };
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      if (error.code === ErrorCode.INVALID_RECORD && error.message === duplicateIdMessage)
        return { partition, isDuplicate: true, offset: -1 };
      if (error.code !== ErrorCode.MESSAGE_TOO_LARGE) throw error;
      const remedy = `Store the data elsewhere and add a reference to it, or raise max.message.bytes of ${topic}, up to 8 MB.`;
      throw new RangeError(`A job of ${Buffer.byteLength(value ?? '')} bytes is too large (${error.message}). ${remedy}`, {
        cause: error,
      });
    }
  }
}

/**
 * A key's jobs must meet in one partition to keep their order, and those with the same id to be deduplicated.
 * Returns null to let the producer choose.
 */
function partitionOf({ id, key, isScheduled, isDeduplicated }: OutgoingJob, topic: TopicMetadata): number | null {
  const hashed = key ?? (isScheduled || isDeduplicated ? id : null);
  return hashed === null ? null : hashPartition(hashed, topic);
}

export function hashPartition(text: string, { partitions }: TopicMetadata): number {
  return partitionForKey(Buffer.from(text), partitions.length);
}
