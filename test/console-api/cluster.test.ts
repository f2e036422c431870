/** Tests the console's status endpoints on a three-broker cluster, including what they show when a broker is killed. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { MessagePage, Overview, Page, PartitionMap, TimelineEvent, TopicDetail, TopicRow } from '@jackdaw/console';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from './api-client.ts';

let cluster: TestCluster;
let api: ApiClient;

before(async () => {
  cluster = await startCluster({ brokers: 3, topics: { orders: { partitions: 6 } }, config: { 'admin.port': 0 } });
  api = ApiClient.of(cluster);
});
after(() => cluster.stop());

test('a healthy cluster lists its brokers with disk statistics and reports no problems', async () => {
  await cluster.waitFor('stats of all brokers', async () => {
    const { brokers } = await api.get<Overview>('/overview');
    return brokers.every(({ disk, version, consoleUrl }) => disk !== null && version !== null && consoleUrl !== null);
  });
  const { verdict, reasons, brokers, partitions, controllerId } = await api.get<Overview>('/overview');
  assert.deepEqual({ verdict, reasons, partitions }, { verdict: 'healthy', reasons: [], partitions: 6 });
  assert.deepEqual(
    brokers.map(({ id, state, replicas, isController }) => ({ id, state, replicas, isController })),
    [1, 2, 3].map((id) => ({ id, state: 'online', replicas: 6, isController: id === controllerId })),
  );
});

test('the topic list counts records from all partition leaders', async () => {
  const records = Array.from({ length: 60 }, (_, i) => ({ value: `record ${i}`, partition: i % 6 }));
  await cluster.produce('orders', records);
  await cluster.waitFor('60 records in the list', async () => {
    const { items } = await api.get<Page<TopicRow>>('/topics?search=ord&sort=records&descending=1');
    return items[0]?.records === 60 && items[0].bytes > 0;
  });
  const { state, retention, partitionList, rights } = await api.get<TopicDetail>('/topics/orders');
  assert.deepEqual({ state, retention }, { state: 'ok', retention: '7 days' });
  assert.deepEqual(
    partitionList.map(({ partition, start, end }) => [partition, start, end]),
    [0, 1, 2, 3, 4, 5].map((partition) => [partition, 0, 10]),
  );
  assert.ok(rights.includes('delete'));
});

test('a killed broker appears in the partition map and in the timeline with all related events', async () => {
  const events = await api.events('/events?topics=orders');
  await cluster.broker(3).kill();
  await cluster.waitFor('a timeline that names broker 3', async () =>
    events.of<TimelineEvent>('timeline').some(({ kind, brokerId }) => kind === 'leaders-moved' && brokerId === 3),
  );
  await cluster.waitForIsr('orders', 2);
  const { topics } = await api.get<PartitionMap>('/partitions?search=orders');
  for (const [, leader, replicas, isr] of topics[0]?.partitions ?? []) {
    assert.ok(leader !== 3 && replicas.includes(3) && !isr.includes(3));
  }
  const { verdict, reasons } = await api.get<Overview>('/overview');
  assert.equal(verdict, 'degraded');
  assert.match(reasons.join(' '), /Broker 3 is offline/);
  await cluster.waitFor('news of the map', async () => events.of('partitions').length > 0 && events.of('overview').length > 0);

  await cluster.broker(3).start();
  await cluster.waitFor('the end of the story', async () =>
    events.of<TimelineEvent>('timeline').some(({ kind }) => kind === 'isr-restored'),
  );
  events.close();
  const timeline = (await api.get<{ events: TimelineEvent[] }>('/timeline')).events;
  const gone = timeline.find(({ kind }) => kind === 'broker-fenced');
  const story = timeline.filter((event) => event.story === gone?.story).map(({ kind }) => kind);
  for (const kind of ['leaders-moved', 'isr-shrunk', 'broker-unfenced', 'isr-restored'] as const)
    assert.ok(story.includes(kind), kind);
});

test('a topic is created, gets more partitions, and is deleted after confirming its name', async () => {
  const dry = await api.send('POST', '/topics?dryRun=1', { name: 'invoices', partitions: 2, replicationFactor: 3 });
  assert.deepEqual(dry, { name: 'invoices', partitions: 2, replicationFactor: 3 });
  assert.equal(await api.errorOf('GET', '/topics/invoices'), '404 UNKNOWN_TOPIC_OR_PARTITION');
  await api.send('POST', '/topics', { name: 'invoices', partitions: 2, configs: { 'retention.ms': '3600000' } });
  assert.equal(await api.errorOf('POST', '/topics', { name: 'invoices' }), '409 TOPIC_ALREADY_EXISTS');
  assert.equal(await api.errorOf('POST', '/topics', { name: 'no/name' }), '400 INVALID_TOPIC_EXCEPTION');
  await api.send('POST', '/topics/invoices/partitions', { count: 3 });
  await cluster.waitFor('three partitions', async () => (await api.get<TopicDetail>('/topics/invoices')).partitions === 3);
  assert.equal((await api.get<TopicDetail>('/topics/invoices')).retention, '1 hour');
  assert.equal(await api.errorOf('DELETE', '/topics/invoices', { name: 'invoice' }), '400 BAD_REQUEST');
  await api.send('DELETE', '/topics/invoices', { name: 'invoices' });
  await cluster.waitFor('no topic', async () => (await api.errorOf('GET', '/topics/invoices')).startsWith('404'));
});

test('a restarted broker shows the same timeline as the others, including config and quota changes', async () => {
  await api.send('PATCH', '/topics/orders/config', { set: { 'retention.ms': '60000' } });
  await cluster.broker(2).kill();
  await cluster.waitFor('the end of broker 2', async () => {
    const { brokers } = await api.get<Overview>('/overview');
    return brokers.some(({ id, state }) => id === 2 && state === 'offline');
  });
  assert.equal(await api.errorOf('GET', '/brokers/2/config'), '503 BROKER_NOT_AVAILABLE');
  await api.send('POST', '/quotas', { entity: { user: 'anna' }, quotas: { producer_byte_rate: 1_000 } });
  await cluster.broker(2).start();
  const textsOf = async (id: number): Promise<string[]> => {
    const { events } = await ApiClient.of(cluster, id).get<{ events: TimelineEvent[] }>('/timeline');
    return events.filter(({ kind }) => !kind.startsWith('controller-')).map(({ text }) => text);
  };
  await cluster.waitForIsr('orders', 3);
  await cluster.waitFor('the same events everywhere', async () => {
    const [one, two] = await Promise.all([textsOf(1), textsOf(2)]);
    return two.length > 0 && two.slice(0, 8).join() === one.slice(0, 8).join();
  });
  const texts = await textsOf(2);
  for (const text of [
    'topic orders: retention.ms is 60000',
    'broker 2 is offline',
    'quota of user anna: producer_byte_rate is 1000',
  ]) {
    assert.ok(texts.includes(text), `${text}, in ${texts.join('; ')}`);
  }
});

test('a page of messages leaves out an offline partition and names it, and a download fails at once', async () => {
  await api.send('POST', '/topics', { name: 'single', partitions: 3, replicationFactor: 1 });
  await cluster.produce(
    'single',
    [0, 1, 2].map((partition) => ({ value: 'x', partition })),
  );
  await cluster.broker(3).kill();
  const offlineOf = async (): Promise<number | undefined> => {
    const { topics } = await api.get<PartitionMap>('/partitions?search=single');
    return topics[0]?.partitions.find(([, leader]) => leader < 0)?.[0];
  };
  await cluster.waitFor('an offline partition', async () => (await offlineOf()) !== undefined);
  const offline = await offlineOf();
  const { messages, offlinePartitions } = await api.get<MessagePage>('/topics/single/messages');
  assert.deepEqual([messages.length, offlinePartitions], [2, [offline]]);
  assert.equal(await api.errorOf('GET', `/topics/single/messages?partition=${offline}`), '503 LEADER_NOT_AVAILABLE');
  assert.equal(await api.errorOf('GET', '/topics/single/download'), '503 LEADER_NOT_AVAILABLE');
});
