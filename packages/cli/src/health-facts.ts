/** Adds the state of the partitions to a survey, and applies the health rules. `cluster health` and `doctor` show the result. */
import { errorMessageOf } from '@jackdaw/base';
import {
  assessHealth,
  countPartition,
  listTopics,
  noPartitionProblems,
  partitionKey,
  storageFanOut,
  unknownFacts,
  type BrokerStorage,
  type Cluster,
  type HealthFacts,
  type HealthFinding,
  type NodeReport,
  type PartitionProblems,
} from '@jackdaw/client';
import type { MinIsrSetting } from '@jackdaw/protocol';
import { surveyCluster, type ClusterSurvey } from './cluster-survey.ts';
import { minIsrByTopic } from './min-isr.ts';
import { readMovingTopics } from './moves/moving-topics.ts';

export interface AssessedCluster {
  readonly survey: ClusterSurvey;
  readonly facts: HealthFacts;
  readonly findings: readonly HealthFinding[];
  readonly unknown: readonly string[];
  readonly partitions: readonly AssessedPartition[];
  /** True if the user may not read the configs of some listed topics. */
  readonly hasHiddenConfigs: boolean;
  /** The log directories of the brokers that responded. */
  readonly storage: ReadonlyMap<number, BrokerStorage>;
}

export interface AssessedPartition {
  readonly name: string;
  readonly topic: string;
  readonly replicas: readonly number[];
  /** The replicas that remain when the partition's reassignment is complete. */
  readonly targetReplicas: readonly number[];
  /** 1 if the user may not read the topic's configs. */
  readonly minInsyncReplicas: MinIsrSetting;
  /** Each count is 0 or 1. */
  readonly problems: PartitionProblems;
}

export interface AssessOptions {
  /** Judges the nodes alone if the partitions cannot be read, instead of throwing. */
  readonly toleratesUnreadPartitions?: boolean;
}

type Partitions = Pick<AssessedCluster, 'partitions' | 'hasHiddenConfigs'> & { readonly totals: PartitionProblems };

export async function assessCluster(anyBroker: Cluster, options: AssessOptions = {}): Promise<AssessedCluster> {
  const survey = await surveyCluster(anyBroker, { wantsReports: true });
  const { cluster } = survey;
  const unread: string[] = [];
  const { totals, ...read } = await readPartitions(survey).catch((error: unknown): Partitions => {
    if (options.toleratesUnreadPartitions !== true) throw error;
    unread.push(`whether the partitions are in sync: ${errorMessageOf(error)}`);
    return { partitions: [], totals: noPartitionProblems, hasHiddenConfigs: false };
  });
  const running = survey.brokers.filter(({ isFenced }) => !isFenced).map(({ nodeId }) => nodeId);
  const storage = await storageFanOut(cluster)
    .ask(running, () => undefined)
    .catch(() => new Map<number, BrokerStorage>());
  const facts: HealthFacts = {
    ...survey,
    hasController: survey.hasController && survey.controllerId >= 0,
    partitions: totals,
    olderDirectories: new Map([...storage].map(([id, one]) => [id, directoriesIn(one)])),
  };
  return { ...read, survey, facts, findings: assessHealth(facts), unknown: [...unknownFacts(facts), ...unread], storage };
}

async function readPartitions({ cluster, hasController }: ClusterSurvey): Promise<Partitions> {
  const { topics, ongoing } = hasController
    ? await readMovingTopics(cluster)
    : { topics: await listTopics(cluster), ongoing: [] };
  const minima = await minIsrByTopic(
    cluster,
    topics.map(({ name }) => name),
  );
  const moves = new Map(ongoing.map((move) => [partitionKey(move.topic, move.partition), move]));
  const totals = { ...noPartitionProblems };
  const partitions = topics.flatMap((topic) =>
    topic.partitions.map(({ partition, leaderId: leader, replicas, isr }): AssessedPartition => {
      const { adding: addingReplicas = [], removing = [] } = moves.get(partitionKey(topic.name, partition)) ?? {};
      const problems = { ...noPartitionProblems };
      const minInsyncReplicas = minima.get(topic.name) ?? 1;
      for (const counts of [problems, totals]) {
        countPartition(counts, { leader, replicas, isr, addingReplicas }, minInsyncReplicas);
      }
      const targetReplicas = replicas.filter((id) => !removing.includes(id));
      return { name: `${topic.name}-${partition}`, topic: topic.name, replicas, targetReplicas, minInsyncReplicas, problems };
    }),
  );
  return { partitions, totals, hasHiddenConfigs: minima.size < topics.length };
}

function directoriesIn({ directories }: BrokerStorage): NodeReport['directories'] {
  return directories.map(({ path, error, totalBytes, usableBytes: freeBytes }) => ({
    path,
    isFailed: error !== undefined,
    isFull: false,
    totalBytes,
    freeBytes,
  }));
}
