/**
 * What the workloads have in common whose records come later: topics of their own, producers that never give up, and the end.
 *
 * Wrong clocks outlast the healing, and a record that a fast one has stamped waits for an hour under a slow one. So the end
 * has two steps. What is due by the clock of its leader must come. Then all clocks are put forward to the fastest, and the rest
 * must come.
 */
import { createTopics, Producer, type Cluster } from '@jackdaw/client';
import type { TopicPlan } from '../cluster/plan.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { SimClient } from '../node/sim-client.ts';
import { patient, type WorkloadContext } from './context.ts';

type OwnTopic = Pick<TopicPlan, 'name' | 'partitions' | 'configs'>;

export const lookPauseMs = 100;

/** Resolves when every broker that runs knows the topics. */
export async function createOwnTopics(context: WorkloadContext, client: SimClient, wanted: readonly OwnTopic[]): Promise<void> {
  const connection = await context.connect(client);
  const topics = wanted.map((topic) => {
    return { ...topic, replicationFactor: 3, configs: { 'min.insync.replicas': '2', 'retention.ms': '-1', ...topic.configs } };
  });
  const isKnown = ({ name }: OwnTopic): boolean => {
    const { running, nodes } = context.cluster;
    return running.length === nodes.length && running.every(({ services }) => services?.image().topicByName(name) !== null);
  };
  while (!topics.every(isKnown)) {
    try {
      await createTopics(connection, topics);
    } catch (error) {
      context.noteError(client.name, error, 'create topics');
    }
    await client.sleep(lookPauseMs / 10);
  }
  await connection.close();
}

/** The fate of each of its records is known in the end. */
export function patientProducer(connection: Cluster): Producer {
  return new Producer(connection, { idempotent: true, requestTimeoutMs: patient.requestTimeoutMs, deliveryTimeoutMs: 600_000 });
}

/** Remembers how far ahead any clock has been. */
export class FastestClock {
  readonly name = 'FastestClock';
  /** The clients' clocks are right. */
  #offsetMs = 0;

  afterEvent({ nodes }: SimCluster): void {
    for (const { clockFault } of nodes) this.#offsetMs = Math.max(this.#offsetMs, clockFault.wallOffsetMs);
  }

  setAll(cluster: SimCluster): void {
    cluster.note('clocks', `all are put forward to ${this.#offsetMs} ms ahead`);
    for (const { clockFault } of cluster.nodes) clockFault.wallOffsetMs = this.#offsetMs;
  }
}
