/**
 * The operations that the stall benchmark runs against a cluster with many topics: console pages, cluster-wide Kafka requests,
 * bulk changes, and the brokers' background tasks.
 */
import {
  alterConfigs,
  apis,
  createTopics,
  deleteTopics,
  describeConfigs,
  describeLogDirs,
  describeTopics,
  electLeaders,
  listGroups,
  listOffsets,
  listQuotas,
  listReassignments,
  listTransactions,
  listUsers,
  Producer,
  type NewTopic,
  type Cluster,
} from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import type { BenchCluster } from '../cluster/bench-cluster.ts';
import { joinAtOnce } from '../tools/group-members.ts';

export interface Stage {
  readonly cluster: BenchCluster;
  readonly client: Cluster;
  /** The names of all single-partition topics. */
  readonly topics: readonly string[];
  readonly groups: readonly string[];
  /** The number of topics that one bulk request creates or deletes. */
  readonly many: number;
}

export interface Operation {
  readonly name: string;
  readonly run: (stage: Stage) => Promise<unknown>;
  /** Excludes the last broker from measurement, because the operation stops or starts it. */
  readonly withoutLast?: true;
}

export const compactedTopic = 'compacted';
export const sharedTopic = 'shared';
/** The size of the consumer group, and the partition count of the topic that it consumes. */
export const members = 200;

const pages = [
  '/session',
  '/overview',
  '/brokers',
  '/timeline',
  '/history',
  '/history?topic=orders-7',
  '/partitions?limit=10000',
  '/topics',
  '/topics?limit=500&sort=bytes&descending=1',
  '/topics?limit=500&sort=state',
  '/topics?search=99',
  '/topics/orders-7',
  '/topics/orders-7/config',
  '/topics/orders-7/messages',
  '/brokers/1/config',
  '/groups',
  '/groups?limit=500&sort=lag',
  '/groups/billing-7',
  '/transactions',
  '/moves',
  '/users',
  '/quotas',
];

const requests: readonly (readonly [name: string, ask: (stage: Stage) => Promise<unknown>])[] = [
  ['Metadata of all topics', ({ client }) => client.fetchMetadata(null)],
  ['DescribeTopicPartitions of all topics', ({ client, topics }) => describeTopics(client, topics)],
  [
    'DescribeConfigs of all topics',
    ({ client, topics }) => describeConfigs(client, topics.map(topicResource), { withSynonyms: true }),
  ],
  [
    'ListOffsets of all partitions',
    ({ client, topics }) =>
      listOffsets(
        client,
        topics.map((topic) => ({ topic, partition: 0, at: 'latest' })),
      ),
  ],
  ['DescribeLogDirs', ({ client }) => describeLogDirs(client, 1)],
  ['ListGroups', ({ client }) => listGroups(client)],
  [
    'DescribeGroups of all groups',
    ({ client, groups }) => onAll(client, (id) => client.callNode(id, apis.describeGroups, { groups: [...groups] })),
  ],
  [
    'OffsetFetch of all groups',
    ({ client, groups }) =>
      onAll(client, (id) =>
        client.callNode(id, apis.offsetFetch, { groups: groups.map((groupId) => ({ groupId, topics: null })) }),
      ),
  ],
  [
    'DescribeProducers of all partitions',
    ({ client, topics }) =>
      onAll(client, (id) =>
        client.callNode(id, apis.describeProducers, { topics: topics.map((name) => ({ name, partitionIndexes: [0] })) }),
      ),
  ],
  ['ListTransactions', ({ client }) => listTransactions(client)],
  ['ListPartitionReassignments', ({ client }) => listReassignments(client)],
  ['DescribeClientQuotas', ({ client }) => listQuotas(client)],
  ['DescribeUserScramCredentials', ({ client }) => listUsers(client)],
];

export const operations: readonly Operation[] = [
  { name: 'nothing, for 10 s', run: () => pause(10_000) },
  { name: 'GET /metrics', run: ({ cluster }) => get(cluster, 'metrics') },
  ...pages.map((path): Operation => ({ name: `console ${path}`, run: ({ cluster }) => get(cluster, `api/v1${path}`) })),
  ...requests.map(([name, run]): Operation => ({ name, run })),
  { name: 'a fetch session on all partitions', run: readAll },
  {
    name: `a rebalance of ${members} members`,
    run: ({ cluster: { bootstrap } }) => joinAtOnce({ bootstrap, topic: sharedTopic, group: `rebalance-${Date.now()}`, members }),
  },
  { name: 'a compaction', run: compact },
  { name: 'many topics created', run: createMany },
  { name: 'many topics deleted', run: deleteMany },
  { name: 'a page that is open, and many topics', run: withOpenPage },
  { name: 'a configuration of all brokers changed', run: changeBrokers },
  { name: 'a broker stopped', withoutLast: true, run: stopBroker },
  { name: 'a broker started', withoutLast: true, run: startBroker },
  { name: 'all preferred leaders elected', run: elect },
  { name: 'a snapshot of the metadata', run: ({ client }) => touch(client).then(() => pause(snapshotIntervalMs + 3_000)) },
];

/** A short metadata snapshot interval, so that the benchmark can wait for a snapshot. */
export const snapshotIntervalMs = 20_000;

function topicResource(name: string): { type: 'topic'; name: string } {
  return { type: 'topic', name };
}

async function onAll(client: Cluster, send: (brokerId: number) => Promise<unknown>): Promise<void> {
  await Promise.all([...client.brokers.keys()].map(send));
}

async function get({ consoleUrl }: BenchCluster, path: string): Promise<string> {
  const response = await fetch(`${consoleUrl}${path}`);
  const text = await response.text();
  if (!response.ok) throw new Error(`GET /${path}: ${response.status} ${text.slice(0, 200)}`);
  return text;
}

/** Sends each broker a Fetch for all partitions that it leads, as a new consumer of all topics would. */
async function readAll({ client }: Stage): Promise<void> {
  const { topics } = await client.fetchMetadata(null);
  await onAll(client, (id) => {
    const leaderTopics = topics.filter(({ partitions }) => partitions.some(({ leaderId }) => leaderId === id));
    return client.callNode(id, apis.fetch, {
      maxWaitMs: 100,
      minBytes: 1,
      maxBytes: 1_000_000,
      sessionId: 0,
      sessionEpoch: 0,
      topics: leaderTopics.map(({ name, topicId }) => ({
        topic: name,
        topicId,
        partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000 }],
      })),
    });
  });
}

/** Produces many records for a few keys, then waits until compaction has halved the log. */
async function compact({ client }: Stage): Promise<void> {
  const producer = new Producer(client);
  const value = Buffer.alloc(1_000, 'x');
  for (let round = 0; round < 20; round++) {
    await Promise.all(
      Array.from({ length: 1_000 }, (_none, i) => producer.send({ topic: compactedTopic, partition: 0, key: `${i}`, value })),
    );
  }
  await producer.close();
  const sizeOf = async (): Promise<number> => {
    const leader = await client.leaderOf(compactedTopic, 0);
    const directories = await describeLogDirs(client, leader);
    return directories.flatMap(({ partitions }) => partitions).find(({ topic }) => topic === compactedTopic)?.sizeBytes ?? 0;
  };
  const written = await sizeOf();
  await until('the compaction', async () => (await sizeOf()) < written / 2, { timeoutMs: 90_000, intervalMs: 200 });
}

function manyNames(many: number): string[] {
  return Array.from({ length: many }, (_none, i) => `passing-${i}`);
}

async function createMany({ client, cluster, many }: Stage): Promise<void> {
  const topics = manyNames(many).map((name) => ({ name, partitions: 1, replicationFactor: cluster.brokers.length }));
  await createAll({ client, cluster }, topics, many);
}

/** Creates the topics in batches. TOPIC_ALREADY_EXISTS is ignored, because a request that timed out may still have succeeded. */
export async function createAll(
  { client, cluster }: Pick<Stage, 'client' | 'cluster'>,
  topics: readonly NewTopic[],
  atOnce = 100,
): Promise<void> {
  for (let i = 0; i < topics.length; i += atOnce) {
    for (const { error } of await createTopics(client, topics.slice(i, i + atOnce))) {
      if (error !== undefined && error.codeName !== 'TOPIC_ALREADY_EXISTS') throw error;
    }
  }
  await cluster.whenInSync(topics.map(({ name }) => name));
}

async function deleteMany({ client, many }: Stage): Promise<void> {
  const outcomes = await deleteTopics(client, manyNames(many));
  for (const { error } of outcomes) if (error !== undefined) throw error;
  await pause(2_000);
}

async function withOpenPage(stage: Stage): Promise<void> {
  const gone = new AbortController();
  const page = await fetch(`${stage.cluster.consoleUrl}api/v1/events?topics=orders-1,orders-2`, { signal: gone.signal });
  const reading = page.text().catch(() => '');
  await createMany(stage);
  await deleteMany(stage);
  gone.abort();
  await reading;
}

async function changeBrokers({ client }: Stage): Promise<void> {
  const change = (operation: 'set' | 'delete', value: string | null): Promise<unknown> =>
    alterConfigs(client, { type: 'broker', name: '' }, [{ key: 'log.retention.ms', operation, value }]);
  await change('set', '100000000');
  await pause(1_000);
  await change('delete', null);
}

async function stopBroker({ cluster }: Stage): Promise<void> {
  await cluster.brokers.at(-1)?.stop('SIGTERM');
  await pause(1_000);
}

async function startBroker({ cluster, topics }: Stage): Promise<void> {
  cluster.brokers.at(-1)?.start();
  await cluster.whenInSync(topics);
}

async function elect({ cluster, client, topics }: Stage): Promise<void> {
  await electLeaders(client, 'preferred', null);
  await cluster.whenMetadata(topics, 'the preferred leaders', ({ topics: found }) =>
    found.every(({ partitions }) => partitions.every(({ leaderId, replicas }) => leaderId === replicas[0])),
  );
}

async function touch(client: Cluster): Promise<void> {
  const change = { key: 'retention.ms', operation: 'set', value: String(100_000_000 + (Date.now() % 1_000)) } as const;
  await alterConfigs(client, topicResource(sharedTopic), [change]);
}

export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
