/** The producing side of a queue. */
import { randomUUID } from 'node:crypto';
import { parseDuration, type Clock } from '@jackdaw/base';
import { Cluster, KafkaError, Producer, queueNames, type TopicMetadata } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import type { AddOptions, CloseOptions, QueueOptions } from './api.ts';
import { checkOptionNames, checkQueueName, checkSignal, shown } from './check-arguments.ts';
import { connectionOptionNames, toClientOptions } from './client-options.ts';
import { findJobTopic, findScheduleTopic } from './find-topic.ts';
import { encodeData, encodeHeaders, type JobHeader } from './job-record.ts';
import { unlessAborted } from './unless-aborted.ts';

interface EncodedJob {
  readonly value: string;
  readonly headers: readonly JobHeader[];
  readonly isDelayed: boolean;
}

const addOptionNames: readonly string[] = ['delay', 'headers', 'signal'];
/** A larger job would not fit in the dead-letter topic that `jackdaw queue create` sets up. The topic's own limit applies too. */
const maxRequestSizeBytes = 8_000_000;
const deliveryTimeoutMs = 60_000;

const topicRecheckIntervalMs = 10_000;

/** Adds jobs to a queue. It connects on the first `add`, and keeps the process alive until `close`. */
export class Queue<Data = unknown> {
  readonly name: string;
  readonly #cluster: Cluster;
  readonly #producer: Producer;
  readonly #jobTopic: CheckedTopic;
  readonly #scheduleTopic: CheckedTopic;
  readonly #disconnecting = new AbortController();
  /** The `add` calls that `close` must wait for. */
  readonly #adding = new Set<Promise<void>>();
  #connecting: Promise<void> | undefined;
  #isClosed = false;

  constructor(name: string, options: QueueOptions) {
    checkQueueName(name);
    checkOptionNames(options, 'Queue', connectionOptionNames);
    this.name = name;
    const cluster = Cluster.create(toClientOptions(options));
    const { clock } = cluster.options.platform;
    this.#cluster = cluster;
    this.#producer = new Producer(cluster, { maxRequestSizeBytes, deliveryTimeoutMs, autoCreateTopics: false });
    this.#jobTopic = new CheckedTopic(clock, () => findJobTopic(cluster, name));
    this.#scheduleTopic = new CheckedTopic(clock, () => findScheduleTopic(cluster, name));
  }

  /** Adds a job, and resolves to its id once all in-sync replicas have stored it. Concurrent calls are sent in batches. */
  async add(data: Data, options: AddOptions = {}): Promise<string> {
    if (arguments.length > 2) throw new TypeError('add takes the data and the options. A job has no name; put it in the data.');
    checkOptionNames(options, 'add', addOptionNames);
    const { delay = 0, signal } = options;
    checkSignal(signal);
    signal?.throwIfAborted();
    if (this.#isClosed) throw new Error(`The queue ${this.name} is closed. Create a new Queue to add more jobs.`);
    const id = randomUUID();
    const headers = encodeHeaders(id, options.headers);
    const delayMs = toDelayMs(delay);
    if (delayMs > 0) {
      headers.push({ key: 'deliver-after', value: String(delayMs) }, { key: 'deliver-to', value: queueNames(this.name).topic });
    }
    const adding = unlessAborted(
      this.#send({ value: encodeData(data), headers, isDelayed: delayMs > 0 }, signal),
      this.#disconnecting.signal,
    );
    this.#adding.add(adding);
    await unlessAborted(
      adding.finally(() => this.#adding.delete(adding)),
      signal,
    );
    return id;
  }

  /** Waits for the jobs that are being added, and then disconnects. If the signal ends the wait, their `add` calls reject. */
  async close(options: CloseOptions = {}): Promise<void> {
    checkOptionNames(options, 'close', ['signal']);
    checkSignal(options.signal);
    this.#isClosed = true;
    await unlessAborted(Promise.allSettled(this.#adding), options.signal).catch(() => undefined);
    this.#disconnecting.abort(
      new Error(`The queue ${this.name} was closed before the job was confirmed. It may have been added.`),
    );
    this.#producer.abandon();
    await this.#cluster.close();
  }

  async #send({ value, headers, isDelayed }: EncodedJob, signal: AbortSignal | undefined): Promise<void> {
    await (this.#connecting ??= this.#connect());
    const { name: topic } = await (isDelayed ? this.#scheduleTopic : this.#jobTopic).get();
    signal?.throwIfAborted();
    try {
      await this.#producer.send({ topic, value, headers });
    } catch (error) {
      if (!(error instanceof KafkaError) || error.code !== ErrorCode.MESSAGE_TOO_LARGE) throw error;
      const remedy = `Store the data elsewhere and add a reference to it, or raise max.message.bytes of ${topic}, up to 8 MB.`;
      throw new RangeError(`A job of ${Buffer.byteLength(value)} bytes is too large (${error.message}). ${remedy}`, {
        cause: error,
      });
    }
  }

  /** The first connection is not retried, so that a wrong address fails at once. The next `add` tries again. */
  async #connect(): Promise<void> {
    try {
      await this.#cluster.fetchMetadata([]);
    } catch (error) {
      this.#connecting = undefined;
      throw error;
    }
  }
}

function toDelayMs(delay: unknown): number {
  if (typeof delay === 'number' && delay >= 0 && delay <= Number.MAX_SAFE_INTEGER) return Math.ceil(delay);
  const parsed = typeof delay === 'string' ? parseDuration(delay) : "use 0 or more milliseconds, or a duration such as '10m'";
  if (typeof parsed === 'string') throw new RangeError(`The delay ${shown(delay)} is not valid: ${parsed}.`);
  return parsed;
}

/** A topic to which jobs are added. It is checked before its first use, and again now and then in case it has been replaced. */
class CheckedTopic {
  readonly #clock: Clock;
  readonly #find: () => Promise<TopicMetadata>;
  #found: Promise<TopicMetadata> | undefined;
  #recheckAtMs = 0;

  /** `find` looks the topic up, and throws if it is not usable. */
  constructor(clock: Clock, find: () => Promise<TopicMetadata>) {
    this.#clock = clock;
    this.#find = find;
  }

  /** Concurrent callers share one lookup. A failure is not cached. */
  get(): Promise<TopicMetadata> {
    if (this.#found !== undefined && this.#clock.monotonicMs() < this.#recheckAtMs) return this.#found;
    this.#recheckAtMs = Infinity;
    this.#found = this.#find();
    this.#found.then(
      () => (this.#recheckAtMs = this.#clock.monotonicMs() + topicRecheckIntervalMs),
      () => (this.#recheckAtMs = 0),
    );
    return this.#found;
  }
}
