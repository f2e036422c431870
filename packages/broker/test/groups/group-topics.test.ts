/** Tests which metadata changes make consumer groups refresh their topics. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MetadataDelta, partitionChange, type MetadataRecord } from '@jackdaw/metadata';
import { uuidOf } from '@jackdaw/protocol';
import { GroupTopics } from '../../src/groups/group-topics.ts';
import { imageOfTopics } from '../test-images.ts';

const topicId = uuidOf(new Uint8Array(16).fill(3));

test('the version changes on topic creation and reassignment, but not when an ISR shrinks', () => {
  const image = imageOfTopics([{ name: 'orders', topicId, partitions: 2, replicas: [1, 2] }]);
  const topics = new GroupTopics(() => image);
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
