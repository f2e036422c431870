/** Sends jobs to one of a queue's topics in the order of the calls, after checking that the topic supports what each job uses. */
import { KafkaError, needsJackdaw, partitionForKey, throwWithHint, type Producer, type TopicMetadata } from '@jackdaw/client';
import { duplicateIdMessage, ErrorCode, type JobIdScope } from '@jackdaw/protocol';
import type { CachedCheck } from './cached-check.ts';
import type { OutgoingJob } from './job-options.ts';
import type { JobSpreader } from './job-spreader.ts';

export interface TopicChecks {
  readonly topic: CachedCheck<TopicMetadata>;
  readonly isJackdaw: CachedCheck<boolean>;
  readonly deduplication: CachedCheck<JobIdScope>;
}

export interface StoredJob {
  /** Null if the producer chose it. */
  readonly partition: number | null;
  readonly isDuplicate: boolean;
  /** −1 if it is unknown. */
  readonly offset: number;
}

interface Destination {
  readonly topic: TopicMetadata;
  /** `none` for a job without a `jobId`. */
  readonly idScope: JobIdScope;
}

type Check = Promise<TopicMetadata | Destination>;

export class TopicWriter {
  readonly #producer: Pick<Producer, 'send'>;
  readonly #checks: TopicChecks;
  readonly #spreader: JobSpreader | undefined;
  /** The check of the latest job, and the promise that the job awaits for it. */
  #latest: { readonly checked: Check; readonly inOrder: Check } | undefined;
  /**
   * The unconfirmed jobs with a `jobId`, by partition and id, and in an ordered queue by key. A second job with the same id only
   * waits for the first, because the broker rejects an id that appears twice in a batch.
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
    const result = await this.#inOrder(checked);
    signal?.throwIfAborted();
    const destination: Destination = 'idScope' in result ? result : { topic: result, idScope: 'none' };
    const partition = job.partition ?? partitionOf(job, destination) ?? this.#spreader?.nextPartition() ?? null;
    return await this.#sendOnce(job, destination, partition);
  }

  /**
   * Settles like `checked`, but only after the earlier jobs, whose checks may take longer, have resumed. Consecutive jobs with
   * the same check share one promise, and so resume in the order in which they awaited it.
   */
  #inOrder(checked: Check): Check {
    if (this.#latest?.checked !== checked) {
      this.#latest = { checked, inOrder: Promise.allSettled([checked, this.#latest?.inOrder]).then(() => checked) };
    }
    return this.#latest.inOrder;
  }

  async #checkFeatures({ isDeduplicated }: OutgoingJob, feature: string): Promise<Destination> {
    const topic = await this.#checks.topic.get();
    if (!(await this.#checks.isJackdaw.get())) throwWithHint(needsJackdaw(feature));
    return { topic, idScope: isDeduplicated ? await this.#checks.deduplication.get() : 'none' };
  }

  #sendOnce(job: OutgoingJob, { topic, idScope }: Destination, partition: number | null): Promise<StoredJob> {
    if (!job.isDeduplicated && job.value !== null) return this.#send(job, topic.name, partition);
    const name = `${partition}/${job.id}`;
    if (job.value === null) {
      this.#unconfirmed.delete(name);
      return this.#send(job, topic.name, partition);
    }
    const slot = idScope === 'key' ? JSON.stringify([name, job.key]) : name;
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
 * Jobs with the same id must meet in one partition to be deduplicated, and those with the same key to keep their order. The id
 * takes precedence unless the queue is ordered. Returns null to let the producer choose.
 */
function partitionOf({ id, key, isScheduled, isDeduplicated }: OutgoingJob, { topic, idScope }: Destination): number | null {
  const hashed = idScope === 'queue' ? id : (key ?? (isScheduled || isDeduplicated ? id : null));
  return hashed === null ? null : hashPartition(hashed, topic);
}

export function hashPartition(text: string, { partitions }: TopicMetadata): number {
  return partitionForKey(Buffer.from(text), partitions.length);
}
