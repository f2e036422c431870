/** Tests the drawing of a streams group's topology in the browser, against a real broker. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apis } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { noBrowser, openPage, startBrowser } from './browser.ts';

const hostile = '<img src=x onerror=alert(1)>';
const internal = (name: string) => ({ name, partitions: 0, replicationFactor: 0, topicConfigs: [] });

/** One side of a foreign-key join. The two sides form a cycle. */
function side(subtopologyId: string, source: string, reads: string, writes: string) {
  return {
    subtopologyId,
    sourceTopics: [source],
    sourceTopicRegex: [],
    stateChangelogTopics: [internal(`billing-${source}-changelog`)],
    repartitionSinkTopics: [writes],
    repartitionSourceTopics: [internal(reads)],
    copartitionGroups: [{ sourceTopics: [0], sourceTopicRegex: [], repartitionSourceTopics: [0] }],
  };
}

const subtopologies = [
  side('0', 'orders', 'billing-responses', 'billing-subscriptions'),
  side('1', 'customers', 'billing-subscriptions', 'billing-responses'),
];
const nodes = [
  { name: 'read', nodeType: 1, sourceTopics: ['orders'], stores: [], successors: [hostile, 'write', 'nowhere'] },
  { name: hostile, nodeType: 2, sourceTopics: [], stores: ['totals'], successors: ['write'] },
  { name: 'write', nodeType: 3, sourceTopics: [], sinkTopic: 'invoices', stores: [], successors: [] },
];

test("a streams group's page draws its topology with each task's owner and lag", { skip: noBrowser }, async (context) => {
  const config = { 'admin.port': 0, 'admin.host': '127.0.0.1', 'group.streams.initial.rebalance.delay.ms': 0 };
  const cluster = await startCluster({ topics: { orders: { partitions: 2 } }, config });
  context.after(() => cluster.stop());
  await cluster.produce(
    'orders',
    [1, 1, 1].map((partition) => ({ partition, value: 'order' })),
  );
  const client = await cluster.client();
  const member = { groupId: 'billing', memberId: 'thread' };
  const join = async () => {
    const tasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] };
    const fields = { memberEpoch: 0, endpointInformationEpoch: 0, rebalanceTimeoutMs: 60_000, processId: 'process' };
    const request = { ...member, ...tasks, ...fields, topology: { epoch: 0, subtopologies } };
    return client.callNode(await client.coordinatorOf('group', 'billing'), apis.streamsGroupHeartbeat, request);
  };
  const browser = await startBrowser();
  context.after(() => browser.close());
  await cluster.waitFor('the group', async () => (await join()).errorCode === 0);
  const { page, faults } = await openPage(browser, `http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/#/groups/billing`);
  await page.getByText('The group is not ready. Source topics customers are missing.').waitFor();
  const drawing = page.getByRole('region', { name: 'Topology', exact: true });
  await drawing.locator('text', { hasText: '0_1 unassigned' }).waitFor();

  await cluster.createTopic('customers', { partitions: 3 });
  await cluster.waitFor('tasks', async () => (await join()).activeTasks?.length === 2);
  const topologyDescription = { subtopologies: [{ subtopologyId: '0', nodes }], globalStores: [] };
  await client.callNode(1, apis.streamsGroupTopologyDescriptionUpdate, { ...member, topologyEpoch: 0, topologyDescription });
  await page.reload();
  await drawing.getByRole('link', { name: 'invoices', exact: true }).waitFor();
  await drawing.locator('.flow-line', { hasText: '0_1 jackdaw' }).getByText('lag 3').waitFor();
  assert.equal(await drawing.locator('.flow-edge').count(), 7);
  assert.equal(await page.getByRole('table', { name: 'Tasks', exact: true }).getByRole('row').count(), 1 + 5);
  await page.getByText('Subtopology 0: 3 processors').click();
  await page
    .getByRole('region', { name: 'Processors of Subtopology 0', exact: true })
    .locator('text', { hasText: hostile })
    .waitFor();
  assert.deepEqual(faults, []);
});
