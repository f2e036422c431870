/** Tests which partitions the replication throttle applies to. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import type { TopicConfig } from '@jackdaw/metadata';
import { ReplicaThrottle } from '../../../src/core/replica/replica-throttle.ts';

function throttledPartitions(leaderThrottledReplicas: string): number[] {
  const config = { leaderThrottledReplicas } as TopicConfig;
  const throttle = new ReplicaThrottle({
    clock: new ManualClock(0, 0),
    nodeId: 1,
    key: 'leaderThrottledReplicas',
    configOf: () => config,
    bytesPerSecond: () => 1_000,
  });
  return [0, 1, 2, 3, 10].filter((partition) => Number.isFinite(throttle.allowedBytes({ topicName: 't', partition })));
}

test('the throttle applies to the partitions that are listed for this broker, in any order', () => {
  assert.deepEqual(throttledPartitions('10:1,3:2,2:1,1:1'), [1, 2, 10]);
  assert.deepEqual(throttledPartitions('*'), [0, 1, 2, 3, 10]);
  assert.deepEqual(throttledPartitions(''), []);
});
