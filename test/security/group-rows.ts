/** The rows of the privilege table about consumer groups and streams groups. */
import assert from 'node:assert/strict';
import { alterQuotas, apis, describeGroup, describeProcessors, resetLiveOffsets } from '@jackdaw/client';
import { errorName } from '@jackdaw/protocol';
import { StreamThread, topologyOf } from '../streams/stream-thread.ts';
import { allow, type Tenants } from './tenants.ts';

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

  'Reset the offsets of a running group': async ({ red, blue, grant, revoke, settle }) => {
    assert.equal(await red.createTopic('red.replayed'), 'NONE');
    await settle();
    const changes = [{ topic: 'red.replayed', partition: 0, offset: 0 }];
    const reset = (user: typeof red) => resetLiveOffsets(user.kafka, 'red.replaying', changes, { uncommitted: null });
    await assert.rejects(reset(blue), { codeName: 'GROUP_AUTHORIZATION_FAILED' });
    const acl = allow('blue', 'READ', 'GROUP:red.replaying');
    await grant(acl);
    await assert.rejects(reset(blue), { codeName: 'TOPIC_AUTHORIZATION_FAILED' });
    await revoke(acl);
    assert.equal((await reset(red)).changes.length, 1);
  },

  'Assign tasks in a streams group': async ({ red, blue, grant, revoke }) => {
    for (const user of [red, blue]) assert.equal(await user.createTopic(`${user.name}.input`), 'NONE');
    const join = async (user: typeof red, groupId: string, topology: ReturnType<typeof topologyOf>): Promise<string> =>
      errorName((await new StreamThread(user.kafka, groupId, topology, user.name).heartbeat()).errorCode);
    assert.equal(await join(red, 'red.app', topologyOf('blue.input')), 'TOPIC_AUTHORIZATION_FAILED');
    assert.equal(await join(red, 'red.app', topologyOf('red.input', { name: 'blue.store' })), 'TOPIC_AUTHORIZATION_FAILED');
    assert.equal(await join(red, 'red.app', { ...topologyOf('red.input'), epoch: 1 }), 'NONE');
    const acl = allow('blue', 'READ', 'GROUP:red.app');
    await grant(acl);
    // A member with a stale topology would be assigned the tasks of the group's topology.
    assert.equal(await join(blue, 'red.app', topologyOf('blue.input')), 'TOPIC_AUTHORIZATION_FAILED');
    await revoke(acl);
  },

  "Create a streams group's internal topics": async ({ red, admin, cluster, grant, settle }) => {
    assert.equal(await red.createTopic('red.events'), 'NONE');
    const threadOf = (groupId: string, ...changelogs: Parameters<typeof topologyOf>[1][]): StreamThread =>
      new StreamThread(red.kafka, groupId, topologyOf('red.events', ...changelogs));
    const reports = (thread: StreamThread, status: RegExp): Promise<void> =>
      cluster.waitFor(String(status), async () => status.test(await thread.statuses()), 60_000);
    await grant(allow('red', 'DESCRIBE', 'TOPIC:shared.store'));
    const thread = threadOf('red.creator', { name: 'red.store' }, { name: 'shared.store' });
    await reports(thread, /missing: red.store, shared.store. .* not authorized to CREATE shared.store/);
    await grant(allow('red', 'CREATE', 'TOPIC:shared.store'));
    await cluster.waitFor('tasks', () => thread.hasTasks(), 60_000);

    const topicConfigs = [{ key: 'mirror.name', value: 'any' }];
    await reports(threadOf('red.copier', { name: 'red.copier-store', topicConfigs }), /needs ALTER_CONFIGS on the cluster/);
    assert.ifError((await alterQuotas(admin.kafka, { user: 'red' }, { controller_mutation_rate: 0.01 })).error);
    await settle();
    await reports(
      threadOf('red.hasty', { name: 'red.first' }, { name: 'red.second' }),
      /red.second failed: The throttling quota/,
    );
    assert.ifError((await alterQuotas(admin.kafka, { user: 'red' }, { controller_mutation_rate: null })).error);
    await settle();
  },

  "Show a streams group's topology and processors": async ({ red, blue, grant, revoke, settle }) => {
    assert.equal(await red.createTopic('red.drawn'), 'NONE');
    await settle();
    await new StreamThread(red.kafka, 'red.drawn', topologyOf('red.drawn')).heartbeat();
    assert.equal((await describeGroup(red.kafka, 'red.drawn')).group?.streams?.tasks.length, 1);
    assert.match(await blue.console.errorOf('GET', '/groups/red.drawn/processors'), /GROUP_AUTHORIZATION_FAILED/);
    const acl = allow('blue', 'DESCRIBE', 'GROUP:red.drawn');
    await grant(acl);
    assert.equal((await describeGroup(blue.kafka, 'red.drawn')).error?.codeName, 'TOPIC_AUTHORIZATION_FAILED');
    await assert.rejects(describeProcessors(blue.kafka, 'red.drawn'), { codeName: 'TOPIC_AUTHORIZATION_FAILED' });
    assert.match(await blue.console.errorOf('GET', '/groups/red.drawn'), /TOPIC_AUTHORIZATION_FAILED/);
    await revoke(acl);
  },
};
