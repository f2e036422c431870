/**
 * Scenarios for kafka-consumer-groups. They have their own cluster, because --list and --all-groups see every group.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { commitOffsets, deleteRecords, describeGroup, GroupConsumer, type GroupConsumerOptions } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import { apis } from '@jackdaw/protocol';
import { recordScenario, sortLines, type RecordTools } from '../record-tools.ts';
import type { ClusterShape, Scenario } from '../scenario.ts';

const groupCluster: ClusterShape = {
  brokerIds: [1],
  settings: { 'group.consumer.assignment.interval.ms': '0' },
};

const firstTimestamp = Date.parse('2024-01-01T00:00:00Z');

/** Brokers give classic members a random UUID. The placeholder has the same width. */
const normalize = (stdout: string): string => stdout.replaceAll(/[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/g, 'U'.repeat(36));

/** Runs a scenario, and then deletes its groups. */
function groupScenario(name: string, run: (tools: RecordTools) => Promise<void>): Scenario {
  return recordScenario(
    `consumer-groups: ${name}`,
    async (tools) => {
      await run(tools);
      await tools.groups('--delete --all-groups');
    },
    groupCluster,
  );
}

/** Creates a topic with ten records in each partition, one per hour. */
async function fillTopic({ createTopic, send }: RecordTools, topic: string, partitions: number): Promise<void> {
  await createTopic(topic, partitions, { 'retention.ms': '-1' });
  const records = Array.from({ length: partitions * 10 }, (_, i) => ({
    partition: Math.floor(i / 10),
    value: 'v',
    timestamp: firstTimestamp + (i % 10) * 3_600_000,
  }));
  await send(topic, records);
}

async function commit({ client }: RecordTools, groupId: string, topic: string, offsets: readonly number[]): Promise<void> {
  const outcomes = await commitOffsets(client, groupId, {
    offsets: offsets.map((offset, partition) => ({ topic, partition, offset })),
  });
  for (const { error } of outcomes) if (error !== undefined) throw error;
}

/** Keeps classic members in a group while `run` runs. */
async function withMembers(
  { client }: RecordTools,
  members: readonly GroupConsumerOptions[],
  run: () => Promise<void>,
): Promise<void> {
  const consumers = members.map(
    (options) => new GroupConsumer(client, { autoCommit: false, heartbeatIntervalMs: 200, ...options }),
  );
  try {
    await until('the group is stable', async () => {
      await Promise.all(consumers.map((consumer) => consumer.poll(100)));
      const { group } = await describeGroup(client, members[0]?.groupId ?? '');
      const ours = group?.members.filter(({ memberId }) => consumers.some((consumer) => consumer.memberId === memberId));
      return group?.state === 'Stable' && ours?.length === consumers.length;
    });
    await run();
  } finally {
    for (const consumer of consumers) await consumer.close();
  }
}

/** Sends one KIP-848 heartbeat: epoch 0 joins the group, and -1 leaves it. */
async function heartbeat({ client }: RecordTools, groupId: string, topic: string, memberEpoch: number): Promise<void> {
  const joining = { rebalanceTimeoutMs: 60_000, subscribedTopicNames: [topic], topicPartitions: [] };
  const request = { groupId, memberId: 'modern-member', memberEpoch, ...(memberEpoch === 0 && joining) };
  // The first lookup of a coordinator creates the offsets topic.
  await describeGroup(client, groupId);
  await until('the heartbeat succeeds', async () => {
    const response = await client.callNode(1, apis.consumerGroupHeartbeat, request);
    return response.errorCode === 0;
  });
}

const aspects = ['', ' --offsets --verbose', ' --members', ' --members --verbose', ' --state', ' --state --verbose'];

export const consumerGroupScenarios: readonly Scenario[] = [
  groupScenario('without groups', async ({ groups }) => {
    for (const options of [
      '--list',
      '--list --state',
      '--describe --all-groups',
      '--describe --group missing',
      '--describe --group missing --members',
      '--describe --group missing --state',
      '--delete --group missing',
      '--reset-offsets --all-groups --all-topics --to-earliest --dry-run',
      '--reset-offsets --group missing --all-topics --to-earliest --execute',
    ])
      await groups(options);
  }),
  groupScenario('invalid options', async ({ groups, compare }) => {
    for (const options of [
      '--group g',
      '--list --describe --all-groups',
      '--list --group g',
      '--list --members',
      '--list --state sleeping',
      '--list --type share',
      '--describe',
      '--describe --group g --all-groups',
      '--describe --group g --topic t',
      '--describe --group g --members --state',
      '--describe --group g --state stable',
      '--delete',
      '--delete --group g --topic t',
      '--delete-offsets --group g',
      '--delete-offsets --group g --topic t:x',
      '--reset-offsets --group g --to-latest',
      '--reset-offsets --group g --all-topics',
      '--reset-offsets --group g --all-topics --to-latest --to-earliest',
      '--reset-offsets --group g --all-topics --to-latest --dry-run --execute',
    ])
      await groups(options);
    await groups('--reset-offsets --group g --all-topics --shift-by x', { differsBecause: 'an invalid number is a failure' });
    await compare('kafka-consumer-groups', ['--list']);
  }),
  groupScenario('list and describe', async (tools) => {
    const { groups } = tools;
    const topic = 'a-topic-with-a-long-name';
    await fillTopic(tools, topic, 3);
    await fillTopic(tools, 'other', 2);
    await commit(tools, 'my-group', topic, [4, 10]);
    await commit(tools, 'my-group', 'other', [12]);
    for (const groupId of ['zebra', 'a-group-with-a-long-name']) await commit(tools, groupId, 'other', [1]);
    for (const aspect of aspects) await groups(`--describe --group a-group-with-a-long-name --group zebra${aspect}`);
    await groups('--describe --group zebra --group missing');
    await withMembers(tools, [{ groupId: 'my-group', topics: [topic] }], async () => {
      for (const aspect of aspects) await groups(`--describe --group my-group${aspect}`, { normalize });
      await groups('--describe --all-groups --timeout 20000', { normalize });
      for (const filter of [
        '',
        ' --state',
        ' --type',
        ' --state --type',
        ' --state stable',
        ' --state Empty,Dead --type classic',
      ])
        await groups(`--list${filter}`);
      await groups('--list --type consumer');
      await groups(`--reset-offsets --group my-group --topic ${topic} --to-latest --execute`);
      await groups('--reset-offsets --all-groups --all-topics --to-latest --dry-run');
      await groups(`--delete-offsets --group my-group --topic ${topic} --topic other:0`);
      await groups('--delete --group my-group --group zebra --group missing');
    });
  }),
  groupScenario('static members', async (tools) => {
    await fillTopic(tools, 'few', 1);
    await fillTopic(tools, 'many', 3);
    const member = { groupId: 'static', sessionTimeoutMs: 6_000 };
    const members = [
      { ...member, topics: ['few'], groupInstanceId: 'one' },
      { ...member, topics: ['many'], groupInstanceId: 'an-instance-with-a-long-name' },
    ];
    await withMembers(tools, members, async () => {
      await tools.groups('--describe --group static', { normalize });
      // The members come in the order of the coordinator's hash map, whose keys are random.
      await tools.groups('--describe --group static --members --verbose', {
        normalize: (stdout) => sortLines(normalize(stdout)),
      });
    });
    await until('the members have expired', async () => (await describeGroup(tools.client, 'static')).group?.state === 'Empty');
  }),
  groupScenario('the consumer protocol, and other types of groups', async (tools) => {
    const { groups, client } = tools;
    await fillTopic(tools, 'modern', 2);
    await heartbeat(tools, 'modern', 'modern', 0);
    for (const aspect of aspects) await groups(`--describe --group modern${aspect}`);
    await fillTopic(tools, 'legacy', 1);
    const classic = new GroupConsumer(client, { groupId: 'modern', topics: ['legacy'], autoCommit: false });
    await until('the classic member has joined', async () => (await classic.poll(100)).length + classic.assignment.length > 0);
    // The classic member's random id is shorter in Kafka, and so is its column.
    await groups('--describe --group modern --members --verbose', {
      normalize: (stdout) => sortLines(stdout.replaceAll(/ +/g, ' ').replace(/ [\w-]{22,36} \//, ' ID /')),
    });
    await classic.close();
    await heartbeat(tools, 'modern', 'modern', -1);
    const share = { groupId: 'shared', memberId: 'sharer', memberEpoch: 0, subscribedTopicNames: ['modern'] };
    await client.callNode(1, apis.shareGroupHeartbeat, share);
    await groups('--list --type --state');
    await groups('--describe --group shared');
  }),
  groupScenario('reset offsets', async (tools) => {
    const { groups, client } = tools;
    await fillTopic(tools, 'topic1', 3);
    await fillTopic(tools, 'a.topic.with.a.very.long.name', 20);
    await deleteRecords(client, [{ topic: 'topic1', partition: 0, beforeOffset: 2 }]);
    await commit(tools, 'my-group', 'topic1', [1, 6]);
    for (const options of [
      '--topic topic1 --to-latest',
      '--topic topic1 --to-earliest --dry-run',
      '--topic topic1 --to-current --dry-run',
      '--topic topic1:2,0 --to-offset 1',
      '--topic topic1 --to-offset 99',
      '--topic topic1 --to-offset -1',
      '--all-topics --shift-by -3',
      '--all-topics --shift-by 5',
      '--topic topic1 --shift-by 1',
      '--topic topic1 --to-datetime 2024-01-01T04:30:00.000',
      '--topic topic1 --to-datetime 2024-01-01T04:30:00.000+01:00',
      '--topic topic1 --to-datetime 2025-01-01T00:00:00.000Z',
      '--topic topic1 --by-duration P10000D',
      '--topic topic1 --by-duration PT1H30M',
      '--topic topic1 --topic a.topic.with.a.very.long.name --to-latest',
      '--topic topic1:1 --topic a.topic.with.a.very.long.name:0 --to-earliest --export',
      '--topic missing --to-latest',
      '--topic missing:0 --to-latest',
      '--topic topic1:1,7 --to-latest --execute',
    ])
      await groups(`--reset-offsets --group my-group ${options}`);
    await groups('--describe --group my-group');
    await groups('--reset-offsets --group my-group --group new-group --topic topic1:1,2 --to-offset 3 --execute');
    await groups('--describe --all-groups --verbose');
  }),
  groupScenario('export and import offsets', async (tools) => {
    const { groups, directory } = tools;
    await fillTopic(tools, 'saved', 2);
    for (const groupId of ['my-group', 'my,"other"']) await commit(tools, groupId, 'saved', [3, 4]);
    const file = join(directory, 'offsets.csv');
    for (const selection of ['--group my-group', '--all-groups']) {
      writeFileSync(file, (await groups(`--reset-offsets ${selection} --all-topics --to-current --dry-run --export`)).stdout);
      await groups('--reset-offsets --all-groups --all-topics --to-latest --execute');
      await groups(`--reset-offsets ${selection} --from-file ${file} --execute`);
      await groups('--describe --all-groups');
    }
    await groups(`--reset-offsets --group my-group --topic saved:0 --from-file ${file}`);
    await groups(`--reset-offsets --group unplanned --from-file ${file}`);
    writeFileSync(file, 'saved,1,99\n');
    await groups(`--reset-offsets --group my-group --from-file ${file} --execute --export`);
  }),
  groupScenario('delete groups and offsets', async (tools) => {
    const { groups } = tools;
    await fillTopic(tools, 'deleted', 12);
    for (const groupId of ['my-group', 'my-other-group', 'third']) await commit(tools, groupId, 'deleted', [1, 2, 3]);
    for (const options of [
      '--delete-offsets --group my-group --topic deleted:0,2',
      '--describe --group my-group',
      '--delete-offsets --group my-group --topic deleted:99',
      '--delete-offsets --group my-group --topic missing',
      '--delete-offsets --group missing --topic deleted:0',
      '--delete-offsets --group my-group --topic deleted',
      '--describe --group my-group',
      '--delete --group my-group --group my-other-group',
      '--list',
    ])
      await groups(options);
  }),
];
