/** The producing and managing side of a queue. */
import { YoungSet } from '@jackdaw/base';
import {
  Cluster,
  createQueue,
  declareQueue,
  deleteQueue,
  describeQueue,
  describeQueueSupport,
  JobAdmin,
  KafkaError,
  parseQueueOptions,
  Producer,
  queueNames,
  setQueuePaused,
  throwWithHint,
  toFlag,
  updateQueue,
  withSender,
} from '@jackdaw/client';
import type {
  AddIfNewOptions,
  AddOptions,
  CloseOptions,
  CreateOptions,
  DeclareOptions,
  GetJobsOptions,
  JobInfo,
  PurgeCounts,
  PurgeOptions,
  QueueCounts,
  QueueDifference,
  QueueOptions,
  RepeatingJob,
  RepeatOptions,
  ReplaceOptions,
} from './api.ts';
import { checkOptionNames, checkQueueName, checkSignal } from './check-arguments.ts';
import { connectionOptionNames, toClientOptions } from './client-options.ts';
import { parseDeclaration, warnAbout } from './declaration.ts';
import { deletedTopic, findJobTopic } from './find-topic.ts';
import { isUnindexedId, jobsToCancel, jobToAdd, jobToRepeat, jobToReplace, repeatPrefix } from './job-options.ts';
import { JobWriter } from './job-writer.ts';
import { checkJobId, toJobInfo, toJobQuery } from './job-info.ts';
import { unlessAborted } from './unless-aborted.ts';

/** A larger job would not fit in the dead-letter topic that `jackdaw queue create` sets up. The topic's own limit applies too. */
const maxRequestSizeBytes = 8_000_000;
const deliveryTimeoutMs = 60_000;

/** Adds jobs to a queue, and manages it. It connects on the first call, and keeps the process alive until `close`. */
export class Queue<Data = unknown> {
  readonly name: string;
  readonly #topic: string;
  readonly #cluster: Cluster;
  readonly #producer: Producer;
  readonly #disconnecting = new AbortController();
  readonly #admin: JobAdmin;
  /** The calls that `close` must wait for. */
  readonly #calls = new YoungSet<Promise<unknown>>();
  #writer: JobWriter;
  #connecting: Promise<void> | undefined;
  #isClosed = false;

  constructor(name: string, options: QueueOptions) {
    checkQueueName(name);
    checkOptionNames(options, 'Queue', connectionOptionNames);
    const { topic } = queueNames(name);
    const cluster = Cluster.create(toClientOptions(options));
    this.name = name;
    this.#admin = new JobAdmin(cluster, name, {
      send: (record) =>
        this.#producer.send(record).catch((error: unknown) => {
          if (!(error instanceof KafkaError) || error.codeName !== 'MESSAGE_TOO_LARGE') throw error;
          // A redrive adds headers, so a job near the size limit fits only if it is compressed.
          return withSender(cluster, (send) => send(record));
        }),
    });
    this.#topic = topic;
    this.#cluster = cluster;
    this.#producer = new Producer(cluster, {
      maxRequestSizeBytes,
      deliveryTimeoutMs,
      autoCreateTopics: false,
      isolatesRejections: true,
      onTopicDeleted: (deleted) => {
        this.#writer = this.#newWriter();
        return deletedTopic(name, deleted);
      },
    });
    this.#writer = this.#newWriter();
  }

  /**
   * Creates the queue, or the parts that it lacks. It rejects, and changes nothing, if an option differs from the existing
   * queue's. A service whose options may change between releases should call `declare` instead.
   */
  async create(options: CreateOptions = {}): Promise<void> {
    const settings = parseQueueOptions(options);
    await this.#manage(async (cluster) => {
      await createQueue(cluster, this.name, settings, { namesOptions: true });
      await findJobTopic(cluster, this.name);
    });
  }

  /**
   * Creates the queue, or applies the options if `revision` is higher than any declared before. Every process may call this at
   * startup. It rejects a new revision that would shorten a retention or the id window, or change the partitions, the replicas
   * or the ordering. For a revision that is not new, it resolves to the options that differ from the queue's.
   */
  async declare(options: DeclareOptions): Promise<QueueDifference[]> {
    const declaration = parseDeclaration(options);
    return await this.#manage(async (cluster) => {
      const differences = await declareQueue(cluster, this.name, declaration);
      await findJobTopic(cluster, this.name);
      for (const difference of differences) warnAbout(this.name, difference);
      return differences;
    });
  }

  /** Adds a job, and resolves to its id once all in-sync replicas have stored it. Concurrent calls are sent in batches. */
  async add(data: Data, options: AddOptions = {}): Promise<string> {
    if (arguments.length > 2) throw new TypeError('add takes the data and the options. A job has no name; put it in the data.');
    const job = jobToAdd(this.#topic, data, options);
    await this.#write(options.signal, (signal) => this.#writer.add(job, signal));
    return job.id;
  }

  /** Like `add`, but resolves to false if the `jobId` was taken, so that nothing was added. */
  async addIfNew(data: Data, options: AddIfNewOptions): Promise<boolean> {
    const job = jobToAdd(this.#topic, data, options ?? {});
    if (!job.isDeduplicated) throw new TypeError('addIfNew needs a jobId. Use add for a job without one.');
    const { isDuplicate } = await this.#write(options.signal, (signal) => this.#writer.add(job, signal));
    return !isDuplicate;
  }

  /**
   * Replaces the delayed job with this id. If there is none, because it is already due or never existed, it adds one. In an
   * ordered queue, it replaces the job of the given key, or without a key those of all keys.
   */
  async replace(jobId: string, data: Data, options: ReplaceOptions): Promise<void> {
    const job = jobToReplace(this.#topic, jobId, data, options);
    await this.#write(options.signal, (signal) => this.#writer.replace(job, signal));
  }

  /** Makes the brokers add a job at each time of a cron expression, or at an interval. Calling it again replaces the job. */
  async repeat(id: string, data: Data, options: RepeatOptions): Promise<void> {
    const job = jobToRepeat(this.#topic, id, data, options);
    await this.#write(options.signal, async (signal) => {
      await this.#writer.repeat(job, signal);
      if (options.cron !== undefined) await this.#writer.warnIfMisread(id, options.cron, options.timeZone ?? 'UTC');
    });
  }

  /**
   * Cancels a delayed job, or stops a repeating one. Resolves to false if there is none, as for a job that is
   * already waiting, which needs `remove`. Resolves to null if the brokers cannot say.
   */
  async cancel(jobId: string, options: { readonly signal?: AbortSignal | undefined } = {}): Promise<boolean | null> {
    checkOptionNames(options, 'cancel', ['signal']);
    const cancellations = jobsToCancel(jobId);
    if (isUnindexedId(jobId)) return await this.#write(options.signal, () => this.#manage(() => this.#admin.cancel(jobId)));
    return await this.#write(options.signal, (signal) => this.#writer.cancel(jobId, cancellations, signal));
  }

  /** Lists the repeating jobs in the order of their next occurrences. It rejects if a partition has more than 10,000. */
  async repeating(): Promise<RepeatingJob[]> {
    const records = await this.#manage(() => this.#writer.listAllRepeating());
    return records.flatMap(({ deliverId, dueMs, repeat }) => {
      if (deliverId === null || repeat === null) return [];
      const id = deliverId.startsWith(repeatPrefix) ? deliverId.slice(repeatPrefix.length) : deliverId;
      return { id, next: new Date(dueMs), ...('everyMs' in repeat ? { every: repeat.everyMs } : repeat) };
    });
  }

  async counts(): Promise<QueueCounts> {
    const { waiting, inFlight, delayed, repeating, dead, workers, paused } = await this.#manage(async (cluster) =>
      describeQueue(cluster, this.name, await describeQueueSupport(cluster)),
    );
    return { waiting, inFlight, delayed, repeating, dead, workers, paused };
  }

  /** Finds a job by scanning the queue. Resolves to null if there is none, or if it finished more than 100,000 jobs ago. */
  async getJob(id: string): Promise<JobInfo<Data> | null> {
    checkJobId(id);
    const job = await this.#manage(() => this.#admin.find(id));
    return job && toJobInfo<Data>(job);
  }

  /** Lists the oldest unfinished jobs, then the delayed and repeating ones that are due next, and then the dead ones. */
  async getJobs(options: GetJobsOptions = {}): Promise<JobInfo<Data>[]> {
    const query = toJobQuery(options);
    return (await this.#manage(() => this.#admin.list(query))).map(toJobInfo<Data>);
  }

  /** Ends a job's backoff or delay, or redrives it if it is dead. Resolves to false for any other job, or an unknown id. */
  async retry(id: string): Promise<boolean> {
    checkJobId(id);
    return await this.#manage(() => this.#admin.alter('retry', id));
  }

  /**
   * Removes a job, so that it does not run again, and frees its id if it has never run. Resolves to false if it is running,
   * finished or unknown.
   */
  async remove(id: string): Promise<boolean> {
    checkJobId(id);
    return await this.#manage(() => this.#admin.alter('remove', id));
  }

  /** Removes all jobs that are waiting, in their backoff or delayed. Running jobs continue. Ids are freed as by `remove`. */
  async purge(options: PurgeOptions = {}): Promise<PurgeCounts> {
    checkOptionNames(options, 'purge', ['repeating', 'dead']);
    const scope = { repeating: toFlag(options.repeating ?? false, 'repeating'), dead: toFlag(options.dead ?? false, 'dead') };
    return await this.#manage(() => this.#admin.purge(scope));
  }

  /** Changes the given settings, and keeps the others. It cannot change `partitions` or `replicationFactor`. */
  async update(options: CreateOptions): Promise<void> {
    const settings = parseQueueOptions(options);
    await this.#manage((cluster) => updateQueue(cluster, this.name, settings));
    this.#writer.onSettingsChanged();
  }

  /** Deletes the queue with all its jobs and dead letters. It rejects, and changes nothing, while the queue has workers. */
  async delete(): Promise<void> {
    await this.#manage((cluster) => deleteQueue(cluster, this.name));
    this.#writer = this.#newWriter();
  }

  /** Stops the delivery of jobs to all workers. Running jobs finish, and jobs can still be added. */
  async pause(): Promise<void> {
    await this.#manage((cluster) => setQueuePaused(cluster, this.name, true));
  }

  async resume(): Promise<void> {
    await this.#manage((cluster) => setQueuePaused(cluster, this.name, false));
  }

  /** Waits for the calls in progress, and then disconnects. If the signal ends the wait, those calls reject. */
  async close(options: CloseOptions = {}): Promise<void> {
    checkOptionNames(options, 'close', ['signal']);
    checkSignal(options.signal);
    this.#isClosed = true;
    await unlessAborted(Promise.allSettled(this.#calls), options.signal).catch(() => undefined);
    this.#disconnecting.abort(
      new Error(`The queue ${this.name} was closed before the job was confirmed. It may have been added.`),
    );
    this.#producer.abandon();
    await this.#cluster.close();
  }

  /** A writer caches the queue's topics, so it is replaced when they are deleted. */
  #newWriter(): JobWriter {
    return new JobWriter(this.#cluster, this.#producer, this.name, () => this.#connect());
  }

  #write<T>(signal: AbortSignal | undefined, write: (signal: AbortSignal | undefined) => Promise<T>): Promise<T> {
    checkSignal(signal);
    signal?.throwIfAborted();
    return unlessAborted(
      this.#track(() => unlessAborted(write(signal), this.#disconnecting.signal)),
      signal,
    );
  }

  #manage<T>(call: (cluster: Cluster) => Promise<T>): Promise<T> {
    return this.#track(async () => {
      await this.#connect();
      return await call(this.#cluster).catch(throwWithHint);
    });
  }

  #track<T>(start: () => Promise<T>): Promise<T> {
    if (this.#isClosed) throw new Error(`The queue ${this.name} is closed. Create a new Queue to add more jobs.`);
    const call = start();
    const forget = (): boolean => this.#calls.delete(call);
    this.#calls.add(call);
    call.then(forget, forget);
    return call;
  }

  /** The first connection is not retried, so that a wrong address fails at once. The next call tries again. */
  #connect(): Promise<void> {
    this.#connecting ??= this.#cluster.fetchMetadata([]).then(
      () => undefined,
      (error: unknown) => {
        this.#connecting = undefined;
        throw error;
      },
    );
    return this.#connecting;
  }
}
