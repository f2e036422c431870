/** The rows of the privilege table about consumer groups. */
import assert from 'node:assert/strict';
import { apis } from '@jackdaw/client';
import { errorName } from '@jackdaw/protocol';
import type { Tenants } from './tenants.ts';

export const groupRows: Record<string, (tenants: Tenants) => Promise<void>> = {
  'Assign partitions in a consumer group': async ({ red, blue, cluster }) => {
    assert.equal(await red.createTopic('red.subscribed'), 'NONE');
    assert.equal(await blue.createTopic('blue.subscribed'), 'NONE');
    const groupId = 'red.subscribers';
    const heartbeat = async (fields: object) => {
      const body = { groupId, memberId: 'member', memberEpoch: 0, rebalanceTimeoutMs: 60_000, topicPartitions: [], ...fields };
      return red.kafka.callNode(await red.kafka.coordinatorOf('group', groupId), apis.consumerGroupHeartbeat, body);
    };
    assert.equal(
      errorName((await heartbeat({ subscribedTopicNames: ['blue.subscribed'] })).errorCode),
      'TOPIC_AUTHORIZATION_FAILED',
    );
    let assigned = 0;
    await cluster.waitFor('an assignment', async () => {
      const { assignment } = await heartbeat({ subscribedTopicRegex: '.*\\.subscribed' });
      assigned = assignment?.topicPartitions.length ?? 0;
      return assigned > 0;
    });
    assert.equal(assigned, 1);
  },
};
