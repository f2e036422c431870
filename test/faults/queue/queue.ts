/**
 * The workload of the `queue` row: a topic of jobs, and a share group of twenty workers in five processes.
 */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { alterConfigs, Cluster, listOffsets, Producer, type FoundOffset } from '@jackdaw/client';
import { RestartableProcess, retryUntil } from '@jackdaw/harness';
import type { FaultCluster } from '../cluster.ts';
import { createDeadLetterTopic, deadLetterConfig, deadLetters, isRejected } from './dead-letters.ts';
import { Journal } from './journal.ts';

const program = fileURLToPath(new URL('./worker-program.js', import.meta.url));
const topic = 'jobs';
const groupId = 'workers';
const partitions = 6;
const processes = 5;
const workersOfEach = 4;
const restartMs = 200;
const maxReportedMissing = 5;

/**
 * A job with this many journaled deliveries may have reached the limit of ten, because killed workers do not journal
 * everything.
 */
const manyDeliveries = 5;

export interface Done {
  readonly done: number;
  /** `letters` counts the jobs with a dead-letter record, and `twice` those with more than one. */
  readonly letters: number;
  readonly twice: number;
}

export class Queue {
  readonly #cluster: FaultCluster;
  readonly #client: Cluster;
  readonly #producer: Producer;
  readonly #processes: readonly RestartableProcess[];
  readonly #journals: readonly string[];
  readonly #journal: Journal;
  #isStopped = false;

  private constructor(cluster: FaultCluster, client: Cluster) {
    this.#cluster = cluster;
    this.#client = client;
    this.#producer = new Producer(client, { idempotent: true });
    const names = Array.from({ length: processes }, (_, i) => `workers-${i + 1}`);
    this.#journals = names.map((name) => join(cluster.directory, `${name}.journal`));
    this.#journal = new Journal(this.#journals);
    this.#processes = names.map((name, i) => {
      const outputFile = join(cluster.directory, `${name}.log`);
      return new RestartableProcess({ name, outputFile, onCrash: () => setTimeout(() => this.start(i), restartMs) });
    });
  }

  static async start(cluster: FaultCluster): Promise<Queue> {
    await cluster.createTopic(topic, { partitions, configs: { 'min.insync.replicas': '2' } });
    const client = await Cluster.connect({
      bootstrapServers: cluster.bootstrap,
      clientId: 'queue',
      connectTimeoutMs: 2_000,
      requestTimeoutMs: 5_000,
      deadlineMs: 60_000,
    });
    await createDeadLetterTopic(cluster);
    const fromTheStart = { key: 'share.auto.offset.reset', operation: 'set', value: 'earliest' } as const;
    const noBackoff = { key: 'share.release.backoff.mode', operation: 'set', value: 'off' } as const;
    await alterConfigs(client, { type: 'group', name: groupId }, [fromTheStart, noBackoff, deadLetterConfig]);
    const queue = new Queue(cluster, client);
    for (let i = 0; i < processes; i++) queue.start(i);
    return queue;
  }

  get processCount(): number {
    return processes;
  }

  start(i: number): void {
    const one = this.#processes[i];
    if (one === undefined || one.isRunning || this.#isStopped) return;
    const args = [this.#cluster.bootstrap.join(','), topic, groupId, this.#journals[i] ?? '', String(workersOfEach)];
    one.start({ file: process.execPath, args: [program, ...args], env: process.env });
  }

  /** Kills a worker process with SIGKILL. It is not restarted until `start` is called. */
  async kill(i: number): Promise<void> {
    await this.#processes[i]?.stop('SIGKILL');
  }

  /** Produces `count` jobs and waits for their acknowledgements. */
  async add(count: number): Promise<void> {
    const value = 'a job that takes somebody a moment';
    await Promise.all(Array.from({ length: count }, (_, i) => this.#producer.send({ topic, partition: i % partitions, value })));
  }

  /** Waits until every job now in the queue has been processed. Throws if an acknowledged job was redelivered. */
  async expectDone(timeoutMs: number): Promise<Done> {
    const queries = Array.from({ length: partitions }, (_, partition) => ({ topic, partition, at: 'latest' as const }));
    const ends = await listOffsets(this.#client, queries);
    const missing = (): string[] =>
      ends.flatMap(({ partition, offset: end }) =>
        Array.from({ length: end }, (_, offset) => offset)
          .filter((offset) => !this.#journal.isWorkedOn(partition, offset))
          .map((offset) => `${partition}:${offset}`),
      );
    const isDone = (): Promise<true | undefined> => {
      this.#journal.read();
      return Promise.resolve(missing().length === 0 ? true : undefined);
    };
    await retryUntil('all jobs are done', isDone, { timeoutMs }).catch(() => {
      const left = missing();
      throw new Error(
        `after ${timeoutMs} ms nobody has worked on ${left.length} jobs: ${left.slice(0, maxReportedMissing).join(', ')}`,
      );
    });
    const { repeated } = this.#journal;
    if (repeated.size > 0) {
      const some = [...repeated].slice(0, maxReportedMissing).join(', ');
      throw new Error(`${repeated.size} jobs came again after they were done: ${some}`);
    }
    return { done: ends.reduce((sum, { offset }) => sum + offset, 0), ...(await this.#expectDeadLetters(ends, timeoutMs)) };
  }

  /**
   * Checks that each rejected job has a dead-letter record, possibly duplicated by a leader failure, and that other jobs have
   * none.
   */
  async #expectDeadLetters(ends: readonly FoundOffset[], timeoutMs: number): Promise<Omit<Done, 'done'>> {
    const due = ends.flatMap(({ partition, offset: end }) =>
      Array.from({ length: end }, (_, offset) => offset)
        .filter(isRejected)
        .map((offset) => `${partition}:${offset}`),
    );
    let letters: ReadonlyMap<string, number> = new Map();
    const missing = (): string[] => due.filter((job) => !letters.has(job));
    const areThere = async (): Promise<true | undefined> => {
      letters = await deadLetters(this.#client);
      return missing().length === 0 ? true : undefined;
    };
    await retryUntil('each rejected job has its dead letter', areThere, { timeoutMs }).catch((cause: unknown) => {
      const left = missing();
      const sample = left.slice(0, maxReportedMissing).join(', ');
      const text = `after ${timeoutMs} ms ${left.length} dead letters are missing: ${sample}`;
      throw new Error(text, { cause });
    });
    const unexpected = [...letters.keys()].filter(
      (job) => !due.includes(job) && this.#journal.deliveriesOf(job) < manyDeliveries,
    );
    if (unexpected.length > 0) {
      throw new Error(
        `${unexpected.length} jobs have dead letters for no reason: ${unexpected.slice(0, maxReportedMissing).join(', ')}`,
      );
    }
    return { letters: letters.size, twice: [...letters.values()].filter((count) => count > 1).length };
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (let i = 0; i < processes; i++) await this.kill(i);
    await this.#producer.close();
    await this.#client.close();
  }
}
