/** Tests that disabling or enabling scheduling strands no acknowledged record, even if producers write or leaders change. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apis, Producer, TransactionalProducer } from '@jackdaw/client';
import { configResourceTypes } from '@jackdaw/metadata';
import { scheduleHeaders, withCluster, type SchedulingCluster } from './scheduling-cluster.ts';

const record = { topic: 'later', partition: 0, value: 'one', headers: scheduleHeaders('1h', 'orders') };
const isEnabled = (cluster: SchedulingCluster): boolean => cluster.node(3).services?.topicConfigs.scheduledOf('later') !== null;

function withTopics(work: (cluster: SchedulingCluster) => void): Promise<void> {
  return withCluster((cluster) => {
    cluster.create('orders');
    cluster.create('later', { 'jackdaw.schedule.enable': 'true' }, [
      [1, 2],
      [2, 1],
    ]);
    work(cluster);
  });
}

function isFenced(cluster: SchedulingCluster): boolean {
  const replica = cluster.replicaOn(1, 'later');
  return replica !== undefined && cluster.node(1).services?.features.schedules.leaderTasks.get(replica)?.fence.isFenced === true;
}

/** Calls `callback` once broker 1 has fenced its partition. The change then takes 1.5 s to reach the controller. */
function whenFenced(cluster: SchedulingCluster, callback: () => void): void {
  const { loop, network } = cluster.sweep.cluster.world;
  const link = [cluster.node(3).host, cluster.node(4).host] as const;
  const check = (): void => {
    if (!isFenced(cluster)) return void loop.after(0.05, { owner: null, label: 'poll', callback: check });
    network.block(...link);
    loop.after(1_500, { owner: null, label: 'open', callback: () => network.open(...link) });
    callback();
  };
  check();
}

test('the rejection counts the pending records of all leaders, including those in open transactions', () =>
  withTopics((cluster) => {
    cluster.produce([record, record, { ...record, partition: 1 }]);
    cluster.sweep.withClient('begin a transaction', async (client) => {
      const producer = await TransactionalProducer.open(client, { transactionalId: 'open' });
      producer.begin();
      await producer.send(record);
    });
    assert.match(cluster.replaceConfigs('later', {}) ?? '', /it has 4 pending records/);
    assert.ok(isEnabled(cluster));
  }));

test('a record that arrives between the count and the config change is rejected', () =>
  withTopics((cluster) => {
    const { sweep } = cluster;
    const outcome = sweep.withClient('race', async (client, process) => {
      const producer = new Producer(client);
      // Get a producer id now, because a broker that is cut off from the controller may have none to give.
      await producer.send({ topic: 'orders', value: 'first' });
      await client.topic('later');
      const request = { resources: [{ resourceType: 2, resourceName: 'later', configs: [] }], validateOnly: false };
      whenFenced(cluster, () => {});
      const altered = client.callNode(3, apis.alterConfigs, request);
      while (!isFenced(cluster)) await process.sleep(1);
      return { sent: await producer.send(record).then(() => 'acknowledged', String), altered: await altered };
    });
    assert.match(outcome.sent, /scheduling is being disabled for later/);
    assert.equal(outcome.altered.responses[0]?.errorMessage, null);
    assert.ok(!isEnabled(cluster));
    cluster.produce([record]);
  }));

test('the change is undone if a fenced leader is replaced before it is committed', () =>
  withTopics((cluster) => {
    whenFenced(cluster, () => {
      const { loop } = cluster.sweep.cluster.world;
      loop.after(100, { owner: null, label: 'kill', callback: () => cluster.node(1).kill('killed', 'processOnly') });
    });
    assert.match(cluster.replaceConfigs('later', {}) ?? '', /The previous configs were restored/);
    assert.ok(isEnabled(cluster));
  }));

test('producers can write again as soon as the controller has rejected the change', () =>
  withTopics((cluster) => {
    assert.match(cluster.replaceConfigs('later', { 'retention.ms': 'soon' }) ?? '', /retention\.ms/);
    cluster.produce([record]);
  }));

test('the change is rejected while a partition has no leader', () =>
  withTopics((cluster) => {
    for (const id of [1, 2]) cluster.node(id).kill('killed', 'processOnly');
    assert.match(cluster.replaceConfigs('later', {}) ?? '', /the pending records of partition \d could not be counted/);
  }));

test('a leader warns about the records that it had if scheduling is disabled without the check', () =>
  withTopics((cluster) => {
    cluster.produce([record]);
    const request = {
      resources: [{ resourceType: configResourceTypes.topic, resourceName: 'later', configs: [] }],
      validateOnly: false,
    };
    const api = { ...apis.alterConfigs, apiKey: apis.alterConfigs.key, apiVersion: 2 };
    void cluster.node(3).services?.controller.call(api, request, 1_000);
    cluster.sweep.run(1_000);
    assert.ok(cluster.sweep.lines.some((line) => line.includes('scheduling was disabled with 1 pending record in later-0')));
    assert.equal(cluster.alter('later', { 'jackdaw.schedule.enable': 'true' }), null);
    cluster.skip(3_600_000);
    assert.deepEqual(cluster.values('orders'), ['one']);
  }));

test('enabling is undone if a record arrives between the search and the config change', () =>
  withTopics((cluster) => {
    cluster.create('plain', {}, [[1, 2]]);
    const { network } = cluster.sweep.cluster.world;
    const link = [cluster.node(3).host, cluster.node(4).host] as const;
    const { responses } = cluster.sweep.withClient('race', async (client, process) => {
      const producer = new Producer(client);
      await producer.send({ topic: 'orders', value: 'first' });
      await client.topic('plain');
      const configs = [{ name: 'jackdaw.schedule.enable', value: 'true' }];
      const request = { resources: [{ resourceType: 2, resourceName: 'plain', configs }], validateOnly: false };
      // Broker 3 can search the partition, but the change waits for its link to the controller.
      network.block(...link);
      const altered = client.callNode(3, apis.alterConfigs, request);
      await process.sleep(500);
      await producer.send({ ...record, topic: 'plain' });
      network.open(...link);
      return await altered;
    });
    assert.match(responses[0]?.errorMessage ?? '', /partition 0 already has records/);
    cluster.sweep.run(1_000);
    assert.equal(cluster.node(1).services?.topicConfigs.scheduledOf('plain'), null);
  }));
