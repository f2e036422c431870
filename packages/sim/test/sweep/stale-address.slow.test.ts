/**
 * Tests leader moves while a restarted broker is unreachable, like a pod whose old IP address is still cached.
 */
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { createTopics, Producer } from '@jackdaw/client';
import { inOwnTurn } from '../../src/kernel/own-turn.ts';
import { SweepCluster } from '../../src/sweep/sweep-cluster.ts';

const partitionOf = ({ cluster }: SweepCluster) => cluster.image?.topicByName('events')?.partitions.get(0);

/** Runs `work` once broker 1, the preferred leader, is back in the ISR, while no new connection reaches it. */
function withStaleAddress(work: (sweep: SweepCluster, refresh: () => void) => void): Promise<void> {
  return inOwnTurn(() => {
    const sweep = new SweepCluster({ replicas: 3, seed: 1, wallOffsetMs: 0, minIsr: 1 });
    const { cluster, victim } = sweep;
    try {
      for (const node of cluster.nodes) node.start();
      sweep.until('the brokers start', () => cluster.nodes.every(({ broker }) => broker !== null));
      sweep.withClient('create', (connection) => createTopics(connection, [{ name: 'events', assignments: [[1, 2, 3]] }]));
      victim.stop();
      sweep.until('broker 1 has stopped', () => !victim.isRunning);
      const { wires } = cluster.world;
      const dial = wires.dial.bind(wires);
      const stale = mock.method(wires, 'dial', (options: Parameters<typeof dial>[0]) =>
        dial(options.address.startsWith(`${victim.host}:`) ? { ...options, address: `${victim.host}:1` } : options),
      );
      victim.start();
      sweep.until('broker 1 is in sync', () => partitionOf(sweep)?.isr.length === 3);
      work(sweep, () => stale.mock.restore());
      assert.deepEqual(cluster.fatals, []);
    } finally {
      sweep.close();
    }
  });
}

test('the preferred replica leads again only when its followers can reach it', () =>
  withStaleAddress((sweep, refresh) => {
    sweep.run(30_000);
    assert.equal(partitionOf(sweep)?.leader, 2);
    refresh();
    sweep.until('broker 1 leads', () => sweep.isLedByVictim);
  }));

test('a stopping leader hands over to a replica that can be reached', () =>
  withStaleAddress((sweep) => {
    sweep.cluster.node(2).stop();
    sweep.until('broker 3 leads', () => partitionOf(sweep)?.leader === 3);
    sweep.withClient('produce', (connection) => new Producer(connection).send({ topic: 'events', key: null, value: 'x' }));
    assert.deepEqual(partitionOf(sweep)?.isr.toSorted(), [1, 3]);
  }));

test('a failover does not wait for the last replica to be reachable', () =>
  withStaleAddress((sweep) => {
    for (const id of [2, 3]) sweep.cluster.node(id).kill('killed', 'processOnly');
    sweep.until('broker 1 leads', () => partitionOf(sweep)?.leader === 1);
  }));

test('a broker that stays unreachable is reported, and no longer avoided', () =>
  withStaleAddress((sweep) => {
    sweep.run(120_000);
    sweep.until('broker 1 leads', () => partitionOf(sweep)?.leader === 1);
    assert.ok(sweep.lines.some((line) => line.includes('broker 1 has been unreachable at')));
  }));
