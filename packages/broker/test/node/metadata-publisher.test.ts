/** Tests how the metadata of a partition translates into the state of a local replica. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { desiredOf } from '../../src/node/metadata-publisher.ts';
import { imageOfTopics } from '../test-images.ts';

test('A6: a replica may repair its own log only if no other replica is in the ISR or the ELR', () => {
  const topicId = 'AAAAAAAAAAAAAAAAAAAAZA';
  const registration = imageOfTopics([{ name: 'orders', topicId, partitions: 1, replicas: [1, 2] }]).partition(topicId, 0)!;
  const isOnlyCandidate = (isr: number[], elr: number[]): boolean => desiredOf({ ...registration, isr, elr }, 1).isOnlyCandidate;
  assert.equal(isOnlyCandidate([1], []), true);
  assert.equal(isOnlyCandidate([1, 2], []), false);
  assert.equal(isOnlyCandidate([1], [2]), false);
  assert.equal(isOnlyCandidate([2], []), false);
});
