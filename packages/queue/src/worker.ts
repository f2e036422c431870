/** The consuming side of a queue: validates the options, connects, and manages the worker's lifetime. */
import { errorMessageOf } from '@jackdaw/base';
import {
  Cluster,
  describeConfigs,
  orderKey,
  queueNames,
  sleepUnlessAborted,
  isJackdawCluster,
  systemClientPlatform,
} from '@jackdaw/client';
import type { CloseOptions, Job, JobHandler, WorkerOptions } from './api.ts';
import { checkFunction, checkOptionNames, checkQueueName, checkSignal, shown } from './check-arguments.ts';
import { connectionOptionNames, toClientOptions } from './client-options.ts';
import { findJobTopic } from './find-topic.ts';
import { JobDispatcher } from './job-dispatcher.ts';
import { toTimeoutMs } from './job-options.ts';
import { ProblemReporter } from './problem-reporter.ts';
import { runHandler, type HandlerContext } from './run-handler.ts';
import { SessionSource } from './session-source.ts';
import { unlessAborted } from './unless-aborted.ts';
import { WatchingSource } from './watching-source.ts';

const optionNames: readonly string[] = [...connectionOptionNames, 'concurrency', 'timeout', 'onError', 'signal'];
const maxConcurrency = 10_000;
const connectBackoffMs = 1_000;
const checkIntervalMs = 10_000;
/** How long `close` waits for the brokers to confirm that the worker has left. */
const leaveTimeoutMs = 2_000;

/** Kafka's default `share.delivery.count.limit`. */
const defaultMaxAttempts = 5;

/** Runs a queue's jobs. It starts at once, retries after any failure, and keeps the process alive until it is closed. */
export class Worker<Data = unknown> {
  readonly name: string;
  readonly #onError: NonNullable<WorkerOptions<Data>['onError']>;
  readonly #problems: ProblemReporter;
  /** Aborted when the worker must stop fetching. */
  readonly #stopping = new AbortController();
  /** Aborted when a closing worker must also stop waiting for running jobs. */
  readonly #abandoning = new AbortController();
  readonly #lifetime: Promise<void>;
  #settings: GroupSettings | undefined;

  constructor(name: string, handler: JobHandler<Data>, options: WorkerOptions<Data>) {
    checkQueueName(name);
    checkFunction(handler, 'The handler');
    checkOptionNames(options, 'Worker', optionNames);
    const { concurrency = 1, onError = (error, job) => warn(name, error, job), signal } = options;
    if (!Number.isInteger(concurrency) || concurrency < 1 || concurrency > maxConcurrency) {
      throw new RangeError(`concurrency must be a whole number from 1 to ${maxConcurrency}, not ${shown(concurrency)}.`);
    }
    checkFunction(onError, 'onError');
    checkSignal(signal);
    const clientOptions = toClientOptions(options);
    const context: Omit<HandlerContext<Data>, 'canPostpone'> = {
      handler,
      timeoutMs: options.timeout === undefined ? undefined : toTimeoutMs(options.timeout),
      mayBeOrdered: () => this.#settings?.mayBeOrdered ?? true,
      onError: (error, job) => this.#report(error, job),
    };
    this.name = name;
    this.#onError = onError;
    this.#problems = new ProblemReporter(systemClientPlatform.clock, (error) => this.#report(error));
    if (signal?.aborted === true) this.#stopping.abort();
    this.#lifetime = this.#work(Cluster.create(clientOptions), context, concurrency);
    unlessAborted(this.#lifetime, signal).catch(() => this.#stopping.abort());
  }

  /** Stops fetching, waits for the running jobs to finish, and then disconnects. */
  async close(options: CloseOptions = {}): Promise<void> {
    checkOptionNames(options, 'close', ['signal']);
    checkSignal(options.signal);
    this.#stopping.abort();
    await unlessAborted(this.#lifetime, options.signal).catch(() => this.#abandoning.abort());
    await this.#lifetime;
  }

  async #work(cluster: Cluster, partialContext: Omit<HandlerContext<Data>, 'canPostpone'>, concurrency: number): Promise<void> {
    const settings = await this.#retry(() => this.#checkQueue(cluster));
    const isJackdaw = settings && (await this.#retry(() => isJackdawCluster(cluster)));
    if (isJackdaw !== null) {
      const context = { ...partialContext, canPostpone: isJackdaw };
      const dispatcher = new JobDispatcher({
        cluster,
        queue: this.name,
        concurrency,
        createSource: (options) => (isJackdaw ? new WatchingSource(options) : new SessionSource(options)),
        maxAttempts: () => this.#settings?.maxAttempts ?? defaultMaxAttempts,
        run: (held) => runHandler(held, context),
        problems: this.#problems,
      });
      // Check periodically that the queue still exists. The coordinator does not report a deleted topic, and only stops assigning
      // partitions.
      while (await this.#sleep(checkIntervalMs)) await this.#retry(() => this.#checkQueue(cluster));
      await ignoreAbort(dispatcher.drain(), this.#abandoning.signal);
      await ignoreAbort(dispatcher.close(), AbortSignal.timeout(leaveTimeoutMs));
    }
    await cluster.close();
  }

  /** Throws unless the queue exists, and reports settings that can lose jobs. */
  async #checkQueue(cluster: Cluster): Promise<GroupSettings> {
    if (this.#settings === undefined) await cluster.fetchMetadata([]);
    await findJobTopic(cluster, this.name);
    // If reading the group's config was denied before, do not ask again, because the broker logs every denied request.
    if (this.#settings?.isKnown === false) return this.#settings;
    const settings = await readGroupSettings(cluster, this.name);
    if (settings.risk !== null && settings.risk !== this.#settings?.risk) this.#problems.report(settings.risk);
    this.#settings = settings;
    return settings;
  }

  /** Returns false as soon as the worker is closed. */
  async #sleep(delayMs: number): Promise<boolean> {
    const { signal } = this.#stopping;
    await sleepUnlessAborted(systemClientPlatform.scheduler, delayMs, signal).catch(() => undefined);
    return !signal.aborted;
  }

  /** Repeats `attempt` until it succeeds. Returns null as soon as the worker is closed. */
  async #retry<T>(attempt: () => Promise<T>): Promise<T | null> {
    const { signal } = this.#stopping;
    const isStopping = (): boolean => signal.aborted;
    while (!isStopping()) {
      try {
        return await unlessAborted(attempt(), signal);
      } catch (error) {
        if (!isStopping()) this.#problems.report(error);
        await this.#sleep(connectBackoffMs);
      }
    }
    return null;
  }

  /** Calls `onError`. If that fails too, the worker must still settle the job. */
  #report(error: Error, job?: Job<Data>): void {
    const call = async (): Promise<unknown> => await this.#onError(error, job);
    call().catch((failure: unknown) => warn(this.name, new Error(`onError failed: ${errorMessageOf(failure)}`)));
  }
}

async function ignoreAbort(work: Promise<void>, signal: AbortSignal): Promise<void> {
  await unlessAborted(work, signal).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
}

function warn(queue: string, error: Error, job?: Job): void {
  const message = job === undefined ? error.message : `Attempt ${job.attempt} of job ${shown(job.id)} failed`;
  const detail = job === undefined ? {} : { detail: error.stack ?? error.message };
  process.emitWarning(`${queue}: ${message}`, { type: 'JackdawQueueWarning', ...detail });
}

interface GroupSettings {
  /** False if the user is not authorized to read the group's config. A worker can run without that permission. */
  readonly isKnown: boolean;
  readonly maxAttempts: number;
  readonly mayBeOrdered: boolean;
  /** Why the group can lose jobs, with the remedy. Null if it cannot. */
  readonly risk: string | null;
}

/** Reads the settings of the queue's share group, and finds those with which jobs would be lost. */
async function readGroupSettings(cluster: Cluster, queue: string): Promise<GroupSettings> {
  const [described] = await describeConfigs(cluster.probing(), [{ type: 'group', name: queueNames(queue).groupId }]);
  if (described === undefined || described.error !== undefined)
    return { isKnown: false, maxAttempts: defaultMaxAttempts, mayBeOrdered: true, risk: null };
  const valueOf = (key: string): string => described.entries.find(({ name }) => name === key)?.value ?? '';
  const risks = [
    ...(valueOf('share.auto.offset.reset') === 'latest' ? ['skips jobs that were added before its first worker started'] : []),
    ...(valueOf('errors.deadletterqueue.topic.name') === ''
      ? ['cannot list or retry failed jobs, because it has no dead-letter topic']
      : []),
    ...(valueOf('share.renew.acknowledge.enable') === 'false' ? ['cannot renew the locks of long jobs'] : []),
  ];
  return {
    isKnown: true,
    maxAttempts: Number(valueOf('share.delivery.count.limit')) || defaultMaxAttempts,
    mayBeOrdered: valueOf(orderKey) === 'key',
    risk: risks.length === 0 ? null : `The queue ${queue} ${risks.join(', and ')}. Run: jackdaw queue create ${queue}`,
  };
}
