/**
 * Tests that losing the broker's own state does not harm later writes to an intact topic, by issuing a producer id or epoch twice
 * or by committing a forgotten transaction (C3, C4).
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { Consumer, createTopics, electLeaders, Producer, TransactionalProducer } from '@jackdaw/client';
import { inOwnTurn } from '../../src/kernel/own-turn.ts';
import { SweepCluster } from '../../src/sweep/sweep-cluster.ts';

const target = { topic: 'events', partition: 0 };
const stateTopic = '__transaction_state';
const stateSegment = `/data/${stateTopic}-0/00000000000000000000.log`;

function withCluster(brokers: 1 | 3, work: (sweep: SweepCluster) => void): Promise<void> {
  return inOwnTurn(() => {
    const settings = {
      'transaction.state.log.replication.factor': String(Math.min(2, brokers)),
      'transaction.state.log.min.isr': '1',
    };
    const sweep = new SweepCluster({ replicas: brokers, seed: 1, wallOffsetMs: 0, minIsr: 1, settings });
    try {
      for (const { id } of sweep.cluster.nodes) sweep.cluster.node(id).start();
      sweep.until('the brokers start', () => sweep.cluster.nodes.every(({ broker }) => broker !== null));
      work(sweep);
      assert.deepEqual(sweep.cluster.fatals, []);
    } finally {
      sweep.close();
    }
  });
}

function create(sweep: SweepCluster, brokerId: number): void {
  sweep.withClient('create', (connection) => createTopics(connection, [{ name: target.topic, assignments: [[brokerId]] }]));
}

function stop(sweep: SweepCluster, id: number): void {
  sweep.cluster.node(id).stop();
  sweep.until('a broker stops', () => !sweep.cluster.node(id).isRunning);
}

function start(sweep: SweepCluster, id: number): void {
  sweep.cluster.node(id).start();
  sweep.until('a broker starts', () => sweep.cluster.node(id).broker !== null);
}

/** Runs a new producer with one transaction, which stays open if the value is `open`. */
function transact(sweep: SweepCluster, value: string): void {
  sweep.withClient('transact', async (connection) => {
    const producer = await TransactionalProducer.open(connection, { transactionalId: 'app' });
    producer.begin();
    await producer.send({ ...target, value });
    if (value !== 'open') await producer.commit();
  });
  sweep.run(500);
}

/** Reads the committed values up to `last`. */
function readAll(sweep: SweepCluster): string[] {
  return sweep.withClient('consume', async (connection) => {
    const consumer = new Consumer(connection, { maxWaitMs: 100, isolationLevel: 'read_committed' });
    consumer.assign([{ ...target, start: 'earliest' }]);
    const found: string[] = [];
    while (!found.includes('last'))
      for (const { value } of await consumer.poll(200)) found.push(Buffer.from(value ?? []).toString());
    return found;
  });
}

const stateOf = ({ cluster }: SweepCluster) => cluster.image?.topicByName(stateTopic)?.partitions.get(0) ?? assert.fail();

for (const forgotten of ['second', 'open']) {
  const expected = forgotten === 'open' ? ['first', 'last'] : ['first', 'second', 'last'];
  const what = forgotten === 'open' ? 'an open transaction' : 'a producer epoch';

  test(`C3: a sole coordinator that has lost ${what} commits exactly the later records`, () =>
    withCluster(1, (sweep) => {
      create(sweep, 1);
      transact(sweep, 'first');
      const { disk } = sweep.victim;
      const intactBytes = disk.contentOf(stateSegment)?.length ?? assert.fail();
      transact(sweep, forgotten);
      stop(sweep, 1);
      const file = disk.open(stateSegment, 'write');
      disk.truncate(file, intactBytes);
      disk.close(file);
      start(sweep, 1);
      stop(sweep, 1);
      start(sweep, 1);
      transact(sweep, 'last');
      assert.deepEqual(readAll(sweep), expected);
      assert.ok(sweep.lines.some((line) => line.includes('the transaction log may have lost records')));
    }));
}

test('C3: an unclean election of the transaction log does not issue a producer epoch twice', () =>
  withCluster(3, (sweep) => {
    sweep.withClient('initialize', async (connection) => {
      await TransactionalProducer.open(connection, { transactionalId: 'other' });
    });
    const [leader = 0, follower = 0] = stateOf(sweep).replicas;
    create(sweep, 6 - leader - follower);
    transact(sweep, 'first');
    stop(sweep, follower);
    transact(sweep, 'second');
    stop(sweep, leader);
    start(sweep, follower);
    sweep.until('the follower is unfenced', () => sweep.cluster.image?.brokers.get(follower)?.fenced === false);
    sweep.withClient('elect', (connection) => electLeaders(connection, 'unclean', [{ topic: stateTopic, partition: 0 }]));
    sweep.until('the follower leads', () => stateOf(sweep).leader === follower);
    transact(sweep, 'last');
    assert.deepEqual(readAll(sweep), ['first', 'second', 'last']);
    assert.ok(sweep.lines.some((line) => line.includes('producer id retired')));
  }));

test('C4: a sole voter whose metadata was removed refuses to start, so it cannot reissue producer ids', () =>
  withCluster(1, (sweep) => {
    create(sweep, 1);
    sweep.withClient('produce', (connection) => new Producer(connection).send({ ...target, value: 'v' }));
    assert.equal(sweep.cluster.image?.nextProducerId, 1_000);
    stop(sweep, 1);
    sweep.victim.database.wipe();
    sweep.cluster.node(1).start();
    sweep.until('the start fails', () => sweep.cluster.fatals.length > 0);
    assert.equal(sweep.cluster.node(1).broker, null);
    assert.match(inspect(sweep.cluster.fatals.splice(0)), /MissingMetadata/);
  }));

test('C4: producer ids skip ahead after the metadata may have lost writes, even if the node restarts first', (context) =>
  withCluster(1, (sweep) => {
    const produce = (): number => {
      sweep.withClient('produce', (connection) => new Producer(connection).send({ ...target, value: 'v' }));
      return sweep.cluster.image?.nextProducerId ?? assert.fail();
    };
    create(sweep, 1);
    assert.equal(produce(), 1_000);
    stop(sweep, 1);
    const { database } = sweep.victim;
    const open = database.open.bind(database);
    const openWithoutSyncMark: typeof open = async (process) => Object.assign(await open(process), { mayHaveLostWrites: true });
    context.mock.method(database, 'open', openWithoutSyncMark, { times: 1 });
    start(sweep, 1);
    stop(sweep, 1);
    start(sweep, 1);
    assert.ok(produce() > 1e12);
  }));
