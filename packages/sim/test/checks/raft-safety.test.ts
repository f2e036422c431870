/**
 * Tests that the Raft checks detect a violation of each safety property.
 */
import { test } from 'node:test';
import { RaftSafety } from '../../src/checks/raft-safety.ts';
import { bites, fakeCluster, FakeNode, normalEntry, type FakeCluster } from './fakes.ts';

interface Quorum {
  readonly checks: RaftSafety;
  readonly cluster: FakeCluster;
  readonly nodes: readonly [FakeNode, FakeNode, FakeNode];
  readonly look: () => void;
}

/** Builds three voters that have elected node 1 in term 1 and hold one committed entry. */
function quorum(): Quorum {
  const cluster = fakeCluster();
  const nodes = [new FakeNode(1, cluster), new FakeNode(2, cluster), new FakeNode(3, cluster)] as const;
  const checks = new RaftSafety(() => undefined);
  const look = (): void => {
    for (const { live } of nodes) checks.onEvent(live);
  };
  for (const node of nodes) {
    checks.onStarted(node.live);
    node.vote(1, 1);
    node.storage.append([normalEntry(1, 1)]);
  }
  look();
  nodes[0].lead(1);
  nodes[0].applied = 1;
  look();
  return { checks, cluster, nodes, look };
}

test('a correct quorum passes, and a second leader in the same term is detected (ElectionSafety)', () => {
  const { nodes, look } = quorum();
  nodes[1].lead(1);
  bites('ElectionSafety', look);
});

test('a leader without durable votes from a majority is detected (ElectionSafety, E2)', () => {
  const { nodes, look } = quorum();
  nodes[1].vote(2, 2);
  look();
  nodes[1].lead(2);
  bites('ElectionSafety', look);
});

test('a leader that lacks a committed entry is detected (LeaderCompleteness)', () => {
  const { nodes, look } = quorum();
  nodes[2].storage.append([normalEntry(1, 2)]);
  nodes[1].vote(3, 3);
  nodes[2].vote(3, 3);
  look();
  nodes[2].lead(3);
  bites('LeaderCompleteness', look);
});

test('entries with the same index and term but different data are detected (LogMatching)', () => {
  const { nodes, look } = quorum();
  nodes[0].storage.append([normalEntry(2, 1, 'this')]);
  nodes[1].storage.append([normalEntry(2, 1, 'that')]);
  bites('LogMatching', look);
});

test('matching entries with different predecessors are detected (LogMatching)', () => {
  const { nodes, look } = quorum();
  nodes[0].storage.append([normalEntry(2, 2)]);
  look();
  nodes[1].storage.append([normalEntry(1, 2, 'other'), normalEntry(2, 2)]);
  bites('LogMatching', look);
});

test('a node that applies a different entry is detected (StateMachineSafety)', () => {
  const { nodes, look } = quorum();
  nodes[2].storage.append([normalEntry(1, 2)]);
  look();
  nodes[2].applied = 1;
  bites('StateMachineSafety', look);
});

test('a node that applies an entry that is in no log is detected (StateMachineSafety)', () => {
  const { nodes, look } = quorum();
  nodes[0].applied = 2;
  bites('StateMachineSafety', look);
});

test('an applied entry that is not durable on a majority is detected (MajorityIsDurable, E2)', () => {
  const { nodes, look } = quorum();
  nodes[0].storage.append([normalEntry(2, 1)]);
  nodes[0].applied = 2;
  bites('MajorityIsDurable', look);
});

test('a second vote in one term is detected, even across a restart (VoteOncePerTerm)', () => {
  const { nodes, look, cluster, checks } = quorum();
  nodes[1].vote(2, 2);
  look();
  checks.onDied(nodes[1].live);
  const again = new FakeNode(2, cluster, 2);
  again.storage.append([normalEntry(1, 1)]);
  again.vote(2, 3);
  checks.onStarted(again.live);
  bites('VoteOncePerTerm', () => checks.onEvent(again.live));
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
    bites('PersistedSurvives', () => checks.onStarted(again.live));
  }
});

test('a decreasing applied index or commit index is detected (MonotonicCommit)', () => {
  const applied = quorum();
  applied.nodes[0].applied = 0;
  bites('MonotonicCommit', applied.look);
  const committed = quorum();
  committed.nodes[1].storage.setHardState({ term: 1, vote: 1, commitIndex: 1 });
  committed.look();
  committed.nodes[1].storage.setHardState({ term: 1, vote: 1, commitIndex: 0 });
  bites('MonotonicCommit', committed.look);
});
