/**
 * Tests each fault's effect on a running cluster, and that the effect is undone when the fault expires or the cluster is
 * healed.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { whatIsNotAtRest } from '../../src/cluster/at-rest.ts';
import type { SimCluster } from '../../src/cluster/sim-cluster.ts';
import type { FaultKind } from '../../src/faults/actions.ts';
import { applyFault } from '../../src/faults/apply.ts';
import { isIdentityKnown, victimOf } from '../../src/faults/atlas.ts';
import { heal } from '../../src/faults/heal.ts';
import { fault, simulate } from './world.ts';

/** With this seed, the machine whose disk may be destroyed is not the first controller. */
const victimFollows = { seed: 9 };

function starts(cluster: SimCluster): number {
  return cluster.nodes.reduce((sum, node) => sum + node.starts, 0);
}

test('a killed controller is replaced, and restarts when the fault expires', () =>
  simulate(({ cluster, until }) => {
    const victim = cluster.controller;
    assert.ok(victim !== null);
    applyFault(cluster, fault('kill', 'controller', 3_000));
    assert.equal(victim.isRunning, false);
    until('another controller', () => cluster.controller !== null, 2_900);
    assert.notEqual(cluster.controller, victim);
    assert.equal(victim.isRunning, false);
    until('it is back', () => victim.isRunning, 3_000);
    until('all is at rest', () => whatIsNotAtRest(cluster) === null);
  }));

test('kill-at-effect kills a process between two disk operations', () =>
  simulate(({ cluster, until, run }) => {
    const victim = cluster.controller;
    assert.ok(victim !== null);
    const before = victim.starts;
    applyFault(cluster, fault('kill-at-effect', 'controller', 60_000));
    // An idle cluster writes nothing, so restart brokers to make the controller write.
    for (let round = 0; round < 20 && victim.isRunning; round++) {
      applyFault(cluster, fault('kill', 'follower', 200));
      run(1_500);
    }
    until('it has died and was started again', () => victim.starts > before, 70_000);
    until('all is at rest', () => whatIsNotAtRest(cluster) === null);
  }));

test('a machine counts as powered off after a power cut, but not after a process kill', () =>
  simulate(({ cluster, run }) => {
    const node = cluster.node(1);
    node.kill('killed', 'processOnly');
    assert.equal(cluster.world.wires.isPoweredOff(node.host), false);
    node.kill('power', 'random');
    assert.equal(cluster.world.wires.isPoweredOff(node.host), true);
    run(100);
    node.start();
    assert.equal(cluster.world.wires.isPoweredOff(node.host), false);
  }));

test('B1: the cluster recovers after all machines lose power', () =>
  simulate(({ cluster, until }) => {
    applyFault(cluster, fault('power-cut-all', 'any', 500));
    assert.equal(cluster.running.length, 0);
    until('all is at rest', () => whatIsNotAtRest(cluster) === null);
  }));

test('a stopped controller shuts down gracefully and is restarted', () =>
  simulate(({ cluster, until }) => {
    const victim = cluster.controller;
    assert.ok(victim !== null);
    applyFault(cluster, fault('stop', 'controller', 1_000));
    until('it has ended', () => !victim.isRunning, 15_000);
    until('it is back', () => victim.isRunning, 5_000);
    until('all is at rest', () => whatIsNotAtRest(cluster) === null);
  }));

test('F10: a controller paused for longer than the keepalive is replaced, and becomes a follower when it resumes', () =>
  simulate(({ cluster, until }) => {
    const victim = cluster.controller;
    assert.ok(victim !== null);
    applyFault(cluster, fault('pause', 'controller', 8_000));
    until('another controller', () => cluster.controller !== null && cluster.controller !== victim, 7_000);
    until('all is at rest', () => whatIsNotAtRest(cluster) === null);
    assert.equal(victim.starts, 1);
  }));

const networkFaults: FaultKind[] = ['isolate', 'one-way-in', 'one-way-out', 'halves', 'majority-ring', 'bridge', 'flap', 'clog'];
for (const kind of networkFaults) {
  test(`F1: the cluster settles after ${kind} without any restart`, () =>
    simulate(({ cluster, until, run }) => {
      const before = starts(cluster);
      applyFault(cluster, fault(kind, 'controller', 6_000));
      run(6_000);
      until('all is at rest', () => whatIsNotAtRest(cluster) === null);
      assert.equal(starts(cluster), before);
    }));
}

test('an isolated machine is cut off in both directions until the fault expires', () =>
  simulate(({ cluster, run }) => {
    const victim = cluster.controller;
    assert.ok(victim !== null);
    const others = cluster.nodes.filter((node) => node !== victim);
    const { network } = cluster.world;
    applyFault(cluster, fault('isolate', 'controller', 1_000));
    run(999);
    assert.ok(others.every(({ host }) => network.isBlocked(host, victim.host) && network.isBlocked(victim.host, host)));
    run(2);
    assert.ok(others.every(({ host }) => !network.isSilent(host, victim.host)));
  }));

test('a link blocked by two faults reopens only when both have ended', () =>
  simulate(({ cluster }) => {
    const { network } = cluster.world;
    network.block('node1', 'node2');
    network.block('node1', 'node2');
    network.open('node1', 'node2');
    assert.equal(network.isBlocked('node1', 'node2'), true);
    network.open('node1', 'node2');
    assert.equal(network.isBlocked('node1', 'node2'), false);
  }));

for (const kind of ['failing-sync', 'failing-write', 'failing-database'] satisfies FaultKind[]) {
  test(`B9: a broker exits on a disk failure (${kind}), and recovers once the disk works again`, () =>
    simulate(({ cluster, until }) => {
      // Apply the fault with several target numbers, so that some disk operation falls into the failure window.
      const before = starts(cluster);
      for (let number = 0; number < 4; number++) applyFault(cluster, { ...fault(kind, 'controller', 4_000), number });
      cluster.controller?.kill('killed', 'processOnly');
      until('somebody was started again', () => starts(cluster) > before, 10_000);
      until('all is at rest', () => whatIsNotAtRest(cluster) === null);
      assert.ok(cluster.fatals.every(({ isExpected }) => isExpected));
    }));
}

test('B10: brokers survive a full disk', () =>
  simulate(({ cluster, until, run }) => {
    const before = starts(cluster);
    applyFault(cluster, fault('full-disk', 'leader', 2_000));
    run(2_000);
    until('all is at rest', () => whatIsNotAtRest(cluster) === null);
    assert.equal(starts(cluster), before);
    assert.ok(cluster.nodes.every(({ disk }) => disk.capacityBytes === Infinity));
  }));

test('E9: a wiped voter is readmitted under its new identity', () =>
  simulate(({ cluster, until }) => {
    const victim = cluster.node(victimOf(cluster.plan) as number);
    until('who the voters are is known', () => isIdentityKnown(cluster, victim.id));
    const before = victim.services?.quorum.status.directoryId;
    applyFault(cluster, fault('wipe', 'any', 500));
    until('it was wiped and runs', () => cluster.damaged.has(victim.id) && victim.services !== null, 10_000);
    assert.notEqual(victim.services?.quorum.status.directoryId, before);
    until('all is at rest', () => whatIsNotAtRest(cluster) === null);
    const recorded = (): string | null | undefined =>
      cluster.controller?.services?.quorum.status.voters.find(({ id }) => id === victim.id)?.directoryId;
    until('it is on record', () => recorded() === victim.services?.quorum.status.directoryId);
  }, victimFollows));

test('a corrupt database prevents a node from starting until its disk is replaced', () =>
  simulate(({ cluster, until }) => {
    const victim = cluster.node(victimOf(cluster.plan) as number);
    until('who the voters are is known', () => isIdentityKnown(cluster, victim.id));
    applyFault(cluster, fault('damaged-database', 'any', 1_000));
    until('the damage is done', () => victim.database.isDamaged, 10_000);
    until('the disk was replaced', () => !victim.database.isDamaged && victim.services !== null, 10_000);
    until('all is at rest', () => whatIsNotAtRest(cluster) === null);
  }, victimFollows));

for (const kind of ['old-image', 'bit-rot'] satisfies FaultKind[]) {
  test(`the cluster settles after ${kind}`, () =>
    simulate(({ cluster, until }) => {
      applyFault(cluster, fault(kind, 'any', 300));
      until('it is done', () => cluster.damaged.size === 1, 10_000);
      until('all is at rest', () => whatIsNotAtRest(cluster) === null);
    }));
}

test('a decommissioned broker is unregistered, and registers again when it restarts', () =>
  simulate(({ cluster, until }) => {
    const before = new Map([...(cluster.image?.brokers ?? [])].map(([id, { brokerEpoch }]) => [id, brokerEpoch]));
    applyFault(cluster, fault('decommission', 'follower', 2_000));
    until('one is forgotten', () => cluster.image?.brokers.size === 2, 10_000);
    const gone = cluster.nodes.find(({ id }) => cluster.image?.brokers.has(id) === false);
    assert.ok(gone !== undefined);
    until('all is at rest', () => whatIsNotAtRest(cluster) === null);
    assert.ok((cluster.image?.brokers.get(gone.id)?.brokerEpoch ?? 0) > (before.get(gone.id) ?? Infinity));
  }));

test('B19: clock-jump moves the wall clock but not the monotonic clock', () =>
  simulate(({ cluster }) => {
    const clocks = cluster.nodes.map(({ process }) => process?.clock);
    const before = clocks.map((clock) => [clock?.wallMs() ?? 0, clock?.monotonicMs() ?? 0] as const);
    applyFault(cluster, fault('clock-jump', 'any', 0));
    const jumps = clocks.map((clock, at) => (clock?.wallMs() ?? 0) - (before[at]?.[0] ?? 0));
    assert.equal(jumps.filter((jump) => jump !== 0).length, 1);
    assert.ok(clocks.every((clock, at) => clock?.monotonicMs() === before[at]?.[1]));
  }));

test('healing ends all faults immediately', () =>
  simulate(({ cluster, until, run }) => {
    const kinds: FaultKind[] = ['kill', 'isolate', 'halves', 'slow-disk', 'full-disk', 'wipe', 'kill-at-effect', 'failing-write'];
    for (const [number, kind] of kinds.entries()) applyFault(cluster, { ...fault(kind, 'any', 600_000), number });
    run(300);
    heal(cluster);
    until('all is at rest', () => whatIsNotAtRest(cluster) === null);
    applyFault(cluster, fault('kill', 'any', 1_000));
    assert.equal(cluster.running.length, 3, 'no fault comes after the healing');
  }));

test('the same faults produce the same run', async () => {
  const hashes: string[] = [];
  for (let time = 0; time < 2; time++) {
    await simulate(({ cluster, trace, run }) => {
      for (const kind of ['power-cut', 'isolate', 'wipe', 'slow-disk', 'clog'] satisfies FaultKind[]) {
        applyFault(cluster, fault(kind, 'leader', 1_500));
        run(1_000);
      }
      hashes.push(trace.hash);
    });
  }
  assert.equal(hashes[0], hashes[1]);
});
