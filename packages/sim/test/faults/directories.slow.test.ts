/**
 * Tests clusters whose brokers have two log directories on separate disks, one of which fails or is replaced.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Partition } from '@jackdaw/broker';
import type { MemoryFs } from '@jackdaw/log';
import { encodeBatch, ErrorCode } from '@jackdaw/protocol';
import { calmPlan } from '../../src/cluster/draw-plan.ts';
import { whatIsNotAtRest } from '../../src/cluster/at-rest.ts';
import type { RunPlan } from '../../src/cluster/plan.ts';
import type { SimCluster } from '../../src/cluster/sim-cluster.ts';
import type { SimNode } from '../../src/node/sim-node.ts';
import { simulate } from './world.ts';

const twoDisks: Partial<RunPlan> = {
  settings: { ...calmPlan(7).settings, 'log.dirs': '/data,/more', 'log.dir.failure.timeout.ms': '5000' },
  topics: [{ name: 't1', partitions: 6, replicationFactor: 3, minInsyncReplicas: 2, configs: {} }],
};

function replicasOn({ services }: SimNode): Partition[] {
  return [...(services?.replicas.partitions() ?? [])].filter(({ topicName }) => topicName === 't1');
}

function isOn(directory: string, { log }: Partition): boolean {
  return log?.directory.startsWith(`${directory}/`) === true;
}

/** Appends a record on the partition's leader. The returned object's `error` is set when the append commits or fails. */
function produce(cluster: SimCluster, partition: number): { error: number | null } {
  const outcome: { error: number | null } = { error: null };
  for (const node of cluster.running) {
    const found = replicasOn(node).find((one) => one.partition === partition && one.leader !== null);
    const leader = found?.leader ?? null;
    if (found === undefined || leader === null) continue;
    const records = [{ key: null, value: Buffer.from('one'), timestamp: 0 }];
    const result = found.append(leader, encodeBatch({ records }));
    if (result.kind !== 'appended') return { error: ErrorCode.KAFKA_STORAGE_ERROR };
    leader.whenReplicated(result.lastOffset + 1, (error) => (outcome.error = error));
    return outcome;
  }
  return { error: ErrorCode.NOT_LEADER_OR_FOLLOWER };
}

/** Empties the directory, as if a new disk had been mounted there. */
function empty(disk: MemoryFs, directory: string): void {
  for (const name of disk.list(directory)) {
    const path = `${directory}/${name}`;
    if (disk.stat(path)?.isDirectory !== true) disk.unlink(path);
    else {
      empty(disk, path);
      disk.removeDirectory(path);
    }
  }
}

/**
 * Picks a broker that leads a partition on its second disk. Then makes that disk fail, and waits for the broker to detect the
 * failure.
 */
function killDisk({ cluster, until }: Parameters<Parameters<typeof simulate>[0]>[0]): SimNode {
  until('all is at rest', () => whatIsNotAtRest(cluster) === null);
  const leads = (one: SimNode): boolean => replicasOn(one).some((replica) => isOn('/more', replica) && replica.leader !== null);
  const victim = cluster.running.find(leads);
  assert.ok(victim !== undefined, 'somebody leads from the second disk');
  cluster.withDiskFaults.add(victim.id);
  victim.disk.deadPaths.add('/more');
  for (let partition = 0; partition < 6; partition++) produce(cluster, partition);
  until('it has noticed', () => victim.services?.logManager.failed.length === 1);
  return victim;
}

const all = [0, 1, 2, 3, 4, 5];

test('KIP-112: a failed disk takes only its own replicas offline, and the broker keeps serving from the other disk', () =>
  simulate((simulation) => {
    const { cluster, until } = simulation;
    const victim = killDisk(simulation);
    const lost = replicasOn(victim).filter((replica) => isOn('/more', replica));
    const isOut = ({ topicId, partition }: Partition): boolean => {
      const state = cluster.image?.partition(topicId, partition);
      return state?.isr.includes(victim.id) === false && state.leader >= 0 && state.leader !== victim.id;
    };
    until('others lead what was on it', () => lost.length > 0 && lost.every(isOut), 2_000);
    const hasLeader = (partition: number): boolean =>
      cluster.running.some((node) => replicasOn(node).some((one) => one.partition === partition && one.leader !== null));
    until('they know it', () => all.every(hasLeader), 1_000);
    const outcomes = all.map((partition) => produce(cluster, partition));
    // This timeout is much shorter than the replica lag time, after which leaders would shrink the ISR anyway.
    until('all partitions take records', () => outcomes.every(({ error }) => error === ErrorCode.NONE), 3_000);
    assert.ok(victim.isRunning);
    const kept = replicasOn(victim).filter((replica) => isOn('/data', replica));
    assert.ok(kept.length > 0 && kept.every(({ storageFailure }) => storageFailure === null));
    for (const { topicId, partition } of kept) {
      assert.ok(cluster.image?.partition(topicId, partition)?.isr.includes(victim.id), `${partition} on the sound disk`);
    }
    assert.deepEqual(cluster.fatals, []);
  }, twoDisks));

test('KIP-858: replicas on a failed disk are not recreated on other disks, and catch up once the disk is replaced', () =>
  simulate((simulation) => {
    const { cluster, until, run } = simulation;
    const victim = killDisk(simulation);
    const lost = replicasOn(victim)
      .filter((replica) => isOn('/more', replica))
      .map(({ partition }) => partition);
    victim.stop();
    until('it has stopped', () => !victim.isRunning);
    victim.start();
    const isUp = (): boolean => cluster.image?.brokers.get(victim.id)?.fenced === false && victim.broker !== null;
    until('it is back without the disk', isUp);
    run(1_000);
    const offline = replicasOn(victim).filter(({ storageFailure }) => storageFailure !== null);
    assert.deepEqual(new Set(offline.map(({ partition }) => partition)), new Set(lost));
    assert.ok(!victim.disk.files().some(({ path }) => lost.some((partition) => path.startsWith(`/data/t1-${partition}/`))));
    victim.stop();
    until('it has stopped again', () => !victim.isRunning);
    victim.disk.deadPaths.clear();
    empty(victim.disk, '/more');
    victim.start();
    until('every replica is in sync again', () => whatIsNotAtRest(cluster) === null);
    assert.ok(
      replicasOn(victim).some((replica) => isOn('/more', replica)),
      'the new disk has the fewest partitions',
    );
  }, twoDisks));

test('a broker exits when its metadata log disk or its last disk fails', () =>
  simulate((simulation) => {
    const { cluster, until } = simulation;
    const victim = killDisk(simulation);
    victim.disk.deadPaths.add('/data');
    for (const partition of all) produce(cluster, partition);
    until('it has ended', () => !victim.isRunning);
    assert.deepEqual(
      cluster.fatals.map(({ nodeId, isExpected }) => [nodeId, isExpected]),
      [[victim.id, true]],
    );
  }, twoDisks));
