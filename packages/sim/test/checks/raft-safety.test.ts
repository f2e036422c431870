/**
 * Tests that the Raft checks detect a violation of each safety property.
 */
import { test } from 'node:test';
import { RaftSafety } from '../../src/checks/raft-safety.ts';
import { assertCheckFails, fakeCluster, FakeNode, normalEntry, type FakeCluster } from './fakes.ts';

interface Quorum {
  readonly checks: RaftSafety;
  readonly cluster: FakeCluster;
  readonly nodes: readonly [FakeNode, FakeNode, FakeNode];
  readonly runChecks: () => void;
}

/** Builds three voters that have elected node 1 in term 1 and hold one committed entry. */
function quorum(): Quorum {
  const cluster = fakeCluster();
  const nodes = [new FakeNode(1, cluster), new FakeNode(2, cluster), new FakeNode(3, cluster)] as const;
  const checks = new RaftSafety(() => undefined);
  const runChecks = (): void => {
    for (const { live } of nodes) checks.onEvent(live);
  };
  for (const node of nodes) {
    checks.onStarted(node.live);
    node.vote(1, 1);
    node.storage.append([normalEntry(1, 1)]);
  }
  runChecks();
  nodes[0].lead(1);
  nodes[0].applied = 1;
  runChecks();
  return { checks, cluster, nodes, runChecks };
}

test('a correct quorum passes, and a second leader in the same term is detected (ElectionSafety)', () => {
  const { nodes, runChecks } = quorum();
  nodes[1].lead(1);
  assertCheckFails('ElectionSafety', runChecks);
});

test('a node that reports committed entries which the leader lacks is detected (LeaderCompleteness)', () => {
  const { nodes, runChecks } = quorum();
  Object.assign(nodes[1].live.services.quorum, { divergence: { leaderId: 1 } });
  assertCheckFails('LeaderCompleteness', runChecks);
});

test('a leader without durable votes from a majority is detected (ElectionSafety, E2)', () => {
  const { nodes, runChecks } = quorum();
  nodes[1].vote(2, 2);
  runChecks();
  nodes[1].lead(2);
  assertCheckFails('ElectionSafety', runChecks);
});

test('a leader that lacks a committed entry is detected (LeaderCompleteness)', () => {
  const { nodes, runChecks } = quorum();
  nodes[2].storage.append([normalEntry(1, 2)]);
  nodes[1].vote(3, 3);
  nodes[2].vote(3, 3);
  runChecks();
  nodes[2].lead(3);
  assertCheckFails('LeaderCompleteness', runChecks);
});

test('entries with the same index and term but different data are detected (LogMatching)', () => {
  const { nodes, runChecks } = quorum();
  nodes[0].storage.append([normalEntry(2, 1, 'this')]);
  nodes[1].storage.append([normalEntry(2, 1, 'that')]);
  assertCheckFails('LogMatching', runChecks);
});

test('matching entries with different predecessors are detected (LogMatching)', () => {
  const { nodes, runChecks } = quorum();
  nodes[0].storage.append([normalEntry(2, 2)]);
  runChecks();
  nodes[1].storage.append([normalEntry(1, 2, 'other'), normalEntry(2, 2)]);
  assertCheckFails('LogMatching', runChecks);
});

test('a node that applies a different entry is detected (StateMachineSafety)', () => {
  const { nodes, runChecks } = quorum();
  nodes[2].storage.append([normalEntry(1, 2)]);
  runChecks();
  nodes[2].applied = 1;
  assertCheckFails('StateMachineSafety', runChecks);
});

test('a node that applies an entry that is in no log is detected (StateMachineSafety)', () => {
  const { nodes, runChecks } = quorum();
  nodes[0].applied = 2;
  assertCheckFails('StateMachineSafety', runChecks);
});

test('an applied entry that is not durable on a majority is detected (MajorityIsDurable, E2)', () => {
  const { nodes, runChecks } = quorum();
  nodes[0].storage.append([normalEntry(2, 1)]);
  nodes[0].applied = 2;
  assertCheckFails('MajorityIsDurable', runChecks);
});

test('a second vote in one term is detected, even across a restart (VoteOncePerTerm)', () => {
  const { nodes, runChecks, cluster, checks } = quorum();
  nodes[1].vote(2, 2);
  runChecks();
  checks.onDied(nodes[1].live);
  const again = new FakeNode(2, cluster, 2);
  again.storage.append([normalEntry(1, 1)]);
  again.vote(2, 3);
  checks.onStarted(again.live);
  assertCheckFails('VoteOncePerTerm', () => checks.onEvent(again.live));
});

test('a term or entry lost from disk is detected on restart (PersistedSurvives)', () => {
  for (const [term, hasEntry] of [
    [0, true],
    [1, false],
  ] as const) {
    const { nodes, cluster, checks } = quorum();
    checks.onDied(nodes[1].live);
    const again = new FakeNode(2, cluster, 2);
    if (hasEntry) again.storage.append([normalEntry(1, 1)]);
    again.vote(term, null);
    assertCheckFails('PersistedSurvives', () => checks.onStarted(again.live));
  }
});

test('a decreasing applied index or commit index is detected (MonotonicCommit)', () => {
  const applied = quorum();
  applied.nodes[0].applied = 0;
  assertCheckFails('MonotonicCommit', applied.runChecks);
  const committed = quorum();
  committed.nodes[1].storage.setHardState({ term: 1, vote: 1, commitIndex: 1 });
  committed.runChecks();
  committed.nodes[1].storage.setHardState({ term: 1, vote: 1, commitIndex: 0 });
  assertCheckFails('MonotonicCommit', committed.runChecks);
});
