/**
 * Tests the tracking of how long links, disks and processes have been healthy.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Reach } from '../../src/checks/reach.ts';
import { calmPlan } from '../../src/cluster/draw-plan.ts';
import { SimCluster } from '../../src/cluster/sim-cluster.ts';
import { Trace } from '../../src/kernel/trace.ts';

/** Runs each step, advances time by 100 ms, and then samples the cluster. */
function sampleAfter(...steps: readonly ((cluster: SimCluster) => void)[]): Reach {
  const cluster = new SimCluster(calmPlan(1), new Trace());
  const { loop } = cluster.world;
  const reach = new Reach(cluster);
  for (const step of steps) {
    step(cluster);
    loop.run(loop.nowMs + 100, () => false);
    reach.sample();
  }
  return reach;
}

/** Returns the time when the link from node 3 to node 1 last became healthy, regardless of whether the processes are running. */
function linkHealthySinceMs(reach: Reach): number {
  reach.upSinceMs = () => 0;
  return reach.healthySinceMs(3, 1);
}

test('a slow link counts as healthy only once its delayed messages have arrived (seed 400145)', () => {
  const reach = sampleAfter(
    ({ world }) => world.network.slow('node3', 'node1', 3_000),
    ({ world }) => world.heal(),
  );
  assert.equal(linkHealthySinceMs(reach), 100 + 3_000);
});

test('blocking a slow link does not make it count as healthy sooner', () => {
  const reach = sampleAfter(
    ({ world }) => world.network.slow('node3', 'node1', 3_000),
    ({ world }) => world.network.block('node3', 'node1'),
    ({ world }) => world.heal(),
    ({ world }) => world.network.block('node3', 'node1'),
  );
  assert.equal(linkHealthySinceMs(reach), 200 + 3_000);
});

test('a slow disk counts as healthy only once its delayed operations have completed (seed 412472)', () => {
  const reach = sampleAfter(
    ({ world }) => void world.slowDisks.set(2, 1_274),
    ({ world }) => world.heal(),
  );
  assert.equal(reach.diskSinceMs(2), 100 + 1_274);
  assert.equal(reach.diskSinceMs(1), 0);
});

test('a process killed just after resuming from a pause counts as silent only from the kill (seed 707316)', () => {
  const began = (cluster: SimCluster): void => cluster.node(3).start();
  const paused = (cluster: SimCluster): void => cluster.node(3).pause(450);
  const still = (): void => undefined;
  const killed = (cluster: SimCluster): void => {
    const { loop } = cluster.world;
    loop.run(loop.nowMs + 80, () => false);
    cluster.node(3).kill('killed', 'processOnly');
  };
  const woken = sampleAfter(began, paused, still, still, still, killed);
  assert.ok(woken.silentSinceMs(3, 1) >= 580, `it ran at 550 and is called silent since ${woken.silentSinceMs(3, 1)}`);
  const asleep = sampleAfter(began, paused, still, killed, still);
  assert.ok(asleep.silentSinceMs(3, 1) <= 200, `it stood still at 100 and is called silent since ${asleep.silentSinceMs(3, 1)}`);
});
