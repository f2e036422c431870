/** Tests that a replica being added by a reassignment is not reported as missing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { partitionKey } from '@jackdaw/client';
import { missingReplicas, replicationFactor } from '../../src/moves/adding-replicas.ts';
import { topicWith } from '../balance/situations.ts';

test('an adding replica counts neither as missing nor toward the replication factor', () => {
  const topic = topicWith('orders', [[4, 1, 2, 3]]);
  const partition = { partition: 0, replicas: [4, 1, 2, 3], isr: [1, 2] };
  const arriving = new Map([[partitionKey('orders', 0), [4]]]);
  assert.deepEqual(missingReplicas('orders', partition, arriving), [3]);
  assert.deepEqual(missingReplicas('orders', partition, new Map()), [4, 3]);
  assert.equal(replicationFactor(topic, arriving), 3);
  assert.equal(replicationFactor(topic, new Map()), 4);
});
