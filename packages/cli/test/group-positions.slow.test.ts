/** Tests on a real cluster that a group does not lose its position unnoticed: skips (D29), old offsets (D28) and resets (D27). */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  Cluster,
  commitOffsets,
  deleteRecords,
  describeGroupLag,
  fetchOffsets,
  GroupConsumer,
  listGroupLags,
  listGroups,
  type GroupConsumerOptions,
} from '@jackdaw/client';
import { apis } from '@jackdaw/protocol';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { jackdaw } from './jackdaw-process.ts';

const poolBytes = 400_000;
const checkIntervalMs = 50;
let cluster: TestCluster;
let client: Cluster;

before(async () => {
  const config = {
    'group.initial.rebalance.delay.ms': 0,
    'offsets.retention.check.interval.ms': checkIntervalMs,
    'offsets.topic.num.partitions': 1,
    'jackdaw.coordinator.max.bytes': poolBytes,
  };
  cluster = await startCluster({ brokers: 3, config });
  client = await cluster.client();
});
after(() => cluster.stop());

const run = (line: string) => jackdaw([...line.split(' '), '-b', cluster.bootstrapServers]);

/** Creates a topic with the offsets 2 to 9 in each of three partitions, and a group of the same name at offset 1. */
async function fallBehind(name: string): Promise<void> {
  const partitions = [0, 1, 2].map((partition) => ({ topic: name, partition }));
  await cluster.createTopic(name, { partitions: partitions.length });
  await cluster.produce(
    name,
    partitions.flatMap(({ partition }) => Array.from({ length: 10 }, (_, i) => ({ partition, value: `${i}` }))),
  );
  await commitOffsets(client, name, { offsets: partitions.map((one) => ({ ...one, offset: 1 })) });
  await deleteRecords(
    client,
    partitions.map((one) => ({ ...one, beforeOffset: 2 })),
  );
}

/** Consumes until the group has reached the end, commits, and returns the number of records. */
async function consume(
  name: string,
  options: Partial<GroupConsumerOptions>,
  beforeCommit?: () => Promise<void>,
): Promise<number> {
  const consumer = new GroupConsumer(client, { groupId: name, topics: [name], autoCommit: false, maxWaitMs: 50, ...options });
  let count = 0;
  await cluster.waitFor('the end of the topic', async () => {
    count += (await consumer.poll(100)).length;
    return consumer.assignment.length > 0 && consumer.assignment.every((one) => consumer.position(name, one.partition) === 10);
  });
  await beforeCommit?.();
  await cluster.produce(
    name,
    [0, 1, 2].map((partition) => ({ partition, value: 'new' })),
  );
  let newCount = 0;
  await cluster.waitFor('the new records', async () => (newCount += (await consumer.poll(100)).length) === 3);
  await consumer.commit();
  await consumer.close();
  return count;
}

test('a group that skips records is reported with their number, and the printed command replays them', async () => {
  await fallBehind('skipper');
  assert.equal(await consume('skipper', { autoOffsetReset: 'latest' }), 0);
  assert.match((await run('group list')).stdout, /^skipper .* skipped$/m);
  await deleteRecords(client, [{ topic: 'skipper', partition: 0, beforeOffset: 6 }]);
  const { stderr } = await run('group describe skipper');
  assert.match(stderr, /warning: skipper skipped 20 record\(s\) that are still in skipper-/);
  const [replay = ''] = /group reset-offsets .+? --execute/.exec(stderr) ?? [];
  assert.equal((await run(replay)).code, 0);
  const lag = await describeGroupLag(client, 'skipper');
  assert.deepEqual([lag?.lag, lag?.skippedRecords, lag?.warnings], [23, 0, []]);
});

test('a skip is reported although every broker restarts between the jump and the commit', async () => {
  await fallBehind('quiet');
  await consume('quiet', { autoOffsetReset: 'latest' }, async () => {
    for (const id of [1, 2, 3]) {
      await cluster.broker(id).stop();
      await cluster.broker(id).start();
      for (const topic of ['quiet', '__consumer_offsets']) await cluster.waitForIsr(topic, 3);
    }
  });
  assert.equal((await describeGroupLag(client, 'quiet'))?.skippedRecords, 24);
});

test('without auto.offset.reset, the client and the CLI continue at the oldest record, which is no skip', async () => {
  await fallBehind('library');
  assert.equal(await consume('library', {}), 24);
  assert.deepEqual((await describeGroupLag(client, 'library'))?.warnings, []);
  await fallBehind('command');
  assert.match((await run('consume command --group command -n 1')).stdout, /^2\n$/);
});

test('a reset and a skip are rejected while a consumer that uses assign() is connected', async (context) => {
  await fallBehind('assigned');
  const application = await Cluster.connect({ bootstrapServers: cluster.bootstrapServers, clientId: 'reporting' });
  context.after(() => application.close());
  await commitOffsets(application, 'assigned', { offsets: [{ topic: 'assigned', partition: 0, offset: 5 }] });
  const reset = 'group reset-offsets assigned --topic assigned --to-earliest --execute';
  for (const line of [reset, `${reset} --live`, 'group skip assigned --topic assigned:0 --offset 5 --execute']) {
    assert.match((await run(line)).stderr, /"reporting" at \S+ is still connected, and commits assigned-0/, line);
  }
  const offsetOf = async () => (await fetchOffsets(client, 'assigned', [{ topic: 'assigned', partition: 0 }]))[0]?.offset;
  assert.equal(await offsetOf(), 5);
  await application.close();
  await run(reset);
  assert.equal(await offsetOf(), 2);
});

/** Commits an offset that takes about 1.4 % of the pool. Only version 1 lets the client set the commit's time. */
async function commitAged(groupId: string, committedOffset: number, ageInDays: number): Promise<void> {
  const commitTimestamp = Date.now() - ageInDays * 86_400_000;
  const partitions = [{ partitionIndex: 0, committedOffset, commitTimestamp, committedMetadata: 'x'.repeat(3_500) }];
  const request = { groupId, generationIdOrMemberEpoch: -1, memberId: '', topics: [{ name: 'aged', partitions }] };
  await cluster.waitFor(`the commit of ${groupId}`, async () => {
    // The coordinator may move back to its preferred broker after an earlier test's restarts.
    client.forgetCoordinator('group', groupId);
    const { topics } = await client.callNode(await client.coordinatorOf('group', groupId), apis.offsetCommit, request, {
      maxVersion: 1,
    });
    return topics[0]?.partitions[0]?.errorCode === 0;
  });
}

test('old offsets stay without counting as lag, and give way to live groups, the fully read ones first', async () => {
  await cluster.createTopic('aged', { partitions: 1 });
  await cluster.produce('aged', ['a', 'b']);
  const countOf = async (prefix: string) => (await listGroups(client)).filter(({ groupId }) => groupId.startsWith(prefix)).length;
  for (let i = 0; i < 10; i++) await commitAged(`unread-${i}`, 1, 8);
  for (let i = 0; i < 35; i++) await commitAged(`read-${i}`, 2, 8);
  await cluster.waitFor('no lag', async () =>
    [...((await listGroupLags(client))?.keys() ?? [])].every((id) => !id.includes('read-')),
  );
  assert.deepEqual([await countOf('unread-'), await countOf('read-')], [10, 35]);
  assert.equal((await describeGroupLag(client, 'unread-0'))?.lag, 1);
  let liveCount = 0;
  const addLiveGroupsUntil = (what: string, isDone: () => Promise<boolean>) =>
    cluster.waitFor(
      what,
      async () => {
        await commitAged(`live-${liveCount++}`, 1, 6);
        // Eviction runs in the background. Without this pause, the live groups alone could fill the pool first.
        await sleep(checkIntervalMs);
        return isDone();
      },
      120_000,
    );
  await addLiveGroupsUntil('an eviction', async () => (await countOf('read-')) < 35);
  assert.equal(await countOf('unread-'), 10);
  await addLiveGroupsUntil('the last eviction', async () => (await countOf('unread-')) === 0);
  assert.deepEqual([await countOf('read-'), await countOf('live-')], [0, liveCount]);
});
