/**
 * Tests that the metadata checks detect illegal state transitions and diverging images.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeRecordBatch, partitionChange, type MetadataRecord } from '@jackdaw/metadata';
import type { Entry } from '@jackdaw/raft';
import { GhostPartitions, type GhostPartition } from '../../src/checks/ghost-partition.ts';
import { MetadataSafety } from '../../src/checks/metadata-safety.ts';
import { assertCheckFails, fakeCluster, FakeNode } from './fakes.ts';

const topicId = 'AAAAAAAAAAAAAAAAAAAAbA';

function broker(brokerId: number, brokerEpoch = brokerId): MetadataRecord {
  const rest = { incarnationId: topicId, endPoints: [], features: [], rack: null, machine: null, instance: 1, fenced: false };
  const flags = { inControlledShutdown: false, logDirs: [], logDirPaths: [], cordonedLogDirs: null, isMigratingZkBroker: false };
  return { type: 'registerBroker', brokerId, brokerEpoch, fileSettings: null, ...rest, ...flags };
}

function partition(overrides: { leader?: number; partitionEpoch?: number } = {}): MetadataRecord {
  const lists = { replicas: [1, 2, 3], isr: [1, 2], removingReplicas: [], addingReplicas: [], directories: [] };
  const rest = { eligibleLeaderReplicas: null, lastKnownElr: null, originalReplicas: null, leaderRecoveryState: 0 };
  return {
    type: 'partition',
    partitionId: 0,
    topicId,
    leader: 1,
    leaderEpoch: 0,
    partitionEpoch: 0,
    ...lists,
    ...rest,
    ...overrides,
  };
}

class Steps {
  readonly cluster = fakeCluster();
  readonly node = new FakeNode(1, this.cluster);
  readonly ghosts = new GhostPartitions();
  readonly checks = new MetadataSafety(this.ghosts, () => undefined);
  #index = 0;

  constructor() {
    const topic: MetadataRecord = { type: 'topic', name: 't', topicId };
    this.take([broker(1), broker(2), broker(3), topic, partition()]);
  }

  take(records: readonly MetadataRecord[]): void {
    const entry: Entry = { kind: 'normal', index: ++this.#index, term: 1, data: encodeRecordBatch(records) };
    this.node.image.applyEntry({ index: entry.index, term: 1, records });
    this.checks.onCommitted(entry, this.node.live);
    this.checks.onEvent(this.node.live);
  }

  get ghost(): GhostPartition {
    const ghost = this.ghosts.get(topicId, 0);
    assert.ok(ghost);
    return ghost;
  }
}

test('electing an ISR member passes, and the leader is recorded for its epoch', () => {
  const steps = new Steps();
  steps.take([partitionChange(topicId, 0, { isr: [2], leader: 2 })]);
  assert.deepEqual(
    [...steps.ghost.elected],
    [
      [0, 1],
      [1, 2],
    ],
  );
  assert.equal(steps.ghost.lossReason, null);
});

test('electing a replica outside the ISR and ELR is detected, even if marked unclean (CleanElection, A17)', () => {
  for (const leaderRecoveryState of [0, 1]) {
    const steps = new Steps();
    assertCheckFails('CleanElection', () =>
      steps.take([partitionChange(topicId, 0, { isr: [3], leader: 3, leaderRecoveryState })]),
    );
  }
});

test('a permitted unclean election passes and exempts the partition from later checks (A23)', () => {
  const steps = new Steps();
  steps.cluster.plan.settings['unclean.leader.election.enable'] = 'true';
  steps.take([partitionChange(topicId, 0, { isr: [3], leader: 3, leaderRecoveryState: 1 })]);
  assert.match(steps.ghost.lossReason ?? '', /node 3 was elected uncleanly/);
});

test('the last known leader may be elected in the entry that re-registers the last ELR member after a crash (A17)', () => {
  const noLeader = { isr: [], eligibleLeaderReplicas: [2], leader: -1, lastKnownElr: [1] };
  const again = { isr: [1], leader: 1, leaderRecoveryState: 1, eligibleLeaderReplicas: [], lastKnownElr: [] };
  const steps = new Steps();
  steps.take([partitionChange(topicId, 0, noLeader)]);
  steps.take([partitionChange(topicId, 0, again), broker(2, 22)]);
  assert.equal(steps.ghost.lossReason, null);
  // While broker 2 is still eligible, the controller must wait for it, even if another broker registers.
  for (const registered of [[], [broker(3, 33)], [broker(2)]]) {
    const premature = new Steps();
    premature.take([partitionChange(topicId, 0, noLeader)]);
    assertCheckFails('CleanElection', () => premature.take([partitionChange(topicId, 0, again), ...registered]));
  }
});

test('a min.insync.replicas change that clears the ELR while the ISR is empty is detected (EligibleAreRemembered, A17)', () => {
  const another: MetadataRecord = { type: 'config', resourceType: 2, resourceName: 't', name: 'min.insync.replicas', value: '1' };
  const cleared = partitionChange(topicId, 0, { eligibleLeaderReplicas: [], lastKnownElr: [] });
  const elr: MetadataRecord = { type: 'featureLevel', name: 'eligible.leader.replicas.version', featureLevel: 1 };
  const steps = new Steps();
  steps.take([elr, partitionChange(topicId, 0, { isr: [], eligibleLeaderReplicas: [1, 2], leader: -1 })]);
  assertCheckFails('EligibleAreRemembered', () => steps.take([another, cleared]));
  const served = new Steps();
  served.take([elr, partitionChange(topicId, 0, { isr: [1], eligibleLeaderReplicas: [2] })]);
  served.take([another, cleared]);
});

test('decreasing epochs are detected (EpochsGrow)', () => {
  const steps = new Steps();
  steps.take([partitionChange(topicId, 0, { isr: [2], leader: 2 })]);
  assertCheckFails('EpochsGrow', () => steps.take([partition()]));
});

test('a leader change without a new leader epoch is detected (EpochsGrow)', () => {
  const steps = new Steps();
  assertCheckFails('EpochsGrow', () => steps.take([partition({ leader: 2, partitionEpoch: 1 })]));
});

test('a fenced broker that remains leader or in the ISR is detected (FencedLeadsNothing)', () => {
  for (const id of [1, 2]) {
    const steps = new Steps();
    assertCheckFails('FencedLeadsNothing', () => steps.take([{ type: 'fenceBroker', id, epoch: id }]));
  }
});

test('a node with a different image at the same index is detected (StateMachineSafety)', () => {
  const steps = new Steps();
  const other = new FakeNode(2, steps.cluster);
  other.image.applyEntry({ index: 1, term: 1, records: [broker(1), broker(2)] });
  assertCheckFails('StateMachineSafety', () => steps.checks.onEvent(other.live));
});
