/** Sends jobs to one of a queue's topics in the order of the calls, after checking that the topic supports what each job uses. */
import { KafkaError, needsJobFeatures, partitionForKey, throwWithHint, type Producer, type TopicMetadata } from '@jackdaw/client';
import { duplicateIdMessage, ErrorCode } from '@jackdaw/protocol';
import type { CachedCheck } from './cached-check.ts';
import type { OutgoingJob } from './job-options.ts';

export interface TopicChecks {
  readonly topic: CachedCheck<TopicMetadata>;
  /** Resolves to whether the brokers have `jackdaw.version` 4. */
  readonly jobFeatures: CachedCheck<boolean>;
  readonly deduplication: CachedCheck<void>;
}

export class TopicWriter {
  readonly #producer: Producer;
  readonly #checks: TopicChecks;
  /** Resolves once the latest job has been handed to the producer, or has failed its checks. */
  #lastHandedOver: Promise<unknown> = Promise.resolve();
  /**
   * The unconfirmed jobs with a `jobId`, by partition and id. A second job with the same id shares the result of the first, because
   * the broker rejects an id that appears twice in a batch.
   */
  readonly #unconfirmed = new Map<string, Promise<void>>();

  constructor(producer: Producer, checks: TopicChecks) {
    this.#producer = producer;
    this.#checks = checks;
  }

  /** Resolves once the job, or an earlier one with its `jobId`, is committed. */
  async write(job: OutgoingJob, signal: AbortSignal | undefined): Promise<void> {
    const checked = job.newFeature === null ? this.#checks.topic.get() : this.#checkFeatures(job, job.newFeature);
    // The checks differ between jobs, so each job also waits for its predecessor. The result is wrapped, so that the next job does
    // not wait for the broker's response.
    const handedOver = Promise.allSettled([checked, this.#lastHandedOver]).then(([topic]) => {
      if (topic.status === 'rejected') throw topic.reason;
      signal?.throwIfAborted();
      return { stored: this.#sendOnce(job, topic.value) };
    });
    this.#lastHandedOver = handedOver;
    await (
      await handedOver
    ).stored;
  }

  async #checkFeatures({ isDeduplicated }: OutgoingJob, feature: string): Promise<TopicMetadata> {
    const topic = await this.#checks.topic.get();
    if (!(await this.#checks.jobFeatures.get())) throwWithHint(needsJobFeatures(feature));
    if (isDeduplicated) await this.#checks.deduplication.get();
    return topic;
  }

  #sendOnce(job: OutgoingJob, topic: TopicMetadata): Promise<void> {
    const partition = partitionOf(job, topic);
    if (!job.isDeduplicated && job.value !== null) return this.#send(job, topic.name, partition);
    const slot = `${partition}/${job.id}`;
    if (job.value === null) {
      this.#unconfirmed.delete(slot);
      return this.#send(job, topic.name, partition);
    }
    const stored: Promise<void> =
      this.#unconfirmed.get(slot) ??
      this.#send(job, topic.name, partition).finally(() => {
        if (this.#unconfirmed.get(slot) === stored) this.#unconfirmed.delete(slot);
      });
    this.#unconfirmed.set(slot, stored);
    return stored;
  }

  async #send({ key, value, headers }: OutgoingJob, topic: string, partition: number | null): Promise<void> {
    try {
      await this.#producer.send({ topic, key, value, headers, ...(partition !== null && { partition }) });
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      if (error.code === ErrorCode.INVALID_RECORD && error.message === duplicateIdMessage) return;
      if (error.code !== ErrorCode.MESSAGE_TOO_LARGE) throw error;
      const remedy = `Store the data elsewhere and add a reference to it, or raise max.message.bytes of ${topic}, up to 8 MB.`;
      throw new RangeError(`A job of ${Buffer.byteLength(value ?? '')} bytes is too large (${error.message}). ${remedy}`, {
        cause: error,
      });
    }
  }
}

/**
 * Records with the same id must meet in one partition, to be cancelled, replaced or deduplicated. Only in the job topic does the
 * key take precedence. Returns null to let the producer choose.
 */
function partitionOf({ id, key, isScheduled, isDeduplicated }: OutgoingJob, { partitions }: TopicMetadata): number | null {
  const hashed = isScheduled ? id : (key ?? (isDeduplicated ? id : null));
  return hashed === null ? null : partitionForKey(Buffer.from(hashed), partitions.length);
}
