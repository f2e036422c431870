/** Tests elections that wait for the replicas' log positions (A30). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey, brokerRecoveryFlags, type BrokerHeartbeatResponse } from '@jackdaw/protocol';
import { noLeader } from '../../src/index.ts';
import { TestController } from '../fixtures.ts';

const recoveryFlags = brokerRecoveryFlags.reportsLogs | brokerRecoveryFlags.justRestarted;

test('A30: an election finishes although a reassignment removes a replica while the logs are compared', () => {
  const cluster = TestController.withBrokers([1, 2, 3]);
  const topicId = cluster.createTopic('orders', [[1]]);
  const partition = () => cluster.image.partition(topicId, 0) ?? assert.fail('no partition');
  const reassign = (replicas: number[]) => {
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, replicas }] }];
    cluster.handle(ApiKey.AlterPartitionReassignments, { timeoutMs: 0, allowReplicationFactorChange: true, topics });
  };
  reassign([3]);
  cluster.heartbeat(1, { wantFence: true });
  for (const id of [2, 3, 1]) cluster.heartbeat(id, { recoveryFlags });
  const { leader, leaderEpoch } = partition();
  assert.equal(leader, noLeader);

  reassign([1, 2]);
  assert.deepEqual([partition().leader, partition().leaderEpoch], [noLeader, leaderEpoch + 1]);
  for (const id of [1, 2]) {
    const { wantsLogPositions } = cluster.heartbeat(id, { recoveryFlags }).response as BrokerHeartbeatResponse;
    const empty = { startOffset: 0, endOffset: 0, salvageEndOffset: -1, dueOffset: 0, isRecreated: false, epochs: [] };
    const logPositions = wantsLogPositions.map((wanted) => ({ ...wanted, ...empty, leaderEpoch: leaderEpoch + 1 }));
    cluster.heartbeat(id, { recoveryFlags, logPositions });
    cluster.tick();
  }
  assert.equal(partition().leader, 1);
});
