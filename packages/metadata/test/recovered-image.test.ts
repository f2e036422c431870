/** Tests the metadata with which a cluster continues after a quorum recovery. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  decodeRecordBatch,
  encodeSnapshot,
  epochAfterRecovery,
  MetadataImage,
  recoveredImage,
  spansRecovery,
  type MetadataRecord,
  type PartitionRecord,
} from '../src/index.ts';

const topicId = 'JEXY6aqzQY-32P5TStzaFg';
const start = { index: 0, term: 0 };

/** Recovers an image with one partition on node 1, and returns it as the next startup reads it. */
function recover(partition: Partial<PartitionRecord>, isElrEnabled = true): MetadataImage {
  const records: MetadataRecord[] = [
    { type: 'featureLevel', name: 'eligible.leader.replicas.version', featureLevel: Number(isElrEnabled) },
    { type: 'producerIds', brokerId: 1, brokerEpoch: 1, nextProducerId: 2_000 },
    { type: 'topic', name: 'orders', topicId },
    {
      type: 'partition',
      topicId,
      partitionId: 0,
      replicas: [1, 2, 3],
      isr: [2, 1],
      leader: 2,
      leaderEpoch: 7,
      partitionEpoch: 9,
      leaderRecoveryState: 0,
      removingReplicas: [],
      addingReplicas: [],
      directories: [],
      eligibleLeaderReplicas: null,
      lastKnownElr: null,
      originalReplicas: null,
      ...partition,
    },
  ];
  const image = recoveredImage(MetadataImage.fromRecords(records, start), {
    survivorId: 1,
    voterIds: [1, 2, 30],
    minProducerId: 0,
  });
  return MetadataImage.fromRecords(decodeRecordBatch(encodeSnapshot(image)), start);
}

test('in-sync and eligible replicas become candidates for an election in a much later epoch', () => {
  const partition = recover({ eligibleLeaderReplicas: [3] }).partition(topicId, 0);
  const { leader, isr, elr, lastKnownElr, leaderEpoch, partitionEpoch } = partition ?? assert.fail();
  assert.deepEqual({ leader, isr, elr, lastKnownElr }, { leader: -1, isr: [], elr: [1, 2, 3], lastKnownElr: [2] });
  assert.deepEqual([leaderEpoch, partitionEpoch], [1_000_000, 1_000_000]);
});

test('without an ELR, the candidate is the survivor if it was in sync, and otherwise the leader', () => {
  assert.deepEqual(recover({}, false).partition(topicId, 0)?.isr, [1]);
  assert.deepEqual(recover({ isr: [3, 2] }, false).partition(topicId, 0)?.isr, [2]);
});

test('producer ids and node ids skip ahead even if the clock is wrong, and static voters become dynamic', () => {
  const { nextProducerId, nextNodeId, features } = recover({});
  assert.deepEqual([nextProducerId, nextNodeId], [1_000_002_000, 130]);
  assert.equal(features.get('kraft.version'), 1);
});

test('an epoch always jumps far, and the jump can be recognized', () => {
  for (const epoch of [0, 499_999, 500_001, 999_999, 1_000_000]) {
    assert.ok(epochAfterRecovery(epoch) >= epoch + 500_000);
    assert.ok(spansRecovery(epoch, epochAfterRecovery(epoch)));
  }
  assert.ok(!spansRecovery(-1, 12) && !spansRecovery(1_000_001, 1_000_012));
});
