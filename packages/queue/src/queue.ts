/** The producing side of a queue. */
import { randomUUID } from 'node:crypto';
import { parseDuration } from '@jackdaw/base';
import { Cluster, KafkaError, Producer, queueNames, type ClientOptions } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import type { AddOptions, QueueOptions } from './api.ts';
import { checkOptionNames, checkQueueName, checkSignal, shown } from './check-arguments.ts';
import { CheckedTopic } from './checked-topic.ts';
import { connectionOptionNames, toClientOptions } from './client-options.ts';
import { findJobTopic, findScheduleTopic } from './find-topic.ts';
import { encodeData, encodeHeaders, type JobHeader } from './job-record.ts';
import { unlessAborted } from './unless-aborted.ts';

interface Connected {
  readonly cluster: Cluster;
  readonly producer: Producer;
  readonly immediate: CheckedTopic;
  readonly delayed: CheckedTopic;
}

interface EncodedJob {
  readonly value: string;
  readonly headers: readonly JobHeader[];
  readonly isDelayed: boolean;
}

const addOptionNames: readonly string[] = ['delay', 'headers', 'signal'];
/** Larger than any sensible `max.message.bytes`, so that the topic's own limit applies. */
const maxRequestSizeBytes = 16 * 1024 * 1024;
const deliveryTimeoutMs = 60_000;

/** Adds jobs to a queue. It connects on the first `add`, and keeps the process alive until `close`. */
export class Queue<Data = unknown> {
  readonly name: string;
  readonly #clientOptions: ClientOptions;
  /** The `add` calls that `close` must wait for. */
  readonly #adding = new Set<Promise<void>>();
  #connecting: Promise<Connected> | undefined;
  #closing: Promise<void> | undefined;

  constructor(name: string, options: QueueOptions) {
    checkQueueName(name);
    checkOptionNames(options, 'Queue', connectionOptionNames);
    this.name = name;
    this.#clientOptions = toClientOptions(options);
  }

  /** Adds a job, and resolves to its id once all in-sync replicas have stored it. Concurrent calls are sent in batches. */
  async add(data: Data, options: AddOptions = {}): Promise<string> {
    if (arguments.length > 2) throw new TypeError('add takes the data and the options. A job has no name; put it in the data.');
    checkOptionNames(options, 'add', addOptionNames);
    const { delay = 0, signal } = options;
    checkSignal(signal);
    signal?.throwIfAborted();
    if (this.#closing !== undefined) throw new Error(`The queue ${this.name} is closed. Create a new Queue to add more jobs.`);
    const id = randomUUID();
    const headers = encodeHeaders(id, options.headers);
    const delayMs = toDelayMs(delay);
    if (delayMs > 0) {
      headers.push({ key: 'deliver-after', value: String(delayMs) }, { key: 'deliver-to', value: queueNames(this.name).topic });
    }
    const adding = this.#send({ value: encodeData(data), headers, isDelayed: delayMs > 0 }, signal);
    this.#adding.add(adding);
    await unlessAborted(
      adding.finally(() => this.#adding.delete(adding)),
      signal,
    );
    return id;
  }

  /** Waits for the jobs that are being added, and then disconnects. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    await Promise.allSettled(this.#adding);
    const connected = await this.#connecting?.catch(() => undefined);
    await connected?.producer.close();
    await connected?.cluster.close();
  }

  async #send({ value, headers, isDelayed }: EncodedJob, signal: AbortSignal | undefined): Promise<void> {
    const { producer, immediate, delayed } = await (this.#connecting ??= this.#connect());
    const { name: topic } = await (isDelayed ? delayed : immediate).get();
    signal?.throwIfAborted();
    try {
      await producer.send({ topic, value, headers });
    } catch (error) {
      if (!(error instanceof KafkaError) || error.code !== ErrorCode.MESSAGE_TOO_LARGE) throw error;
      const remedy = `Store the data elsewhere and add a reference to it, or raise max.message.bytes of ${topic}, up to 16 MiB.`;
      throw new RangeError(`A job of ${Buffer.byteLength(value)} bytes is too large (${error.message}). ${remedy}`, {
        cause: error,
      });
    }
  }

  async #connect(): Promise<Connected> {
    const cluster = await Cluster.connect(this.#clientOptions).catch((error: unknown) => {
      // The next `add` tries again.
      this.#connecting = undefined;
      throw error;
    });
    const { clock } = cluster.options.platform;
    return {
      cluster,
      producer: new Producer(cluster, { maxRequestSizeBytes, deliveryTimeoutMs, autoCreateTopics: false }),
      immediate: new CheckedTopic(clock, () => findJobTopic(cluster, this.name)),
      delayed: new CheckedTopic(clock, () => findScheduleTopic(cluster, this.name)),
    };
  }
}

function toDelayMs(delay: unknown): number {
  if (typeof delay === 'number' && delay >= 0 && delay <= Number.MAX_SAFE_INTEGER) return Math.ceil(delay);
  const parsed = typeof delay === 'string' ? parseDuration(delay) : "use 0 or more milliseconds, or a duration such as '10m'";
  if (typeof parsed === 'string') throw new RangeError(`The delay ${shown(delay)} is not valid: ${parsed}.`);
  return parsed;
}
