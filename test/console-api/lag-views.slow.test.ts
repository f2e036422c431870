/** Tests that the CLI, the console and the metrics report the same lag for each kind of group, also while leaders change. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { apis, commitOffsets, deleteOffsets, type Cluster } from '@jackdaw/client';
import type { GroupDetail, GroupRow, Page } from '@jackdaw/console';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { runJackdaw } from '../queue/run-jackdaw.ts';
import { ApiClient } from './api-client.ts';

/** The groups have read orders-0. Then orders-1 is added and gets 10 records, and refunds-0 gets its first 100. */
const rows = [
  { id: 'classic', lag: 110, mayOmitTopics: false },
  { id: 'consumer', lag: 110, mayOmitTopics: false },
  { id: 'regex', lag: 110, mayOmitTopics: false },
  { id: 'assigned', lag: 10, mayOmitTopics: true },
  { id: 'workers', lag: 10, mayOmitTopics: false },
] as const;

let cluster: TestCluster;
let client: Cluster;
let api: ApiClient;

async function run(line: string): Promise<string> {
  const { code, stdout, stderr } = await runJackdaw(cluster, line);
  assert.equal(code, 0, stderr);
  return stdout;
}

async function joinAndLeave(groupId: string, subscribedTopicNames: string[], subscribedTopicRegex: string | null): Promise<void> {
  const coordinator = await client.coordinatorOf('group', groupId);
  const member = { groupId, memberId: 'one', rebalanceTimeoutMs: 60_000, topicPartitions: [] };
  let memberEpoch = 0;
  await cluster.waitFor(`an assignment in ${groupId}`, async () => {
    const request = { ...member, memberEpoch, subscribedTopicNames, subscribedTopicRegex };
    const response = await client.callNode(coordinator, apis.consumerGroupHeartbeat, request);
    memberEpoch = response.memberEpoch;
    return response.assignment?.topicPartitions.length === 2;
  });
  await client.callNode(coordinator, apis.consumerGroupHeartbeat, { groupId, memberId: 'one', memberEpoch: -1 });
}

before(async () => {
  const config = { 'admin.port': 0, 'admin.host': '127.0.0.1', 'auto.leader.rebalance.enable': false };
  cluster = await startCluster({ brokers: 3, topics: { orders: { partitions: 1 }, refunds: { partitions: 1 } }, config });
  client = await cluster.client();
  api = ApiClient.of(cluster);
  const records = (count: number, partition: number) => Array.from({ length: count }, () => ({ value: 'x', partition }));
  await cluster.produce('orders', records(5, 0));
  await run('consume orders refunds -g classic --from-beginning -n 5');
  await run('group config set workers share.auto.offset.reset=earliest');
  await run('consume orders -g workers --share -n 5');
  for (const id of ['classic', 'consumer', 'regex', 'assigned']) {
    await commitOffsets(client, id, { offsets: [{ topic: 'orders', partition: 0, offset: 5 }] });
  }
  await joinAndLeave('consumer', ['orders', 'refunds'], null);
  await joinAndLeave('regex', [], 'orders|ref.*');
  await run('topic alter orders -p 2');
  await cluster.waitForLeader('orders', 1);
  await cluster.produce('orders', records(10, 1));
  await cluster.produce('refunds', records(100, 0));
});
after(() => cluster.stop());

type CliGroup = Pick<GroupRow, 'trend' | 'mayOmitTopics'> & { readonly groupId: string; readonly totalLag: number };

async function metricsText(): Promise<string> {
  const pages = [1, 2, 3].map(async (id) =>
    (await fetch(`http://127.0.0.1:${cluster.broker(id).broker?.adminPort}/metrics`)).text(),
  );
  return (await Promise.all(pages)).join('');
}

for (const { id, lag, mayOmitTopics } of rows) {
  test(`all views agree on the lag of the empty group ${id}`, async () => {
    const sample = `jackdaw_group_lag_records{group="${id}"} ${lag}\n`;
    await cluster.waitFor(sample, async () => (await metricsText()).includes(sample), 40_000);
    const fromCli = async (line: string) => {
      const group = (JSON.parse(await run(line)) as CliGroup[]).find(({ groupId }) => groupId === id);
      return group && { ...group, lag: group.totalLag };
    };
    const views = [
      await fromCli('group list -o json'),
      await fromCli(`group describe ${id} -o json`),
      (await api.get<Page<GroupRow>>('/groups')).items.find((row) => row.id === id),
      await api.get<GroupDetail>(`/groups/${id}`),
    ];
    for (const view of views) {
      assert.deepEqual([view?.lag, view?.trend === 'caught-up', view?.mayOmitTopics], [lag, false, mayOmitTopics]);
    }
  });
}

test("an added partition has a series in its share group's lag metric", async () => {
  assert.match(await metricsText(), /^jackdaw_share_group_lag\{group="workers",topic="orders",partition="1"\} 10$/m);
});

test("deleting a topic's offsets removes it from the last subscription", async () => {
  await deleteOffsets(client, 'consumer', [{ topic: 'refunds', partition: 0 }]);
  assert.equal((JSON.parse(await run('group describe consumer -o json')) as CliGroup[])[0]?.totalLag, 10);
});

test("a new coordinator finds an empty group's last subscription in the log", async () => {
  const { coordinator } = await api.get<GroupDetail>('/groups/classic');
  await cluster.broker(coordinator).stop();
  await cluster.broker(coordinator).start();
  const [group] = JSON.parse(await run('group describe classic -o json')) as CliGroup[];
  assert.deepEqual([group?.totalLag, group?.mayOmitTopics], [110, false]);
});
