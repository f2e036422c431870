/**
 * Tests that a corrupt batch is repaired no matter which reader finds it, and that the reader then continues (B3). With three
 * replicas nothing may be lost, and with one replica only that batch.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  alterReassignments,
  Consumer,
  createTopics,
  deleteRecords,
  listOffsets,
  Producer,
  type ProducerRecord,
} from '@jackdaw/client';
import type { MemoryFs } from '@jackdaw/log';
import { inOwnTurn } from '../../src/kernel/own-turn.ts';
import { SweepCluster } from '../../src/sweep/sweep-cluster.ts';

const target = { topic: 'events', partition: 0 };
const values = (count: number, from = 0) => Array.from({ length: count }, (_, i) => `value-${from + i}.`);

function withCluster(brokers: 1 | 3, work: (sweep: SweepCluster) => void): Promise<void> {
  return inOwnTurn(() => {
    const sweep = new SweepCluster({ replicas: brokers, seed: 1, wallOffsetMs: 0, minIsr: 1 });
    try {
      for (const node of sweep.cluster.nodes) node.start();
      sweep.until('the brokers start', () => sweep.cluster.nodes.every(({ broker }) => broker !== null));
      work(sweep);
      assert.deepEqual(sweep.cluster.fatals, []);
    } finally {
      sweep.close();
    }
  });
}

/** Creates a topic that is led by broker 1, and rolls a segment for each of the records that `produce` sends. */
function create(sweep: SweepCluster, name: string, replicas: number, configs: Record<string, string> = {}): void {
  const topic = { name, assignments: [[1, 2, 3].slice(0, replicas)], configs: { 'segment.ms': '100', ...configs } };
  const [created] = sweep.withClient('create', (connection) => createTopics(connection, [topic]));
  assert.equal(created?.error, undefined);
  sweep.until('broker 1 leads', () => sweep.isLedByVictim);
}

function produce(sweep: SweepCluster, batch: (string | null)[], more: Partial<ProducerRecord> = {}): void {
  sweep.withClient('produce', async (connection, client) => {
    const producer = new Producer(connection);
    for (const value of batch) {
      await producer.send({ ...target, key: value, value, timestamp: Math.floor(sweep.wallMs), ...more });
      await client.sleep(200);
    }
  });
}

/** Reads the topic up to the record with the value `last`. */
function readUntil(sweep: SweepCluster, last: string): string[] {
  return sweep.withClient('consume', async (connection) => {
    const consumer = new Consumer(connection, { maxWaitMs: 100 });
    consumer.assign([{ ...target, start: 'earliest' }]);
    const found: string[] = [];
    while (!found.includes(last))
      for (const { value } of await consumer.poll(200)) if (value !== null) found.push(Buffer.from(value).toString());
    return found;
  });
}

/** Finds the first occurrence of `text` in the topic's segments. Returns the path and the position. */
function locate(disk: MemoryFs, topic: string, text: string): [string, number] | null {
  const directory = `/data/${topic}-0`;
  for (const name of disk.list(directory).toSorted()) {
    const path = `${directory}/${name}`;
    const position = name.endsWith('.log') ? Buffer.from(disk.contentOf(path) ?? []).indexOf(text) : -1;
    if (position >= 0) return [path, position];
  }
  return null;
}

/** Flips two bits, because one would be corrected in a small control batch. */
function corrupt(sweep: SweepCluster, topic: string, text: string): void {
  const found = locate(sweep.victim.disk, topic, text);
  assert.ok(found !== null, `${topic} contains ${text}`);
  for (const bit of [0, 1]) sweep.victim.disk.flipBit(found[0], found[1] * 8 + bit);
}

function stop(sweep: SweepCluster, id: number): void {
  const node = sweep.cluster.node(id);
  node.stop();
  sweep.until('a broker stops', () => !node.isRunning);
}

/** Damages a batch while broker 1 is cleanly stopped, so that only a read can find it. */
function restartWithDamage(sweep: SweepCluster, topic: string, text: string): void {
  stop(sweep, 1);
  corrupt(sweep, topic, text);
  sweep.victim.start();
  sweep.until('broker 1 starts', () => sweep.victim.broker !== null);
}

const partitionOf = ({ cluster }: SweepCluster) => cluster.image?.topicByName(target.topic)?.partitions.get(0);
const hasLogged = ({ lines }: SweepCluster, text: string) => lines.some((line) => line.includes(text));

function schedule(sweep: SweepCluster, replicas: number): void {
  create(sweep, 'events', replicas);
  create(sweep, 'later', replicas, { 'jackdaw.schedule.enable': 'true' });
  const headers = [
    { key: 'deliver-after', value: '15s' },
    { key: 'deliver-to', value: 'events' },
  ];
  produce(sweep, values(4), { topic: 'later', headers });
}

for (const replicas of [1, 3] as const) {
  for (const [what, text] of Object.entries({ record: 'value-0.', 'control batch': 'written' })) {
    test(`B3: a schedule topic with replication factor ${replicas} delivers after a corrupt ${what}`, () =>
      withCluster(replicas, (sweep) => {
        schedule(sweep, replicas);
        restartWithDamage(sweep, 'later', text);
        assert.deepEqual(readUntil(sweep, 'value-3.'), replicas === 1 ? values(3, 1) : values(4));
        assert.ok(hasLogged(sweep, 'corrupt batch on disk'));
      }));
  }

  test(`B3: a timestamp search with replication factor ${replicas} continues after a corrupt batch in a later segment`, () =>
    withCluster(replicas, (sweep) => {
      create(sweep, 'events', replicas);
      produce(sweep, values(2));
      const at = { timestamp: Math.floor(sweep.wallMs) };
      produce(sweep, values(3, 2));
      restartWithDamage(sweep, 'events', 'value-2.');
      sweep.until('broker 1 leads', () => sweep.isLedByVictim);
      const [found] = sweep.withClient('search', (connection) => listOffsets(connection, [{ ...target, at }]));
      assert.equal(found?.offset, replicas === 1 ? 3 : 2);
    }));
}

test('B3: a pending record that is damaged after its schedule was loaded does not block the others', () =>
  withCluster(1, (sweep) => {
    schedule(sweep, 1);
    stop(sweep, 1);
    sweep.victim.start();
    sweep.run(5_000);
    corrupt(sweep, 'later', 'value-1.');
    assert.deepEqual(readUntil(sweep, 'value-3.'), values(4).toSpliced(1, 1));
  }));

test('B3: the search for due records of a delayed topic reports a corrupt batch', () =>
  withCluster(1, (sweep) => {
    create(sweep, 'events', 1, { 'jackdaw.delivery.delay.ms': '15000', 'message.timestamp.type': 'LogAppendTime' });
    produce(sweep, values(4));
    restartWithDamage(sweep, 'events', 'value-0.');
    sweep.until('the batch is dropped', () => hasLogged(sweep, 'offsets 0-0 are lost'));
    assert.deepEqual(readUntil(sweep, 'value-3.'), values(3, 1));
  }));

test('B3: a consumer gets past corrupt batches in consecutive segments', () =>
  withCluster(1, (sweep) => {
    create(sweep, 'events', 1);
    produce(sweep, values(5));
    corrupt(sweep, 'events', 'value-1.');
    restartWithDamage(sweep, 'events', 'value-2.');
    assert.deepEqual(readUntil(sweep, 'value-4.'), values(5).toSpliced(1, 2));
  }));

for (const replicas of [[2], [1, 2, 3]]) {
  test(`B3: a sole replica with a corrupt batch can be reassigned to brokers ${replicas.join(', ')}`, () =>
    withCluster(3, (sweep) => {
      create(sweep, 'events', 1);
      produce(sweep, values(5));
      restartWithDamage(sweep, 'events', 'value-2.');
      sweep.withClient('reassign', (connection) => alterReassignments(connection, [{ ...target, replicas }]));
      sweep.until(
        'the reassignment ends',
        () =>
          partitionOf(sweep)
            ?.isr.toSorted((a, b) => a - b)
            .join() === replicas.join(),
      );
      assert.deepEqual(readUntil(sweep, 'value-4.'), values(5).toSpliced(2, 1));
      assert.ok(hasLogged(sweep, 'offsets 2-2 are lost'));
    }));
}

test('B3: a sole replica can be reassigned although its log starts in the middle of a corrupt batch', () =>
  withCluster(3, (sweep) => {
    create(sweep, 'events', 1);
    sweep.withClient('produce one batch', async (connection, client) => {
      const producer = new Producer(connection);
      await Promise.all(values(3).map((value) => producer.send({ ...target, value })));
      await client.sleep(200);
    });
    produce(sweep, values(2, 3));
    sweep.withClient('delete', (connection) => deleteRecords(connection, [{ ...target, beforeOffset: 1 }]));
    restartWithDamage(sweep, 'events', 'value-2.');
    sweep.withClient('reassign', (connection) => alterReassignments(connection, [{ ...target, replicas: [1, 2, 3] }]));
    sweep.until('the reassignment ends', () => partitionOf(sweep)?.isr.length === 3);
    assert.deepEqual(readUntil(sweep, 'value-4.'), values(2, 3));
  }));

test('B3: a corrupt batch is not dropped while a stopped replica of a pending reassignment has it', () =>
  withCluster(3, (sweep) => {
    create(sweep, 'events', 1);
    produce(sweep, values(5));
    stop(sweep, 3);
    sweep.withClient('reassign', (connection) => alterReassignments(connection, [{ ...target, replicas: [1, 2, 3] }]));
    sweep.until('broker 2 is in sync', () => partitionOf(sweep)?.isr.length === 2);
    stop(sweep, 2);
    restartWithDamage(sweep, 'events', 'value-2.');
    sweep.cluster.node(3).start();
    sweep.run(10_000);
    assert.ok(hasLogged(sweep, 'reads stop at the corrupt batch'));
    sweep.cluster.node(2).start();
    assert.deepEqual(readUntil(sweep, 'value-4.'), values(5));
  }));

test('B3: records that only the corrupt replica has survive, although they are above its saved high watermark', () =>
  withCluster(3, (sweep) => {
    create(sweep, 'events', 3, { 'segment.ms': '600000' });
    produce(sweep, values(3));
    stop(sweep, 2);
    stop(sweep, 3);
    const checkpoint = () => Buffer.from(sweep.victim.disk.contentOf('/data/replication-offset-checkpoint') ?? []).toString();
    sweep.until('the high watermark is saved', () => checkpoint().includes('events 0 3'));
    sweep.withClient('produce', (connection) => {
      const producer = new Producer(connection);
      return Promise.all(values(3, 3).map((value) => producer.send({ ...target, value })));
    });
    sweep.victim.kill('killed', 'processOnly');
    assert.ok(checkpoint().includes('events 0 3'));
    corrupt(sweep, 'events', 'value-1.');
    for (const id of [1, 2, 3]) sweep.cluster.node(id).start();
    sweep.until('all replicas are in sync', () => sweep.isLedByVictim && hasLogged(sweep, 'log was corrupt on disk'));
    sweep.run(5_000);
    assert.deepEqual(readUntil(sweep, 'value-5.'), values(6));
  }));

for (const holds of [true, false]) {
  test(`B3: a leader waits for a follower that is down, which ${holds ? 'has' : 'turns out to lack'} the corrupt batch`, () =>
    withCluster(3, (sweep) => {
      create(sweep, 'events', 3);
      produce(sweep, values(2));
      stop(sweep, 2);
      if (!holds) stop(sweep, 3);
      produce(sweep, values(1, 2));
      if (holds) stop(sweep, 3);
      produce(sweep, values(2, 3));
      restartWithDamage(sweep, 'events', 'value-2.');
      sweep.cluster.node(2).start();
      sweep.until('the corrupt batch is found', () => hasLogged(sweep, 'no other replica can take over'));
      sweep.run(5_000);
      assert.ok(!hasLogged(sweep, 'are lost'));
      sweep.cluster.node(3).start();
      sweep.until('all replicas are in sync', () => sweep.isLedByVictim);
      assert.deepEqual(readUntil(sweep, 'value-4.'), holds ? values(5) : values(5).toSpliced(2, 1));
    }));
}

for (const ending of ['crash', 'clean stop']) {
  test(`B3: a corrupt replica does not bring back a key whose tombstone was removed after its ${ending}`, () =>
    withCluster(3, (sweep) => {
      const compacted = { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0.01', 'delete.retention.ms': '500' };
      create(sweep, 'events', 3, { ...compacted, 'min.compaction.lag.ms': '4000', 'segment.ms': '3000' });
      produce(sweep, ['secret'], { key: 'deleted' });
      produce(sweep, values(1));
      produce(sweep, [null], { key: 'deleted' });
      if (ending === 'crash') sweep.victim.kill('killed', 'processOnly');
      else stop(sweep, 1);
      corrupt(sweep, 'events', 'value-0.');
      produce(sweep, values(100, 1));
      assert.equal(locate(sweep.cluster.node(2).disk, 'events', 'deleted'), null);
      sweep.victim.start();
      sweep.run(10_000);
      sweep.until('broker 1 leads', () => sweep.isLedByVictim);
      assert.deepEqual(readUntil(sweep, 'value-100.'), values(101));
    }));
}
