/** Tests a broker that restarts with its clock a year off, which no jump detection can notice (B19). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commitOffsets, createTopics, fetchOffsets, Producer } from '@jackdaw/client';
import { inOwnTurn } from '../../src/kernel/own-turn.ts';
import { SweepCluster } from '../../src/sweep/sweep-cluster.ts';

const yearMs = 365 * 86_400_000;
const retentionMs = 120_000;

function withWrongClock(
  replicas: 1 | 3,
  offsetMs: number,
  check: (sweep: SweepCluster, startOffsets: () => unknown[]) => void,
): Promise<void> {
  return inOwnTurn(() => {
    const settings = {
      'log.retention.ms': String(retentionMs),
      'offsets.retention.minutes': '60',
      'offsets.retention.check.interval.ms': '1000',
      'offsets.topic.num.partitions': '3',
    };
    const sweep = new SweepCluster({ replicas, seed: 1, wallOffsetMs: 0, isCombined: true, settings });
    const { cluster, victim } = sweep;
    try {
      for (const node of cluster.nodes) node.start();
      sweep.until('the brokers start', () => cluster.nodes.every(({ broker }) => broker !== null));
      sweep.withClient('write', async (connection) => {
        await createTopics(connection, [{ name: 'orders', assignments: [cluster.nodes.map(({ id }) => id)] }]);
        await new Producer(connection).send({ topic: 'orders', partition: 0, key: null, value: 'value' });
      });
      sweep.run(2_000);
      victim.kill('killed', 'processOnly');
      victim.clockFault.wallOffsetMs = offsetMs;
      victim.start();
      sweep.until('broker 1 leads again', () => sweep.isLedByVictim);
      sweep.run(10_000);
      check(sweep, () => cluster.nodes.map(({ services }) => services?.logManager.get('orders', 0)?.logStartOffset));
    } finally {
      sweep.close();
    }
  });
}

test("B19: a broker that starts with its clock ahead deletes records by the other nodes' time", () =>
  withWrongClock(3, yearMs, (sweep, startOffsets) => {
    assert.deepEqual(startOffsets(), [0, 0, 0]);
    sweep.run(retentionMs);
    assert.deepEqual(startOffsets(), [1, 1, 1]);
  }));

test('B19: what a broker stores while its clock is behind does not expire when the clock is corrected', () =>
  withWrongClock(3, -yearMs, (sweep) => {
    const { cluster, victim } = sweep;
    const groups = ['a', 'b', 'c'];
    const partition = { topic: 'stamped', partition: 0 };
    sweep.withClient('write', async (connection) => {
      const assignments = [cluster.nodes.map(({ id }) => id)];
      await createTopics(connection, [{ name: 'stamped', assignments, configs: { 'message.timestamp.type': 'LogAppendTime' } }]);
      await new Producer(connection).send({ ...partition, key: null, value: 'value' });
      for (const group of groups) await commitOffsets(connection, group, { offsets: [{ ...partition, offset: 1 }] });
    });
    sweep.run(2_000);
    victim.kill('killed', 'processOnly');
    victim.clockFault.wallOffsetMs = 0;
    victim.start();
    sweep.run(retentionMs / 2);
    assert.deepEqual(
      cluster.nodes.map(({ services }) => services?.logManager.get('stamped', 0)?.logStartOffset),
      [0, 0, 0],
    );
    sweep.withClient('read', async (connection) => {
      for (const group of groups) assert.equal((await fetchOffsets(connection, group, [partition]))[0]?.offset, 1, group);
    });
  }));

test('a lone broker deletes records by its own clock', () =>
  withWrongClock(1, yearMs, (_sweep, startOffsets) => assert.deepEqual(startOffsets(), [1])));
