/**
 * Tests how soon writes recover from one sick broker, and that a fault common to all brokers moves nothing. Time is virtual.
 */
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { calmPlan } from '../../src/cluster/draw-plan.ts';
import type { NodePlan } from '../../src/cluster/plan.ts';
import { wipeDisks } from '../../src/faults/damage-faults.ts';
import type { SimNode } from '../../src/node/sim-node.ts';
import { topic, underLoad, type LoadedCluster } from './loaded-cluster.ts';

const roles = [
  ['victim', 'a broker'],
  ['controller', 'the active controller'],
] as const;
const diskFaults = [
  [Infinity, 'hang'],
  [300, 'take 300 ms'],
] as const;

/** Returns the nodes other than the victim and the controller. */
function bystanders({ simulation, victim, controller }: LoadedCluster): SimNode[] {
  return simulation.cluster.nodes.filter((node) => node !== victim && node !== controller);
}

function cutLinks(loaded: LoadedCluster, isOneWay: boolean): void {
  const { network } = loaded.simulation.cluster.world;
  for (const { host } of bystanders(loaded)) {
    network.block(loaded.victim.host, host);
    if (!isOneWay) network.block(host, loaded.victim.host);
  }
}

/** Leaves less free space than the reserve, as if another program had filled the disk. Returns a function that frees it. */
function fillDisk({ disk, services }: SimNode): () => void {
  const space = mock.method(disk, 'space', () => ({ freeBytes: 200 << 20, totalBytes: 2 ** 40 }));
  // Use up the bytes that may be appended before the next free-space check.
  for (const directory of services?.logManager.directories ?? []) assert.throws(() => directory.space.expectRoom(2 ** 30, false));
  return () => space.mock.mockImplementation(() => ({ freeBytes: 2 ** 39, totalBytes: 2 ** 40 }));
}

function restart(node: SimNode): void {
  node.kill('killed', 'processOnly');
  node.start();
}

function assertStaysSidelined(loaded: LoadedCluster, durationMs: number): void {
  for (let elapsedMs = 0; elapsedMs < durationMs; elapsedMs += 250) {
    loaded.simulation.run(250);
    assert.ok(loaded.controller.services?.image().isSidelined(loaded.victim.id), `readmitted after ${elapsedMs} ms`);
  }
}

for (const [extraMs, symptom] of diskFaults) {
  for (const [role, name] of roles) {
    test(`writes recover within 10 s when the fsyncs of ${name} ${symptom}`, () =>
      underLoad((loaded) => {
        loaded.slowSyncs(loaded[role], extraMs);
        loaded.assertRecovery(10_000);
        assert.deepEqual(loaded.sidelined, [loaded[role].id]);
      }));
  }

  test(`writes recover within 10 s when the fsyncs of one disk of two ${symptom}, and the verdict names that disk`, () =>
    underLoad(
      (loaded) => {
        loaded.slowSyncs(loaded.victim, extraMs, { directory: '/more' });
        loaded.assertRecovery(10_000);
        assert.match(loaded.image.brokers.get(loaded.victim.id)?.sideline?.detail ?? '', /\/more/);
      },
      { settings: { 'log.dirs': '/data,/more' } },
    ));

  test(`a broker stays sidelined while its fsyncs ${symptom}, and is readmitted after its probation`, () =>
    underLoad(
      (loaded) => {
        loaded.slowSyncs(loaded.victim, extraMs, { durationMs: 18_000 });
        loaded.assertRecovery(10_000, 22_000);
        assert.deepEqual(loaded.sidelined, [loaded.victim.id]);
        loaded.simulation.until('the broker is back in every ISR', () => loaded.isHealthy, 10_000);
      },
      { settings: { 'jackdaw.sideline.probation.ms': '5000' } },
    ));
}

for (const [role, name] of roles) {
  test(`writes recover within 3 s when the machine of ${name} goes silent`, () =>
    underLoad((loaded) => {
      loaded[role].kill('power', 'loseUnsynced');
      loaded.assertRecovery(3_000);
    }));
}

test('writes recover within 10 s when a leader is cut off from its followers, but not from the controller', () => {
  const template = calmPlan(7).nodes[0] as NodePlan;
  const nodes = [1, 2, 3, 4].map((id): NodePlan => ({ ...template, id, roles: id === 1 ? 'controller' : 'broker' }));
  return underLoad(
    (loaded) => {
      cutLinks(loaded, false);
      loaded.assertRecovery(10_000);
      assert.deepEqual(loaded.sidelined, [loaded.victim.id]);
    },
    { nodes, voters: [1] },
  );
});

for (const isOneWay of [false, true]) {
  test(`writes recover within 10 s when one link breaks in ${isOneWay ? 'one direction' : 'both directions'}`, () =>
    underLoad((loaded) => {
      cutLinks(loaded, isOneWay);
      loaded.assertRecovery(10_000, 40_000);
      assert.equal(loaded.sidelined.length, 1);
    }));
}

test('the leaders return to a paused broker within a minute of its readmission', () =>
  underLoad(
    (loaded) => {
      const { until } = loaded.simulation;
      loaded.victim.pause(7_000);
      loaded.assertRecovery(3_000);
      until('the broker is readmitted', () => loaded.sidelined.length === 0);
      until(
        'the preferred replicas lead',
        () => loaded.partitions.every(({ leader, replicas }) => leader === replicas[0]),
        60_000,
      );
    },
    { settings: { 'jackdaw.sideline.probation.ms': '2000' } },
  ));

test('a flapping broker holds up writes only once', () =>
  underLoad((loaded) => {
    const { loop } = loaded.simulation.cluster.world;
    for (let atMs = 0; atMs < 44_000; atMs += 11_000) {
      loop.after(atMs, { owner: null, label: 'flap', callback: () => loaded.victim.pause(7_000) });
    }
    loaded.assertRecovery(3_000, 44_000);
  }));

test('writes recover within 10 s while an empty replacement copies over a slow link', () =>
  underLoad(
    (loaded) => {
      const { victim, simulation } = loaded;
      const isCopied = (): boolean =>
        [...(loaded.image.topicByName('history')?.partitions.values() ?? [])].every(({ isr }) => isr.includes(victim.id));
      loaded.fill('history', 8);
      victim.kill('killed', 'processOnly');
      wipeDisks(victim);
      simulation.cluster.world.network.bandwidths.set(victim.host, 1_000);
      victim.start();
      loaded.assertRecovery(10_000);
      assert.equal(loaded.image.brokers.get(victim.id)?.sideline?.reason, 'catching-up');
      assert.ok(!isCopied(), 'the copy ended too soon to prove anything');
      simulation.until('the replacement is in every ISR', () => loaded.isHealthy && isCopied());
    },
    { topics: [topic, { ...topic, name: 'history' }] },
  ));

test('a leader with a full disk loses its partitions although it follows none, and is readmitted only once it has space', () =>
  underLoad(
    (loaded) => {
      const { simulation } = loaded;
      const leader = simulation.cluster.node(loaded.partitions[0]?.leader ?? -1);
      const freeSpace = fillDisk(leader);
      loaded.assertRecovery(5_000, 20_000);
      assert.deepEqual(loaded.sidelined, [leader.id]);
      freeSpace();
      simulation.until('the broker is back in the ISR', () => loaded.isHealthy, 10_000);
    },
    { topics: [{ ...topic, partitions: 1 }], settings: { 'jackdaw.sideline.probation.ms': '2000' } },
  ));

test('a restart does not readmit a broker whose disk is still slow, but is the quick way back after a repair', () =>
  underLoad((loaded) => {
    const { victim, simulation } = loaded;
    loaded.slowSyncs(victim, 300);
    loaded.assertRecovery(10_000);
    restart(victim);
    assertStaysSidelined(loaded, 25_000);
    simulation.cluster.world.sickDisks.length = 0;
    restart(victim);
    simulation.until('the broker is back in every ISR', () => loaded.isHealthy, 10_000);
  }));

test('a restart does not readmit a broker whose disk is still full, even if nothing is written', () =>
  underLoad((loaded) => {
    fillDisk(loaded.victim);
    loaded.assertRecovery(5_000);
    loaded.stopWriting();
    restart(loaded.victim);
    assertStaysSidelined(loaded, 20_000);
  }));

test('a broker with a slow disk stays sidelined while nothing is written', () =>
  underLoad(
    (loaded) => {
      loaded.slowSyncs(loaded.victim, 300);
      loaded.assertRecovery(10_000);
      loaded.stopWriting();
      assertStaysSidelined(loaded, 30_000);
    },
    { settings: { 'jackdaw.sideline.probation.ms': '2000' } },
  ));

test('no broker is sidelined when all disks are full, or when they have space again', () =>
  underLoad((loaded) => {
    const { cluster, run } = loaded.simulation;
    const cures = cluster.nodes.map(fillDisk);
    run(15_000);
    for (const freeSpace of cures) freeSpace();
    assert.deepEqual(loaded.sidelined, []);
    loaded.assertNothingMoves(15_000);
  }));

test('nothing moves when all disks are slow, or when they recover', () =>
  underLoad((loaded) => {
    for (const node of loaded.simulation.cluster.nodes) loaded.slowSyncs(node, 300, { durationMs: 15_000 });
    loaded.assertNothingMoves(22_000);
  }));

for (const seconds of [12, 40]) {
  test(`nothing moves when all brokers pause for ${seconds} s`, () =>
    underLoad((loaded) => {
      // The controller resumes first, so it checks the sessions before any heartbeat can arrive.
      for (const node of loaded.simulation.cluster.nodes) node.pause(seconds * 1_000 + (node === loaded.controller ? 0 : 50));
      loaded.assertNothingMoves((seconds + 10) * 1_000);
    }));
}

test('a leader that was replaced during a pause rejects the acks=1 write that has waited for it', () =>
  underLoad(
    (loaded) => {
      const { victim } = loaded;
      const partition = loaded.partitions.findIndex(({ leader }) => leader === victim.id);
      assert.equal(loaded.writeToLeaderOnly(partition), true);
      victim.pause(2_800);
      assert.equal(loaded.writeToLeaderOnly(partition), false);
      assert.notEqual(loaded.partitions[partition]?.leader, victim.id);
    },
    { settings: { 'jackdaw.acks1.mode': 'leader' } },
  ));

test('nothing moves when a replica is 80 ms away in each direction', () =>
  underLoad((loaded) => {
    const { nodes, world } = loaded.simulation.cluster;
    for (const { host } of nodes) {
      world.network.slow(loaded.victim.host, host, 80);
      world.network.slow(host, loaded.victim.host, 80);
    }
    loaded.assertNothingMoves(15_000);
  }));
