/** Keeps the soak test's workloads running, and meanwhile repeats a backlog, a large compaction and a rolling restart. */
import assert from 'node:assert/strict';
import { Cluster, deleteTopics } from '@jackdaw/client';
import { waitForPoint } from '../backup.ts';
import type { Brokers } from '../brokers.ts';
import { FaultInjector } from '../fault-injector.ts';
import type { Plan } from '../plan.ts';
import { BulkWorkload } from '../workloads/bulk.ts';
import { CompactedWorkload } from '../workloads/compacted.ts';
import { JobWorkload } from '../workloads/jobs.ts';
import { TierReader } from '../workloads/tier-reader.ts';
import { TransactionWorkload } from '../workloads/transactions.ts';
import { stallTimeoutMs, waitForCheckers } from '../workloads/workload.ts';
import { Backlog } from './backlog.ts';
import { checkUpdates, waitForCompaction, writeUpdates } from './updates.ts';

/** Runs whole cycles until the plan's time is over, and returns what they have exercised. Rejects at the first violation. */
export async function runCycles(brokers: Brokers, plan: Plan, onStep: (step: string) => void): Promise<Record<string, number>> {
  const { cluster } = brokers;
  const connect = (): Promise<Cluster> => Cluster.connect({ bootstrapServers: cluster.bootstrap, deadlineMs: stallTimeoutMs });
  const client = await connect();
  const bulk = new BulkWorkload(client, plan);
  const workloads = [
    bulk,
    new CompactedWorkload(client, plan),
    new TransactionWorkload(client, plan),
    new JobWorkload(cluster.bootstrap),
  ];
  const tier = new TierReader(client, bulk, plan.seed);
  const injector = new FaultInjector(brokers, client, plan.seed);
  for (const workload of workloads) await workload.create(cluster);
  onStep('the brokers have started');
  const [writing, reading] = [new AbortController(), new AbortController()];
  const written = Promise.all(workloads.map((workload) => workload.write(writing.signal)));

  const runCycle = async (cycle: number): Promise<void> => {
    const [backlog, updatesTopic] = [new Backlog(`backlog-${cycle}`, connect, plan.seed), `updates-${cycle}`];
    await backlog.write(cluster);
    onStep('a backlog is written');
    const burst = new Backlog(`burst-${cycle}`, connect, plan.seed);
    await Promise.all([burst.write(cluster), backlog.read()]);
    onStep('a second backlog is written while the first is read');
    await writeUpdates(client, cluster, updatesTopic);
    onStep('millions of updates are written');
    await Promise.all([burst.read(), waitForCompaction(cluster, updatesTopic)]);
    onStep('the second backlog is read, and the updates are compacted');
    for (const nodeId of cluster.nodeIds) {
      await injector.waitUntilSettled();
      // In each cycle, another broker has to recover its logs.
      const signal = nodeId === 1 + (cycle % cluster.nodeIds.length) ? 'SIGKILL' : 'SIGTERM';
      await injector.restart(nodeId, signal);
      onStep(`broker ${nodeId} has restarted after ${signal}`);
    }
    await injector.waitUntilSettled();
    await Promise.all([backlog.read(), checkUpdates(client, updatesTopic), waitForCheckers(workloads, writing.signal)]);
    for (const _partition of bulk.progress) await tier.reread();
    await waitForPoint(client, Date.now());
    for (const { error } of await deleteTopics(client, [backlog.topic, burst.topic, updatesTopic])) assert.ifError(error);
    onStep(`cycle ${cycle} is checked and backed up`);
  };
  const supervise = async (): Promise<void> => {
    const endMs = performance.now() + plan.maxDurationMs;
    for (let cycle = 1; cycle === 1 || performance.now() < endMs; cycle++) await runCycle(cycle);
    writing.abort();
    await written;
    await waitForCheckers(workloads, writing.signal);
    reading.abort();
  };
  await Promise.all([supervise(), written, ...workloads.map((workload) => workload.read(reading.signal))]);

  const [crash] = cluster.crashes;
  if (crash !== undefined) assert.fail(`${crash.name} ended by itself: ${crash.reason}`);
  const counts = Object.fromEntries([...workloads, tier].flatMap((part) => Object.entries(part.counts())));
  for (const name of ['committed transactions', 'jobs', 'records reread from the tier']) {
    assert.ok((counts[name] ?? 0) > 0, `the run had no ${name}`);
  }
  return counts;
}
