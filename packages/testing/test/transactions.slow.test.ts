/**
 * Tests transactions on real brokers with both protocol versions, including coordinator failures and feature level changes.
 */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import {
  Cluster,
  Consumer,
  describeGroup,
  describeTransaction,
  fetchOffsets,
  GroupConsumer,
  listOffsets,
  listTransactions,
  Producer,
  TransactionalProducer,
  updateFeatures,
} from '@jackdaw/client';
import { startCluster, type ClusterOptions, type TestCluster } from '../src/index.ts';

async function clusterFor(t: TestContext, options: ClusterOptions): Promise<TestCluster> {
  const cluster = await startCluster({ ...options, config: { 'transaction.state.log.num.partitions': '4' } });
  t.after(() => cluster.stop());
  return cluster;
}

/** Returns the values that a `read_committed` consumer sees, up to the last stable offset. */
async function committedOf(cluster: TestCluster, topic: string): Promise<string[]> {
  const client = await Cluster.connect({ bootstrapServers: cluster.bootstrapServers });
  // EndTxn responds before the transaction markers are written.
  await cluster.waitFor('the markers', async () => {
    return (await listTransactions(client, { states: ['PrepareCommit', 'PrepareAbort'] })).length === 0;
  });
  const consumer = new Consumer(client, { isolationLevel: 'read_committed', maxWaitMs: 100 });
  try {
    const { partitions } = await client.topic(topic);
    const queries = partitions.map(({ partition }) => ({ topic, partition, at: 'latest' as const }));
    const ends = await listOffsets(client, queries, { isolationLevel: 'read_committed' });
    consumer.assign(partitions.map(({ partition }) => ({ topic, partition, start: 'earliest' as const })));
    const values: string[] = [];
    const isAtEnd = (): boolean => ends.every(({ partition, offset }) => (consumer.position(topic, partition) ?? -1) >= offset);
    for (const deadline = performance.now() + 20_000; !isAtEnd();) {
      assert.ok(performance.now() < deadline, `${values.length} records of ${topic}, and no end`);
      for (const { value } of await consumer.poll(100)) values.push(new TextDecoder().decode(value ?? undefined));
    }
    return values.toSorted();
  } finally {
    await consumer.close();
    await client.close();
  }
}

/** Awaits `waiting`, but fails if the background traffic ends first. */
async function duringTraffic(traffic: Promise<unknown>, waiting: Promise<void>): Promise<void> {
  const ended = traffic.then(() => Promise.reject(new Error('the traffic has ended')));
  await Promise.race([waiting, ended]);
}

function open(client: Cluster, transactionalId: string, transactionTimeoutMs = 60_000): Promise<TransactionalProducer> {
  return TransactionalProducer.open(client, { transactionalId, transactionTimeoutMs });
}

/** Sends one record to each of the partitions 0, 1 and 2. */
async function sendToAll(producer: TransactionalProducer, topic: string, value: string): Promise<void> {
  await Promise.all([0, 1, 2].map((partition) => producer.send({ topic, partition, value })));
}

for (const level of [0, 1, 2]) {
  test(`C8, C12: with transaction.version ${level}, transactions are atomic`, async (t) => {
    const cluster = await clusterFor(t, { topics: { orders: { partitions: 3 } } });
    const client = await cluster.client();
    if (level < 2) await updateFeatures(client, [{ name: 'transaction.version', level, downgrade: 'safe' }]);
    const producer = await open(client, 'one');
    for (const [i, isCommitted] of [true, false, true, true, false].entries()) {
      producer.begin();
      await sendToAll(producer, 'orders', `${i}`);
      await producer.sendOffsets('readers', [{ topic: 'orders', partition: 0, offset: i }]);
      if (isCommitted) await producer.commit();
      else await producer.abort();
    }
    await producer.close();
    assert.deepEqual(await committedOf(cluster, 'orders'), ['0', '0', '0', '2', '2', '2', '3', '3', '3']);
    const [offset] = await fetchOffsets(client, 'readers');
    assert.equal(offset?.offset, 3);
  });
}

test('C10: a new coordinator completes the transactions of a killed one with the same outcome', async (t) => {
  const cluster = await clusterFor(t, { brokers: 3, topics: { orders: { partitions: 3 } } });
  const client = await Cluster.connect({ bootstrapServers: cluster.bootstrapServers, requestTimeoutMs: 5_000 });
  const producer = await open(client, 'steady');
  const expected: string[] = [];
  let isOver = false;
  const traffic = (async () => {
    for (let i = 0; !isOver; i++) {
      producer.begin();
      try {
        await sendToAll(producer, 'orders', `${i}`);
      } catch {
        await producer.abort();
        continue;
      }
      if (i % 3 === 0) await producer.abort();
      else {
        await producer.commit();
        expected.push(`${i}`, `${i}`, `${i}`);
      }
    }
  })();
  for (let round = 0; round < 3; round++) {
    const before = expected.length;
    await duringTraffic(
      traffic,
      cluster.waitFor('commits', async () => expected.length > before + 30),
    );
    const { coordinatorId } = await describeTransaction(client, 'steady');
    await cluster.broker(coordinatorId).kill();
    const after = expected.length;
    await duringTraffic(
      traffic,
      cluster.waitFor('commits without the coordinator', async () => expected.length > after + 15),
    );
    await cluster.broker(coordinatorId).start();
    await cluster.waitForIsr('orders', 3);
  }
  isOver = true;
  await traffic;
  await producer.close();
  await client.close();
  assert.deepEqual(await committedOf(cluster, 'orders'), expected.toSorted());
});

test('C10: a transaction that was open when every broker crashed can still be committed', async (t) => {
  const cluster = await clusterFor(t, { topics: { orders: { partitions: 3 } } });
  const client = await Cluster.connect({ bootstrapServers: cluster.bootstrapServers });
  const producer = await open(client, 'patient');
  producer.begin();
  await sendToAll(producer, 'orders', 'before');
  await cluster.broker(1).kill();
  await cluster.broker(1).start();
  await sendToAll(producer, 'orders', 'after');
  assert.deepEqual(await committedOf(cluster, 'orders'), []);
  await producer.commit();
  assert.deepEqual(await committedOf(cluster, 'orders'), ['after', 'after', 'after', 'before', 'before', 'before']);
  await producer.close();
  await client.close();
});

test('C11: an abandoned transaction is aborted after its timeout, which unblocks consumers', async (t) => {
  const cluster = await clusterFor(t, { topics: { orders: { partitions: 3 } } });
  const client = await cluster.client();
  const gone = await open(client, 'gone', 1_000);
  gone.begin();
  await sendToAll(gone, 'orders', 'lost');
  const producer = await open(client, 'here');
  producer.begin();
  await sendToAll(producer, 'orders', 'kept');
  await producer.commit();
  assert.deepEqual(await committedOf(cluster, 'orders'), [], 'the open transaction holds readers up');
  await cluster.waitFor('the abort', async () => (await committedOf(cluster, 'orders')).length > 0);
  assert.deepEqual(await committedOf(cluster, 'orders'), ['kept', 'kept', 'kept']);
  await assert.rejects(gone.commit(), { name: 'KafkaError' });
  await producer.close();
});

test('C15: exactly one of several concurrent producers with the same transactional id survives', async (t) => {
  const cluster = await clusterFor(t, { topics: { orders: { partitions: 3 } } });
  const client = await cluster.client();
  const producers = await Promise.all(Array.from({ length: 5 }, () => open(client, 'contested')));
  const outcomes = await Promise.allSettled(
    producers.map(async (producer, i) => {
      producer.begin();
      await sendToAll(producer, 'orders', `${i}`);
      await producer.commit();
      return `${i}`;
    }),
  );
  const survivors = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? [outcome.value] : []));
  assert.equal(survivors.length, 1, JSON.stringify(outcomes.map(String)));
  const [survivor] = survivors;
  assert.deepEqual(await committedOf(cluster, 'orders'), [survivor, survivor, survivor]);
});

test('C6, C13: changing transaction.version under load loses and duplicates nothing', async (t) => {
  const cluster = await clusterFor(t, { brokers: 3, topics: { orders: { partitions: 3 } } });
  const client = await cluster.client();
  await updateFeatures(client, [{ name: 'transaction.version', level: 0, downgrade: 'safe' }]);
  const expected: string[] = [];
  let isOver = false;
  const work = async (name: string): Promise<void> => {
    for (let i = 0; !isOver; i++) {
      // Open a new producer every few transactions, so that it picks up the current feature level.
      const producer = await open(client, name);
      for (let j = 0; j < 5; j++) {
        producer.begin();
        const value = `${name}-${i}-${j}`;
        await sendToAll(producer, 'orders', value);
        if (j === 2) await producer.abort();
        else {
          await producer.commit();
          expected.push(value, value, value);
        }
      }
      await producer.close();
    }
  };
  const traffic = Promise.all([work('a'), work('b')]);
  for (const [level, downgrade] of [[2], [0, 'safe'], [2]] as const) {
    const before = expected.length;
    await duringTraffic(
      traffic,
      cluster.waitFor('commits', async () => expected.length > before + 60),
    );
    await updateFeatures(client, [{ name: 'transaction.version', level, ...(downgrade === undefined ? {} : { downgrade }) }]);
  }
  const before = expected.length;
  await duringTraffic(
    traffic,
    cluster.waitFor('commits at the last level', async () => expected.length > before + 60),
  );
  isOver = true;
  await traffic;
  assert.deepEqual(await committedOf(cluster, 'orders'), expected.toSorted());
});

test('C12: a new member resumes from the offsets of a transaction that was open when it joined', async (t) => {
  const cluster = await clusterFor(t, { topics: { orders: { partitions: 1 } } });
  const client = await cluster.client();
  const plain = new Producer(client, {});
  for (const value of ['0', '1', '2']) await plain.send({ topic: 'orders', value });
  await plain.close();
  const producer = await open(client, 'copier');
  producer.begin();
  await producer.sendOffsets('copiers', [{ topic: 'orders', partition: 0, offset: 2 }]);
  const options = { groupId: 'copiers', groupInstanceId: 'one', topics: ['orders'], autoOffsetReset: 'earliest' } as const;
  const member = new GroupConsumer(client, { ...options, autoCommit: false });
  const records = member.poll(30_000);
  await cluster.waitFor('the member', async () => (await describeGroup(client, 'copiers')).group?.state === 'Stable');
  await producer.commit();
  assert.deepEqual(
    (await records).map(({ offset }) => offset),
    [2],
  );
  // A new instance replaces the static member, so the old one's transactional offset commit is fenced.
  const successor = new GroupConsumer(client, { ...options, autoCommit: false });
  assert.equal((await successor.poll(30_000)).length, 1);
  producer.begin();
  const fenced = producer.sendOffsets('copiers', [{ topic: 'orders', partition: 0, offset: 3 }], member.member);
  await assert.rejects(fenced, { codeName: 'FENCED_INSTANCE_ID' });
  await producer.abort();
  await Promise.all([member.close(), successor.close(), producer.close()]);
});

test('metrics reflect an open transaction and its completion', async (t) => {
  const cluster = await startCluster({ topics: ['orders'], config: { 'admin.port': 0 } });
  t.after(() => cluster.stop());
  const shows = async (line: string): Promise<boolean> => {
    const page = await fetch(`http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/metrics`);
    return (await page.text()).split('\n').includes(line);
  };
  const producer = await open(await cluster.client(), 'watched');
  producer.begin();
  await producer.send({ topic: 'orders', partition: 0, value: 'open' });
  for (const line of [
    'jackdaw_transaction_ids{state="Ongoing"} 1',
    'kafka_cluster_partition_laststableoffsetlag{topic="orders",partition="0"} 1',
  ])
    await cluster.waitFor(line, () => shows(line));
  await producer.commit();
  for (const line of [
    'jackdaw_transactions_ended_total{outcome="committed"} 1',
    'kafka_cluster_partition_laststableoffsetlag{topic="orders",partition="0"} 0',
  ])
    await cluster.waitFor(line, () => shows(line));
  await producer.close();
});

test('a producer whose cluster was closed backs off while it cannot add a partition', async (t) => {
  const cluster = await clusterFor(t, { topics: ['orders'] });
  await updateFeatures(await cluster.client(), [{ name: 'transaction.version', level: 1, downgrade: 'safe' }]);
  const client = await Cluster.connect({ bootstrapServers: cluster.bootstrapServers });
  const options = { transactionalId: 'one', lingerMs: 50, deliveryTimeoutMs: 1_000 };
  const producer = await TransactionalProducer.open(client, options);
  await client.topic('orders');
  const lookups = t.mock.method(client, 'coordinatorOf');
  producer.begin();
  const failure = assert.rejects(producer.send({ topic: 'orders', partition: 0, value: 'late' }));
  await client.close();
  await failure;
  const attempts = lookups.mock.callCount();
  assert.ok(attempts > 0 && attempts < 20, `${attempts} attempts`);
});
