/**
 * Tests decommissioning a broker under produce load: `jackdaw broker drain`, a shutdown, then `jackdaw broker remove`.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { describeCluster, describeQuorum, listTopics, Producer } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { jackdaw, type Finished } from './jackdaw-process.ts';

let cluster: Awaited<ReturnType<typeof startCluster>>;

before(async () => {
  cluster = await startCluster({ brokers: 3, topics: { orders: { partitions: 6, replicationFactor: 2 } } });
});

after(() => cluster.stop());

function run(command: string): Promise<Finished> {
  return jackdaw([...command.split(' '), '-b', cluster.bootstrapServers]);
}

async function expectError(command: string, expected: RegExp): Promise<void> {
  const { code, stderr } = await run(command);
  assert.match(stderr, expected, command);
  assert.equal(code, 1, command);
}

async function replicasOn(id: number): Promise<number> {
  const partitions = (await listTopics(await cluster.client())).flatMap((topic) => topic.partitions);
  return partitions.filter(({ replicas }) => replicas.includes(id)).length;
}

test('draining and removing a broker under load causes no errors, losses or duplicates', { timeout: 120_000 }, async () => {
  const client = await cluster.client();
  const producer = new Producer(client, { deliveryTimeoutMs: 30_000 });
  const sent: string[] = [];
  let isStopped = false;
  const load = (async () => {
    while (!isStopped) {
      const value = String(sent.length);
      await producer.send({ topic: 'orders', partition: sent.length % 6, value });
      sent.push(value);
    }
  })();

  await expectError(
    'broker remove 3',
    /^error: BROKER_NOT_EMPTY: broker 3 still has \d+ replica\(s\)\nhint: .* broker drain 3 --watch/,
  );
  const before = await replicasOn(3);
  const planned = await run('broker drain 3 --dry-run');
  assert.match(planned.stdout, /^orders-\d +\S*3\S* +\S+ +planned$/m);
  assert.match(planned.stderr, /nothing was changed/);
  assert.equal(await replicasOn(3), before);

  const drained = await run('broker drain 3 --watch');
  assert.equal(drained.code, 0, drained.stderr);
  assert.match(drained.stderr, /broker 3: drained; stop it, then unregister it with `.* broker remove 3 /);
  assert.equal(await replicasOn(3), 0);
  await cluster.createTopic('late', { partitions: 4, replicationFactor: 2 });
  assert.equal(await replicasOn(3), 0, 'new topics pass it by');

  await expectError(
    'broker remove 3',
    /BROKER_RUNNING: broker 3 is running, and would register again immediately\nhint: stop it/,
  );
  await cluster.broker(3).stop();
  const removed = await run('broker remove 3 -y');
  assert.equal(removed.code, 0, removed.stderr);
  assert.match(removed.stderr, /^without node 3, nodes 1 and 2 are the only voters: .*add another voter with .* quorum add ID/);
  assert.match(removed.stderr, /node 3 is no longer a voter; the voters are 1, 2\nbroker 3 was removed/);
  const health = await run('cluster health --exit-code');
  assert.match(health.stdout, /At risk: +nodes 1 and 2 are the only voters: if one of them stops/);
  assert.equal(health.code, 0, 'all that there is works');
  assert.deepEqual(
    (await describeCluster(client)).brokers.map(({ nodeId }) => nodeId),
    [1, 2],
  );
  assert.deepEqual(
    (await describeQuorum(client)).voters.map(({ replicaId }) => replicaId),
    [1, 2],
  );

  isStopped = true;
  await load;
  await producer.close();
  assert.ok(sent.length > 100);
  const read = (await cluster.values('orders')).map(Number).toSorted((a, b) => a - b);
  assert.deepEqual(read, sent.map(Number));
});

test('unsafe or invalid drain and remove commands are rejected', async () => {
  await expectError('broker drain 9', /BROKER_ID_NOT_REGISTERED: broker 9 does not exist; the brokers are 1, 2/);
  await expectError('broker remove 9', /BROKER_ID_NOT_REGISTERED: broker 9 does not exist; the brokers are 1, 2/);
  await expectError(
    'broker drain 2',
    /NOT_ENOUGH_BROKERS: \S+ has 2 replica\(s\), one on broker 2, and only 1 other broker\(s\)/,
  );
  await expectError('broker drain 2 --cancel', /NOT_DRAINED: broker 2 is not being drained/);
  for (const topic of ['orders', 'late']) assert.equal((await run(`topic delete ${topic} --yes`)).code, 0);
  await expectError(
    'broker remove 2',
    /1 of 2 voters are running, and 2 are required\nhint: remove it from the quorum with `.* quorum remove 2 /,
  );
});

test('after a drain is cancelled, the broker receives its share of replicas again', async () => {
  await cluster.createTopic('single', { partitions: 6, replicationFactor: 1 });
  assert.equal((await run('broker drain 2 --watch')).code, 0);
  assert.equal(await replicasOn(2), 0);
  const { stderr } = await run('broker drain 2 --cancel');
  assert.match(stderr, /broker 2: drain cancelled; partitions will be rebalanced onto it/);
  await cluster.waitFor('broker 2 to have its share', async () => (await replicasOn(2)) === 3);
});
