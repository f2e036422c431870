/** Tests which metadata changes make consumer groups refresh their topics. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MetadataDelta, partitionChange, type MetadataRecord } from '@jackdaw/metadata';
import { uuidOf } from '@jackdaw/protocol';
import { GroupTopics } from '../../../src/core/groups/group-topics.ts';
import { imageOfTopics } from '../../test-images.ts';

const topicId = uuidOf(new Uint8Array(16).fill(3));

test('the version changes on topic creation and reassignment, but not when an ISR shrinks', () => {
  const image = imageOfTopics([{ name: 'orders', topicId, partitions: 2, replicas: [1, 2] }]);
  const topics = new GroupTopics(() => image, { wallMs: () => 0 });
  const versionAfter = (record: MetadataRecord): number => {
    const delta = new MetadataDelta();
    image.replay(record, delta);
    topics.onMetadata(delta);
    return topics.version;
  };
  assert.equal(versionAfter(partitionChange(topicId, 0, { isr: [1] })), 0);
  const moved = versionAfter(partitionChange(topicId, 0, { replicas: [1, 3] }));
  assert(moved > 0);
  assert(versionAfter({ type: 'topic', name: 'payments', topicId: uuidOf(new Uint8Array(16).fill(4)) }) > moved);
  assert.equal(topics.partitionCountOf(topicId), 2);
  assert.deepEqual([...topics.topicNames()], ['orders', 'payments']);
});

test('the retention of offsets is suspended while a topic is mirrored, and restarts when it is promoted', () => {
  const image = imageOfTopics([{ name: 'orders', topicId, partitions: 1, replicas: [1] }]);
  let nowMs = 1_000;
  const topics = new GroupTopics(() => image, { wallMs: () => nowMs });
  const startAfter = (change: (delta: MetadataDelta) => void): number => {
    const delta = new MetadataDelta();
    change(delta);
    topics.onMetadata(delta);
    return topics.retentionStartMs('orders');
  };
  const copy = { topicId, name: 'orders', mirror: 'old', sourceTopic: 'orders', sourceTopicId: '', promotionId: -1 };
  const setState = (state: 'mirroring' | 'promoted') => (delta: MetadataDelta) =>
    image.mirrors.setTopic(
      { ...copy, state, createdAtMs: 0, wasCompacted: false, accepted: [], copiedEndOffsets: [] },
      delta.mirrors,
    );

  assert.equal(topics.retentionStartMs('orders'), -Infinity);
  assert.equal(startAfter(setState('mirroring')), Infinity);
  nowMs = 9_000;
  assert.equal(startAfter(setState('promoted')), 9_000);
  assert.equal(
    startAfter((delta) => image.mirrors.setConfigs('old', new Map(), delta.mirrors)),
    9_000,
  );
});
