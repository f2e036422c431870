/**
 * Runs the copier programs of the `exactly-once` row and verifies their output.
 *
 * Two copiers share the partitions. One that exits is restarted, as a service manager would do. The check continues across
 * cycles: the copies in each partition must be those of source records 0, 1, 2 and so on, without gaps, duplicates or
 * reordering. The source topic has no control batches, so its offsets are contiguous.
 */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Cluster, Consumer, listOffsets } from '@jackdaw/client';
import { RestartableProcess } from '@jackdaw/harness';
import type { FaultCluster } from '../cluster.ts';

const program = fileURLToPath(new URL('./copy-program.js', import.meta.url));
const instances = ['copier-1', 'copier-2'] as const;
const restartMs = 100;

export interface CopiedTopic {
  readonly source: string;
  readonly target: string;
  readonly partitions: number;
}

export class Copiers {
  readonly #processes: readonly RestartableProcess[];
  readonly #cluster: FaultCluster;
  readonly #topic: CopiedTopic;
  readonly #reader: Consumer;
  readonly #client: Cluster;
  /** The number of verified copies in each partition. */
  readonly #seen: number[];
  #isStopped = false;

  private constructor(cluster: FaultCluster, topic: CopiedTopic, client: Cluster) {
    this.#cluster = cluster;
    this.#topic = topic;
    this.#client = client;
    this.#reader = new Consumer(client, { isolationLevel: 'read_committed', autoOffsetReset: 'none', maxWaitMs: 200 });
    this.#seen = Array.from({ length: topic.partitions }, () => 0);
    this.rewind();
    this.#processes = instances.map((name, i) => {
      const outputFile = join(cluster.directory, `${name}.log`);
      return new RestartableProcess({ name, outputFile, onCrash: () => setTimeout(() => this.start(i), restartMs) });
    });
  }

  static async start(cluster: FaultCluster, topic: CopiedTopic): Promise<Copiers> {
    await cluster.createTopic(topic.target, { partitions: topic.partitions, configs: { 'min.insync.replicas': '2' } });
    const client = await Cluster.connect({
      bootstrapServers: cluster.bootstrap,
      clientId: 'copies',
      connectTimeoutMs: 2_000,
      requestTimeoutMs: 5_000,
    });
    const copiers = new Copiers(cluster, topic, client);
    for (const i of instances.keys()) copiers.start(i);
    return copiers;
  }

  get count(): number {
    return this.#processes.length;
  }

  start(i: number): void {
    const one = this.#processes[i];
    if (one === undefined || one.isRunning || this.#isStopped) return;
    const { source, target } = this.#topic;
    const args = [program, this.#cluster.bootstrap.join(','), source, target, instances[i] ?? ''];
    one.start({ file: process.execPath, args, env: process.env });
  }

  /** Kills a copier with SIGKILL. It is not restarted until `start` is called. */
  async kill(i: number): Promise<void> {
    await this.#processes[i]?.stop('SIGKILL');
  }

  /** Makes the next check read the copies from their beginning. */
  rewind(): void {
    this.#seen.fill(0);
    this.#reader.assign(this.#seen.map((_count, partition) => ({ topic: this.#topic.target, partition, start: 'earliest' })));
  }

  /** Waits until all records currently in the source have been copied. Throws at the first copy that is out of sequence. */
  async expectCopies(timeoutMs: number): Promise<number> {
    const { source, target, partitions } = this.#topic;
    const queries = Array.from({ length: partitions }, (_, partition) => ({ topic: source, partition, at: 'latest' as const }));
    const ends = await listOffsets(this.#client, queries);
    const missing = (): string[] =>
      ends.flatMap(({ partition, offset }) => {
        const seen = this.#seen[partition] ?? 0;
        return seen < offset ? [`${partition} is at ${seen} of ${offset}`] : [];
      });
    for (const deadlineMs = performance.now() + timeoutMs; missing().length > 0;) {
      if (performance.now() > deadlineMs)
        throw new Error(`${target} lacks copies after ${timeoutMs} ms: ${missing().join(', ')}`);
      for (const { partition, offset, value } of await this.#reader.poll(500)) {
        const copied = new TextDecoder().decode(value ?? undefined);
        const expected = `${partition}:${this.#seen[partition] ?? 0}`;
        if (copied !== expected) throw new Error(`${target}-${partition} has ${copied} at ${offset}, and not ${expected}`);
        this.#seen[partition] = (this.#seen[partition] ?? 0) + 1;
      }
    }
    return this.#seen.reduce((sum, count) => sum + count, 0);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const i of instances.keys()) await this.kill(i);
    await this.#reader.close();
    await this.#client.close();
  }
}
