/**
 * Sets up a run with a client that creates the planned topics, retrying until they all exist.
 */
import { errorMessageOf } from '@jackdaw/base';
import { createTopics, describeTopics, updateFeatures } from '@jackdaw/client';
import { SimClient } from '../node/sim-client.ts';
import type { SimCluster } from './sim-cluster.ts';
import { keepingRecords } from './topic-defaults.ts';

export interface TopicSetup {
  readonly isDone: boolean;
  /** Describes what the setup is waiting for. */
  readonly pending: string;
}

const retryMs = 50;

export function createPlannedTopics(cluster: SimCluster): TopicSetup {
  const { plan, world } = cluster;
  const setup = { isDone: false, pending: 'the first connection' };
  const client = new SimClient({
    name: 'setup',
    world,
    seed: plan.seed ^ 0x73657475,
    bootstrap: cluster.bootstrap,
    settings: { connectTimeoutMs: 500, requestTimeoutMs: 1_000, retryBackoffMs: 50, deadlineMs: 2_000 },
  });
  const work = async (): Promise<void> => {
    const connection = await client.connect();
    const topics = plan.topics.map(({ name, partitions, replicationFactor, minInsyncReplicas, configs }) => ({
      name,
      partitions,
      replicationFactor,
      configs: keepingRecords(plan.settings, { ...configs, 'min.insync.replicas': String(minInsyncReplicas) }),
    }));
    const outcomes = await createTopics(connection, topics);
    const names = plan.topics.map(({ name }) => name);
    const described = await describeTopics(connection, names);
    const missing = names.filter((name) => {
      const topic = described.find((one) => one.name === name)?.topic;
      return topic === undefined || topic.partitions.some(({ leaderId }) => leaderId < 0);
    });
    setup.pending = `topics ${missing.join(', ')}: ${outcomes.map(({ error }) => error?.message ?? 'ok').join('; ')}`;
    setup.isDone = missing.length === 0;
    const { transactionVersion: level } = plan.workload;
    // A new cluster starts at the latest transaction version, so downgrade it.
    if (setup.isDone && level !== undefined && level < 2) {
      setup.isDone = false;
      await updateFeatures(connection, [{ name: 'transaction.version', level, downgrade: 'safe' }]);
      setup.isDone = true;
    }
    await connection.close();
  };
  const attempt = (): void => {
    client.spawn(
      async () => {
        await work();
        if (setup.isDone) client.process.die('killed');
        else client.process.after(retryMs, 'retry', attempt);
      },
      (error) => {
        setup.pending = errorMessageOf(error);
        client.process.after(retryMs, 'retry', attempt);
      },
    );
  };
  attempt();
  return setup;
}
