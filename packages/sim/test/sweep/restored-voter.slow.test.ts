/**
 * Tests a cluster in which one voter is restored from an old copy while a second one lags, so that only the third has the
 * newest metadata.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTopics, Producer } from '@jackdaw/client';
import { inOwnTurn } from '../../src/kernel/own-turn.ts';
import { SweepCluster } from '../../src/sweep/sweep-cluster.ts';

const segment = `/data/recent-0/${'0'.repeat(20)}.log`;

/** Calls `work` with all nodes stopped. Node 1 has been restored, and only node 2 knows the topic `recent`. */
function withRestoredVoter(seed: number, work: (sweep: SweepCluster) => void): Promise<void> {
  return inOwnTurn(() => {
    const sweep = new SweepCluster({ replicas: 3, seed, wallOffsetMs: 0, isCombined: true });
    const { cluster, victim } = sweep;
    try {
      for (const node of cluster.nodes) node.start();
      sweep.until('the brokers start', () => cluster.nodes.every(({ broker }) => broker !== null));
      sweep.run(2_000);
      const copy = { disk: victim.disk.cloneDurable(), database: victim.database.image() };
      cluster.node(3).kill('killed', 'processOnly');
      sweep.run(5_000);
      sweep.withClient('write', async (connection) => {
        await createTopics(connection, [{ name: 'recent', assignments: [[1, 2]] }]);
        await new Producer(connection).send({ topic: 'recent', partition: 0, key: null, value: 'value' });
      });
      sweep.run(2_000);
      for (const node of cluster.nodes) if (node.isRunning) node.kill('killed', 'processOnly');
      victim.copyDisksOf(copy);
      work(sweep);
      assert.deepEqual(cluster.fatals, []);
    } finally {
      sweep.close();
    }
  });
}

test('the intact voter is elected if it starts shortly after a restored and a lagging one', async () => {
  for (const seed of [1, 2, 3]) {
    await withRestoredVoter(seed, (sweep) => {
      for (const id of [1, 3]) sweep.cluster.node(id).start();
      sweep.run(500);
      sweep.cluster.node(2).start();
      sweep.until(
        'all replicas are in sync',
        () => sweep.cluster.image?.topicByName('recent') !== undefined && sweep.isLedByVictim,
      );
      sweep.until('the restored broker has the record', () => (sweep.victim.disk.contentOf(segment)?.length ?? 0) > 0);
    });
  }
});

test('an intact voter that finds a leader with rolled-back metadata reports it and keeps its data', async () => {
  for (const seed of [1, 2, 3]) {
    await withRestoredVoter(seed, (sweep) => {
      const intact = sweep.cluster.node(2);
      // The hard state is left out, because its term may advance before the first conflicting entry arrives.
      const stored = () => [
        [...intact.database.content()].filter(([key]) => key !== 'hard'),
        Uint8Array.from(intact.disk.contentOf(segment) ?? assert.fail()),
      ];
      const before = stored();
      for (const id of [1, 3]) sweep.cluster.node(id).start();
      sweep.run(10_000);
      intact.start();
      sweep.run(20_000);
      assert.equal(sweep.lines.filter((line) => line.includes('lacks metadata that this node has committed')).length, 1);
      assert.deepEqual(stored(), before);
    });
  }
});
