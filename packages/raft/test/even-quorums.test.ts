/** Tests quorums of two and four voters, in which half of the voters are not a majority. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8Encode } from '@jackdaw/base';
import { runCommand } from './script/commands.ts';
import { Environment } from './script/environment.ts';

/** Ten election timeouts or more. */
const longTicks = 200;

for (const hasVotersInLog of [false, true]) {
  const kind = hasVotersInLog ? 'dynamic' : 'static';

  test(`two ${kind} voters commit nothing while either is down, and continue when it returns`, () => {
    for (const down of [1, 2]) {
      const cluster = startCluster([1, 2], hasVotersInLog);
      const { commitIndex, term } = cluster.node(1).status();
      // The leader has appended the entry, and the follower has not received it.
      assert.equal(cluster.node(1).propose(utf8Encode('alone')).kind, 'accepted');
      cluster.stabilize([1]);
      cluster.machine(down).node = null;
      run(cluster, longTicks);
      const survivor = cluster.node(3 - down).status();
      assert.deepEqual([survivor.leaderId, survivor.commitIndex, survivor.term], [null, commitIndex, term]);

      cluster.start(cluster.machine(down));
      run(cluster, longTicks);
      expectCommit(cluster, [1, 2]);
    }
  });

  test(`four ${kind} voters survive the failure of any one, but not of a second`, () => {
    for (const down of [1, 2, 3, 4]) {
      const cluster = startCluster([1, 2, 3, 4], hasVotersInLog);
      const running = [1, 2, 3, 4].filter((id) => id !== down);
      cluster.machine(down).node = null;
      run(cluster, longTicks);
      expectCommit(cluster, running);

      cluster.machine(running.at(-1) as number).node = null;
      run(cluster, longTicks);
      assert.deepEqual(leadersOf(cluster), []);
    }
  });

  test(`four ${kind} voters that are split two and two commit nothing and elect no leader`, () => {
    for (const partner of [2, 3, 4]) {
      const ids = [1, 2, 3, 4];
      const cluster = startCluster(ids, hasVotersInLog);
      const { commitIndex, term } = cluster.node(1).status();
      for (const near of [1, partner]) {
        for (const far of ids.filter((id) => id !== 1 && id !== partner))
          cluster.cuts.add(`${near}>${far}`).add(`${far}>${near}`);
      }
      assert.equal(cluster.node(1).propose(utf8Encode('split')).kind, 'accepted');
      run(cluster, longTicks);
      // Terms never decrease, so an unchanged term shows that no election began at any time.
      for (const id of ids) {
        const status = cluster.node(id).status();
        assert.deepEqual([status.leaderId, status.commitIndex, status.term], [null, commitIndex, term]);
      }

      cluster.cuts.clear();
      run(cluster, longTicks);
      expectCommit(cluster, ids);
    }
  });

  test(`two ${kind} voters report a lost majority if one returns without its disk`, () => {
    const cluster = startCluster([1, 2], hasVotersInLog);
    cluster.machine(2).node = null;
    run(cluster, longTicks);
    runCommand(cluster, { name: 'wipe', words: ['2'], options: new Map() });
    run(cluster, longTicks);
    assert.deepEqual([leadersOf(cluster), cluster.node(1).status().noLeaderReason], [[], 'majorityWiped']);
  });
}

test('a vote that is tied two to two elects no leader, and a later election does', () => {
  const cluster = startCluster([1, 2, 3, 4], false);
  // A restart makes every node forget the leader.
  for (const machine of cluster.machines.values()) cluster.start(machine);
  for (const id of [1, 3]) cluster.node(id).campaign();
  // Nodes 1 and 3 both get every pre-vote. Then node 2 hears only from candidate 1, and node 4 only from candidate 3.
  for (const id of [1, 3, 2, 4]) cluster.stabilize([id]);
  cluster.cuts.add('1>4').add('3>2');
  cluster.stabilize([1, 2, 3, 4]);
  assert.deepEqual([[1, 2, 3, 4].map((id) => cluster.node(id).status().vote), leadersOf(cluster)], [[1, 1, 3, 3], []]);

  cluster.cuts.clear();
  run(cluster, longTicks);
  expectCommit(cluster, [1, 2, 3, 4]);
});

/** Starts a cluster whose leader is node 1. */
function startCluster(voters: number[], hasVotersInLog: boolean): Environment {
  const cluster = new Environment();
  cluster.create(voters, [], {});
  if (hasVotersInLog) for (const machine of cluster.machines.values()) cluster.keepVotersInLog(machine);
  cluster.node(1).campaign();
  cluster.stabilize(voters);
  expectCommit(cluster, voters);
  assert.deepEqual([leadersOf(cluster), cluster.node(1).status().areVotersInLog], [[1], hasVotersInLog]);
  return cluster;
}

/** Advances time, and checks after each tick that there is at most one leader. A node that is down loses its messages. */
function run(cluster: Environment, ticks: number): void {
  for (let tick = 0; tick < ticks; tick++) {
    for (const { node } of cluster.machines.values()) node?.tick();
    cluster.quietly(() => cluster.stabilize([...cluster.machines.keys()]));
    for (const machine of cluster.machines.values()) machine.inbox = [];
    assert.ok(leadersOf(cluster).length <= 1);
  }
}

function leadersOf(cluster: Environment): number[] {
  return [...cluster.machines.values()].filter(({ node }) => node?.status().role === 'leader').map(({ id }) => id);
}

/** Proposes an entry, and checks that all of the given nodes commit it. */
function expectCommit(cluster: Environment, ids: readonly number[]): void {
  const [leader] = leadersOf(cluster);
  assert.ok(leader !== undefined, 'there is a leader');
  const result = cluster.node(leader).propose(utf8Encode('entry'));
  assert.ok(result.kind === 'accepted');
  cluster.stabilize(ids);
  for (const id of ids) assert.equal(cluster.node(id).status().commitIndex, result.index);
}
