/**
 * The state shared by a run's clients: the topics, the phase of the run and the unfinished tasks.
 *
 * Each client is a separate process. A task is client work that the run waits for at the end. It finishes when it returns or
 * when its process dies.
 */
import { nodeCodecs } from '@jackdaw/broker';
import { Prng } from '@jackdaw/base';
import { ConnectionError, KafkaError, partitionKey, TimeoutError, type Cluster, type FoundOffset } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import type { RunPlan, TopicPlan } from '../cluster/plan.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { Key } from '../history/history.ts';
import { SimClient, type SimClientOptions } from '../node/sim-client.ts';
import type { Recorder } from './recorder.ts';

export interface WatchedPartition {
  readonly key: Key;
  readonly topic: string;
  readonly partition: number;
}

export interface LogBounds {
  readonly starts: readonly FoundOffset[];
  readonly ends: readonly FoundOffset[];
}

/** The settings of clients that retry automatically. Times are in virtual ms. */
export const withRetries = {
  connectTimeoutMs: 1_000,
  requestTimeoutMs: 2_000,
  retryBackoffMs: 50,
  deadlineMs: 8_000,
  metadataMaxAgeMs: 10_000,
} as const;
/** Settings that disable retries, so that every attempt appears in the history. */
export const singleAttempt = { ...withRetries, deadlineMs: 1 } as const;

const reconnectMs = 200;

export class WorkloadContext {
  readonly cluster: SimCluster;
  readonly recorder: Recorder;
  readonly plan: RunPlan;
  readonly prng: Prng;
  /** The topics that are listed in the run's plan. All ordinary producers and consumers use these topics. */
  readonly topics: readonly TopicPlan[];
  readonly partitions: readonly WatchedPartition[];
  /** True once clients must stop starting new work. */
  isDraining = false;
  /** The end offset that readers must reach in each partition. Null until all sends have completed. */
  ends: ReadonlyMap<Key, number> | null = null;
  /** Each partition's log start offset when the end offsets were fetched. */
  starts: ReadonlyMap<Key, number> = new Map();
  readonly #clients: SimClient[] = [];
  /** The description of each unfinished task. */
  readonly #open = new Map<number, string>();
  #nextTask = 0;
  #recordsLeft: number;

  constructor(cluster: SimCluster, recorder: Recorder) {
    this.cluster = cluster;
    this.recorder = recorder;
    this.plan = cluster.plan;
    this.prng = new Prng(cluster.plan.seed ^ 0x776f726b);
    this.topics = cluster.plan.topics;
    this.partitions = this.topics.flatMap(({ name: topic, partitions }) =>
      Array.from({ length: partitions }, (_, partition) => ({ key: partitionKey(topic, partition), topic, partition })),
    );
    this.#recordsLeft = cluster.plan.workload.maxRecords;
  }

  newClient(name: string, settings: SimClientOptions['settings'] = withRetries, lateRequests = 0): SimClient {
    const { world, bootstrap } = this.cluster;
    const seed = this.prng.uint32();
    const client = new SimClient({ name, world, seed, bootstrap, lateRequests, settings: { ...settings, codecs: nodeCodecs } });
    this.#clients.push(client);
    return client;
  }

  /** Starts a task in the client's process. */
  run(client: SimClient, what: string, work: () => Promise<void>): void {
    const task = this.#nextTask++;
    this.#open.set(task, `${client.name}: ${what}`);
    client.process.onDeath(() => this.#open.delete(task));
    client.spawn(
      async () => {
        await work();
        this.#open.delete(task);
      },
      (error) => {
        this.#open.delete(task);
        this.recordError(client.name, error, what);
      },
    );
  }

  setEnds({ starts, ends }: LogBounds): void {
    const toMap = (found: readonly FoundOffset[]): Map<Key, number> =>
      new Map(found.map(({ topic, partition, offset }) => [partitionKey(topic, partition), offset]));
    this.starts = toMap(starts);
    this.ends = toMap(ends);
  }

  get hasOpenTasks(): boolean {
    return this.#open.size > 0;
  }

  /** Whether any client whose name starts with `prefix` has an unfinished task. */
  hasOpen(prefix: string): boolean {
    for (const what of this.#open.values()) if (what.startsWith(prefix)) return true;
    return false;
  }

  get openTasks(): readonly string[] {
    return [...this.#open.values()];
  }

  /**
   * Counts one record against the limit on the number of records that the run may send. Returns false if the limit has been
   * reached.
   */
  takeRecord(): boolean {
    return this.#recordsLeft-- > 0;
  }

  /** Connects to the cluster, retrying until it succeeds. */
  async connect(client: SimClient): Promise<Cluster> {
    for (;;) {
      try {
        return await client.connect();
      } catch (error) {
        this.recordError(client.name, error, 'connect');
        await client.sleep(reconnectMs);
      }
    }
  }

  /** Records an error in the history, unless the injected faults could have caused the error. */
  recordError(process: string, error: unknown, what: string): void {
    if (isExplained(error)) return;
    const text = error instanceof Error ? `${error.name}: ${error.stack ?? error.message}` : String(error);
    this.recorder.add({ op: 'unexpected', process, error: `${what}: ${text}` });
  }

  kill(): void {
    for (const { process } of this.#clients) process.die('killed');
  }
}

/** The error codes that indicate a bug in the broker or the client. */
const unexpectedErrors: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_SERVER_ERROR,
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.INVALID_REQUEST,
  ErrorCode.UNSUPPORTED_VERSION,
  ErrorCode.INVALID_RECORD,
  ErrorCode.INVALID_TIMESTAMP,
  ErrorCode.INVALID_REQUIRED_ACKS,
  ErrorCode.INVALID_GROUP_ID,
  ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
  ErrorCode.INVALID_SESSION_TIMEOUT,
]);

/** Whether an error is expected while brokers crash and the network is partitioned. */
function isExplained(error: unknown): boolean {
  if (error instanceof KafkaError) return !unexpectedErrors.has(error.code);
  return error instanceof ConnectionError || error instanceof TimeoutError;
}

/** Returns an exponentially distributed delay with the given mean, in virtual ms. */
export function pauseOf(prng: Prng, meanMs: number): number {
  return Math.min(10, -Math.log(1 - prng.float())) * meanMs;
}

export function pick<T>(prng: Prng, items: readonly T[]): T {
  return items[prng.below(items.length)] as T;
}
