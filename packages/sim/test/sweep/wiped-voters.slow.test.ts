/** Tests a cluster in which voters 1 and 2 lose their disks, so that voter 3 has the only copy of the data (E9). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recoverQuorum, rejoinQuorum, type Platform } from '@jackdaw/broker';
import { createTopics, Producer } from '@jackdaw/client';
import { writeFully } from '@jackdaw/log';
import { inOwnTurn } from '../../src/kernel/own-turn.ts';
import type { SimNode } from '../../src/node/sim-node.ts';
import { SweepCluster } from '../../src/sweep/sweep-cluster.ts';
import { DatabaseDisk } from '../../src/world/sim-database.ts';

const segment = `/data/old-0/${'0'.repeat(20)}.log`;
const formattedId = 'c3Vydml2b3JzLWNsdXN0ZQ';
const advice = 'jackdaw server recover-quorum';

function start(sweep: SweepCluster, ids: readonly number[]): void {
  for (const id of ids) sweep.cluster.node(id).start();
  sweep.until('the brokers start', () => ids.every((id) => sweep.cluster.node(id).broker !== null));
}

function killAll({ cluster }: SweepCluster): void {
  for (const node of cluster.nodes) node.kill('killed', 'processOnly');
}

function runCommand(sweep: SweepCluster, id: number, command: Parameters<SimNode['runCommand']>[0]): void {
  const node = sweep.cluster.node(id);
  void node.runCommand(command);
  sweep.until('the command ends', () => !node.isRunning);
}

/** The commands look for a file of LevelDB's, which the simulated database does not write. */
function addDatabaseFile({ fs }: Platform): void {
  fs.close(fs.open('/data/raft/CURRENT', 'write'));
}

function hasAdvised({ lines }: SweepCluster, id: number): boolean {
  return lines.some((line) => line.includes(`node${id}.`) && line.includes(advice));
}

/** Calls `work` with all nodes stopped. With a `clusterId`, the lost disks had been formatted with it. */
function withWipedVoters(seed: number, clusterId: string | null, work: (sweep: SweepCluster) => void): Promise<void> {
  return inOwnTurn(() => {
    const sweep = new SweepCluster({ replicas: 3, seed, wallOffsetMs: 0, isCombined: true });
    const { cluster, victim } = sweep;
    try {
      const empty = { disk: victim.disk.cloneDurable(), database: victim.database.image() };
      for (const nodeId of clusterId === null ? [] : [1, 2, 3]) {
        runCommand(sweep, nodeId, async (_config, { fs }) => {
          fs.makeDirectory('/data');
          const text = `version=1\ncluster.id=${clusterId}\nnode.id=${nodeId}\ndirectory.id=${nodeId}${'A'.repeat(21)}\n`;
          const file = fs.open('/data/meta.properties', 'write');
          writeFully(fs, file, [Buffer.from(text)], 0);
          fs.close(file);
        });
      }
      start(sweep, [1, 2, 3]);
      sweep.withClient('write', async (connection) => {
        await createTopics(connection, [{ name: 'old', assignments: [[1, 2, 3]] }]);
        await new Producer(connection).send({ topic: 'old', partition: 0, key: null, value: 'value' });
      });
      sweep.run(2_000);
      killAll(sweep);
      for (const id of [1, 2]) cluster.node(id).copyDisksOf(empty);
      work(sweep);
      assert.deepEqual(cluster.fatals, []);
    } finally {
      sweep.close();
    }
  });
}

/** Starts the survivor once without its disks, so that every voter says that it is empty. */
function formEmptyCluster(sweep: SweepCluster): void {
  const [wiped, survivor] = [sweep.cluster.node(1), sweep.cluster.node(3)];
  const kept = { disk: survivor.disk.cloneDurable(), database: survivor.database.image() };
  survivor.copyDisksOf({ disk: wiped.disk.cloneDurable(), database: wiped.database.image() });
  start(sweep, [1, 2, 3]);
  sweep.until('the empty cluster forms', () => sweep.cluster.image?.brokers.size === 3);
  survivor.kill('killed', 'processOnly');
  survivor.copyDisksOf(kept);
  sweep.run(10_000);
}

/** Follows the survivor's advice, and expects its record on every broker. */
function expectRecovery(sweep: SweepCluster, rejoiningIds: readonly number[]): void {
  const record = Uint8Array.from(sweep.cluster.node(3).disk.contentOf(segment) ?? assert.fail());
  assert.ok(record.length > 0);
  killAll(sweep);
  runCommand(sweep, 3, async (config, platform) => {
    addDatabaseFile(platform);
    await recoverQuorum(config, platform, async () => true);
  });
  for (const id of rejoiningIds) {
    runCommand(sweep, id, async (config, platform) => {
      addDatabaseFile(platform);
      await rejoinQuorum(config, platform, async () => undefined);
    });
    // The command has renamed the database's directory.
    sweep.cluster.node(id).database = new DatabaseDisk(() => 1);
  }
  start(sweep, [1, 2, 3]);
  sweep.until('all replicas are in sync', () => sweep.cluster.image?.topicByName('old')?.partitions.get(0)?.isr.length === 3);
  for (const { disk } of sweep.cluster.nodes) assert.deepEqual(Uint8Array.from(disk.contentOf(segment) ?? []), record);
}

for (const [kind, clusterId] of Object.entries({ derived: null, formatted: formattedId })) {
  test(`E9: two wiped voters form no cluster while the survivor runs, with a ${kind} cluster id`, () =>
    withWipedVoters(1, clusterId, (sweep) => {
      sweep.cluster.node(3).start();
      sweep.run(2_000);
      for (const id of [1, 2]) sweep.cluster.node(id).start();
      sweep.run(30_000);
      assert.equal(sweep.cluster.controller, null);
      assert.ok(hasAdvised(sweep, 3));
      expectRecovery(sweep, []);
    }));
}

test('E9: two wiped voters form no cluster while the survivor is down, and name it', () =>
  withWipedVoters(1, null, (sweep) => {
    for (const id of [1, 2]) sweep.cluster.node(id).start();
    sweep.run(120_000);
    assert.equal(sweep.cluster.controller, null);
    assert.ok(sweep.lines.some((line) => line.includes('Start voter 3,')));
    sweep.cluster.node(3).start();
    sweep.run(10_000);
    assert.ok(hasAdvised(sweep, 3));
    expectRecovery(sweep, []);
  }));

test('E9: the survivor names the recovery if the wiped voters have derived another cluster id', () =>
  withWipedVoters(1, formattedId, (sweep) => {
    for (const id of [1, 2]) sweep.cluster.node(id).start();
    sweep.run(10_000);
    sweep.cluster.node(3).start();
    sweep.run(10_000);
    assert.deepEqual(
      [1, 2, 3].map((id) => hasAdvised(sweep, id)),
      [false, false, true],
    );
  }));

for (const [history, isRestarted] of Object.entries({ 'in its first term': false, 'that has been restarted': true })) {
  test(`E9: the survivor stays out of an empty cluster ${history}, and its advice saves the records`, async () => {
    for (const seed of [1, 2]) {
      await withWipedVoters(seed, null, (sweep) => {
        formEmptyCluster(sweep);
        // The new log is then longer than the survivor's, and has the same term where that ends.
        sweep.withClient('create topics', async (connection) => {
          for (let i = 0; i < 20; i++) await createTopics(connection, [{ name: `new-${i}`, assignments: [[1, 2]] }]);
        });
        if (isRestarted) killAll(sweep);
        start(sweep, [1, 2]);
        sweep.cluster.node(3).start();
        sweep.run(10_000);
        assert.ok(hasAdvised(sweep, 3), `seed ${seed}`);
        assert.deepEqual([...(sweep.cluster.node(3).services?.image().topicIdsByName.keys() ?? [])], ['old']);
        expectRecovery(sweep, [1, 2]);
      });
    }
  });
}
