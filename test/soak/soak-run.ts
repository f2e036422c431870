/** One soak run: drives the workloads, the faults and the sampling until a limit is reached, and then makes the final checks. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster } from '@jackdaw/client';
import { percentile } from '../faults/recorder.ts';
import { countExpiredPoints, verifyPoint, waitForPoint } from './backup.ts';
import { readResources, type Brokers } from './brokers.ts';
import { FaultInjector } from './fault-injector.ts';
import type { Measurements } from './measurements.ts';
import type { Plan } from './plan.ts';
import { measureDiskUse, type RunDirectory } from './run-directory.ts';
import { BulkWorkload, valueBytes } from './workloads/bulk.ts';
import { CompactedWorkload } from './workloads/compacted.ts';
import { JobWorkload } from './workloads/jobs.ts';
import { TierReader } from './workloads/tier-reader.ts';
import { TransactionWorkload } from './workloads/transactions.ts';
import { stallTimeoutMs, stepMs, waitForCheckers, type Workload } from './workloads/workload.ts';

export interface Stage {
  readonly plan: Plan;
  readonly directory: RunDirectory;
  readonly brokers: Brokers;
  readonly measurements: Measurements;
}

export class SoakRun {
  readonly #stage: Stage;
  readonly #client: Cluster;
  readonly #bulk: BulkWorkload;
  readonly #workloads: readonly Workload[];
  readonly #tier: TierReader;
  readonly #injector: FaultInjector;
  /** Aborted when a limit is reached. */
  readonly #writing = new AbortController();
  #startedMs = 0;
  /** Undefined until the end of the run. */
  #expiredPoints: number | undefined;

  private constructor(stage: Stage, client: Cluster) {
    const { plan, brokers } = stage;
    this.#stage = stage;
    this.#client = client;
    this.#bulk = new BulkWorkload(client, plan);
    this.#workloads = [
      this.#bulk,
      new CompactedWorkload(client, plan),
      new TransactionWorkload(client, plan),
      new JobWorkload(brokers.cluster.bootstrap),
    ];
    this.#tier = new TierReader(client, this.#bulk, plan.seed);
    this.#injector = new FaultInjector(brokers, client, plan.seed);
  }

  static async connect(stage: Stage): Promise<SoakRun> {
    const timeouts = { connectTimeoutMs: 2_000, requestTimeoutMs: 10_000, deadlineMs: stallTimeoutMs };
    const client = await Cluster.connect({ bootstrapServers: stage.brokers.cluster.bootstrap, clientId: 'soak', ...timeouts });
    return new SoakRun(stage, client);
  }

  /** Rejects at the first violation, and leaves the clients running. */
  async run(): Promise<void> {
    const { cluster } = this.#stage.brokers;
    for (const workload of this.#workloads) await workload.create(cluster);
    this.#startedMs = performance.now();
    const reading = new AbortController();
    const written = Promise.all(this.#workloads.map((workload) => workload.write(this.#writing.signal)));
    const supervise = async (): Promise<void> => {
      await this.#injectFaultsAndReread();
      await written;
      await waitForCheckers(this.#workloads, this.#writing.signal);
      reading.abort();
    };
    const readers = this.#workloads.map((workload) => workload.read(reading.signal));
    await Promise.all([supervise(), written, this.#stopAtLimit(), this.#sampleUntil(written), ...readers]);
    await this.#verifyBackup();
  }

  counts(): Record<string, number> {
    const counts = [...this.#workloads, this.#tier, this.#injector].flatMap((part) => Object.entries(part.counts()));
    if (this.#expiredPoints !== undefined) counts.push(['expired restore points', this.#expiredPoints]);
    return Object.fromEntries(counts);
  }

  get #elapsedMs(): number {
    return performance.now() - this.#startedMs;
  }

  async #stopAtLimit(): Promise<void> {
    const { maxDurationMs, maxBytes } = this.#stage.plan;
    while (this.#elapsedMs < maxDurationMs && this.#bulk.acknowledgedBytes < maxBytes) await sleep(stepMs);
    this.#writing.abort();
  }

  /** A reread never overlaps a fault, which could hold it up until retention rightly deletes its records. */
  async #injectFaultsAndReread(): Promise<void> {
    const { faultIntervalMs, retentionMs } = this.#stage.plan;
    let [faultDueMs, rereadDueMs] = [faultIntervalMs, 0];
    while (!this.#writing.signal.aborted) {
      if (this.#elapsedMs >= faultDueMs) {
        faultDueMs = this.#elapsedMs + faultIntervalMs;
        await this.#injectFault();
      }
      if (this.#elapsedMs >= rereadDueMs) {
        rereadDueMs = this.#elapsedMs + retentionMs / 10;
        await this.#tier.reread();
      }
      await Promise.all([waitForCheckers(this.#workloads, this.#writing.signal), sleep(stepMs)]);
    }
  }

  async #injectFault(): Promise<void> {
    const { plan, measurements } = this.#stage;
    const atMs = this.#elapsedMs;
    const fault = await this.#injector.inject(atMs < plan.expectedDurationMs / 2);
    const endedMs = Date.now();
    const name = `${fault.kind} of broker ${fault.nodeIds.join(', ')}`;
    console.log(`${new Date().toISOString()} ${name}, ${(this.#bulk.acknowledgedBytes / 1e9).toFixed(2)} GB written`);
    await this.#injector.waitUntilSettled();
    await waitForCheckers(this.#workloads, this.#writing.signal);
    measurements.addFault({ ...fault, atMs, recoveryMs: this.#elapsedMs - atMs });
    await waitForPoint(this.#client, endedMs);
  }

  /** The last sample follows the last acknowledgement, so that it has the total. */
  async #sampleUntil(written: Promise<unknown>): Promise<void> {
    const intervalMs = Math.max(2_000, this.#stage.plan.retentionMs / 40);
    for (await sleep(intervalMs); !this.#writing.signal.aborted; await sleep(intervalMs)) await this.#sample();
    await written;
    await this.#sample();
  }

  async #sample(): Promise<void> {
    const { plan, directory, brokers, measurements } = this.#stage;
    this.#expectNoCrash();
    const [atMs, writtenBytes, latenciesMs] = [this.#elapsedMs, this.#bulk.acknowledgedBytes, this.#bulk.takeLatenciesMs()];
    const resources = await Promise.all(brokers.cluster.nodeIds.map((nodeId) => readResources(brokers, nodeId)));
    const disk = measureDiskUse(directory);
    const [p50Ms, p99Ms] = [percentile(latenciesMs, 0.5), percentile(latenciesMs, 0.99)];
    measurements.addSample({ atMs, writtenBytes, brokers: resources, p50Ms, p99Ms, disk });
    assert.ok(disk.totalBytes <= plan.diskLimitBytes, `disk use is above ${plan.diskLimitBytes} bytes: ${JSON.stringify(disk)}`);
  }

  async #verifyBackup(): Promise<void> {
    const { directory, brokers } = this.#stage;
    // A point's time is the end of its cut, so the first one after the last write may have begun before that write.
    const point = await waitForPoint(this.#client, (await waitForPoint(this.#client, Date.now())).timeMs);
    await this.#client.close();
    this.#expectNoCrash();
    await brokers.cluster.stopAll('SIGKILL');
    const { progress, partitionRetentionBytes } = this.#bulk;
    const retained = progress.map(({ acknowledged }) => Math.min(acknowledged * valueBytes, partitionRetentionBytes));
    const retainedBytes = retained.reduce((sum, bytes) => sum + bytes, 0);
    await verifyPoint(directory, point, retainedBytes);
    this.#expiredPoints = await countExpiredPoints(directory);
  }

  #expectNoCrash(): void {
    const [crash] = this.#stage.brokers.cluster.crashes;
    if (crash !== undefined) assert.fail(`${crash.name} ended by itself: ${crash.reason}`);
  }
}
