/**
 * Helpers for the delayed-delivery workloads: topic creation, producers that never give up, and clock handling at the end of a
 * run.
 *
 * Clock skew persists after healing, so a record stamped by a fast clock could wait for an hour under a slow one. A run
 * therefore ends in two steps. First, everything that is due by its leader's clock must be delivered. Then all clocks are
 * advanced to the fastest one, and the rest must be delivered.
 */
import { createTopics, Producer, type Cluster } from '@jackdaw/client';
import { keepingRecords } from '../cluster/topic-defaults.ts';
import type { TopicPlan } from '../cluster/plan.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { SimClient } from '../node/sim-client.ts';
import { withRetries, type WorkloadContext } from './context.ts';

type OwnTopic = Pick<TopicPlan, 'name' | 'partitions' | 'configs'>;

export const pollIntervalMs = 100;

/** Creates the topics, and resolves once all nodes are running and have the topics in their metadata. */
export async function createOwnTopics(
  context: WorkloadContext,
  client: SimClient,
  requested: readonly OwnTopic[],
): Promise<void> {
  const connection = await context.connect(client);
  const topics = requested.map((topic) => {
    const configs = { 'min.insync.replicas': '2', 'retention.ms': '-1', ...topic.configs };
    return { ...topic, replicationFactor: 3, configs: keepingRecords(context.plan.settings, configs) };
  });
  const isKnown = ({ name }: OwnTopic): boolean => {
    const { running, nodes } = context.cluster;
    return running.length === nodes.length && running.every(({ services }) => services?.image().topicByName(name) !== null);
  };
  while (!topics.every(isKnown)) {
    try {
      await createTopics(connection, topics);
    } catch (error) {
      context.recordError(client.name, error, 'create topics');
    }
    await client.sleep(pollIntervalMs / 10);
  }
  await connection.close();
}

/** Returns an idempotent producer that retries for the whole run, so that every record's outcome is eventually known. */
export function persistentProducer(connection: Cluster): Producer {
  return new Producer(connection, {
    idempotent: true,
    requestTimeoutMs: withRetries.requestTimeoutMs,
    deliveryTimeoutMs: 600_000,
  });
}

/** Tracks the maximum amount by which any node's wall clock has been ahead of the true time. */
export class FastestClock {
  readonly name = 'FastestClock';
  /** The initial value is 0, because the clients' clocks are not skewed. */
  #offsetMs = 0;

  afterEvent({ nodes }: SimCluster): void {
    for (const { clockFault } of nodes) this.#offsetMs = Math.max(this.#offsetMs, clockFault.wallOffsetMs);
  }

  setAll(cluster: SimCluster): void {
    cluster.note('clocks', `all are put forward to ${this.#offsetMs} ms ahead`);
    for (const { clockFault } of cluster.nodes) clockFault.wallOffsetMs = this.#offsetMs;
  }
}
