/** Tests brokers that restart without one of their disks. Only a disk that was replaced lets a last replica start empty. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTopics, electLeaders, Producer } from '@jackdaw/client';
import { inOwnTurn } from '../../src/kernel/own-turn.ts';
import { SweepCluster } from '../../src/sweep/sweep-cluster.ts';

const bothDisks = '/data,/more';

class Disks {
  readonly sweep: SweepCluster;
  /** A partition of `orders` that every one of its brokers has in `/more`. */
  readonly partition: number;

  constructor(sweep: SweepCluster, replicas: readonly number[]) {
    this.sweep = sweep;
    for (const node of sweep.cluster.nodes) node.start();
    sweep.until('the brokers start', () => sweep.cluster.image?.brokers.size === sweep.cluster.nodes.length);
    sweep.withClient('write', async (connection) => {
      await createTopics(connection, [{ name: 'orders', assignments: [[...replicas], [...replicas]] }]);
      const producer = new Producer(connection);
      for (const partition of [0, 1]) await producer.send({ topic: 'orders', partition, key: null, value: 'value' });
    });
    sweep.run(2_000);
    const isInMore = (id: number, partition: number): boolean =>
      sweep.cluster.node(id).services?.logManager.get('orders', partition)?.directory.startsWith('/more') === true;
    this.partition = [0, 1].find((one) => replicas.every((id) => isInMore(id, one))) ?? assert.fail('no partition is in /more');
  }

  /** The leader's log end offset, or null if the partition is offline. */
  endOffset(partition = this.partition): number | null {
    const { cluster } = this.sweep;
    const leader = cluster.image?.topicByName('orders')?.partitions.get(partition)?.leader ?? assert.fail();
    if (leader < 0) return null;
    return (
      cluster.node(leader).services?.logManager.get('orders', partition)?.logEndOffset ?? assert.fail('the leader has no log')
    );
  }

  restart(ids: readonly number[], logDirs: string): void {
    const nodes = ids.map((id) => this.sweep.cluster.node(id));
    for (const node of nodes) node.kill('killed', 'processOnly');
    for (const node of nodes) {
      node.settingOverrides = { 'log.dirs': logDirs };
      node.start();
    }
    this.sweep.run(20_000);
  }

  giveUp(): void {
    const partitions = [{ topic: 'orders', partition: this.partition }];
    const [outcome] = this.sweep.withClient('elect', (connection) => electLeaders(connection, 'unclean', partitions));
    assert.ifError(outcome?.error);
    this.sweep.run(5_000);
  }
}

function withDisks(options: { brokers: 1 | 3; replicas: number[]; seed?: number }, work: (disks: Disks) => void): Promise<void> {
  return inOwnTurn(() => {
    const { brokers, replicas, seed = 1 } = options;
    const settings = { 'log.dirs': bothDisks, 'metadata.log.dir': '/data' };
    const minIsr = Math.min(2, replicas.length);
    const sweep = new SweepCluster({ replicas: brokers, minIsr, seed, wallOffsetMs: 0, isCombined: true, settings });
    try {
      work(new Disks(sweep, replicas));
      assert.deepEqual(sweep.cluster.fatals, []);
    } finally {
      sweep.close();
    }
  });
}

test('a partition waits for a disk that is left out or misspelled, across restarts, while the others are served', () =>
  withDisks({ brokers: 1, replicas: [1] }, (disks) => {
    for (const logDirs of ['/data', '/data', '/data,/mroe']) {
      disks.restart([1], logDirs);
      assert.deepEqual([disks.endOffset(), disks.endOffset(1 - disks.partition)], [null, 1], logDirs);
    }
    disks.restart([1], bothDisks);
    assert.equal(disks.endOffset(), 1);
  }));

test('an unclean election gives up a disk that is no longer configured', () =>
  withDisks({ brokers: 1, replicas: [1] }, (disks) => {
    disks.restart([1], '/data');
    disks.giveUp();
    assert.equal(disks.endOffset(), 0);
    disks.restart([1], '/data');
    assert.equal(disks.endOffset(), 0);
    assert.deepEqual(
      disks.sweep.cluster.image?.brokers.get(1)?.logDirPaths.map(({ path }) => path),
      ['/data'],
    );
  }));

test('a partition on a replaced disk starts empty without a command', () =>
  withDisks({ brokers: 1, replicas: [1] }, (disks) => {
    const { victim } = disks.sweep;
    victim.kill('killed', 'processOnly');
    victim.disk.rename('/more', '/former');
    disks.restart([1], bothDisks);
    assert.equal(disks.endOffset(), 0);
  }));

test('a disk whose partitions have other replicas is retired without a command', () =>
  withDisks({ brokers: 3, replicas: [1, 2, 3] }, (disks) => {
    for (const id of [1, 2, 3]) disks.restart([id], '/data');
    assert.equal(disks.endOffset(), 1);
    assert.equal(disks.sweep.cluster.image?.topicByName('orders')?.partitions.get(disks.partition)?.isr.length, 3);
  }));

test('a replicated partition waits if all its brokers leave the disk out at once', async () => {
  for (const seed of [1, 2, 3, 4]) {
    await withDisks({ brokers: 3, replicas: [1, 2, 3], seed }, (disks) => {
      disks.restart([1, 2, 3], '/data');
      assert.equal(disks.endOffset(), null, `seed ${seed}`);
      if (seed % 2 === 0) disks.giveUp();
      else disks.restart([1, 2, 3], bothDisks);
      assert.equal(disks.endOffset(), seed % 2, `seed ${seed}`);
    });
  }
});
