/** Tests authorization for KIP-848 consumer groups and their topics. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigView, groupVersionFeature } from '@jackdaw/metadata';
import {
  AclResource,
  ErrorCode,
  type ConsumerGroupDescribeResponse,
  type ConsumerGroupHeartbeatResponse,
} from '@jackdaw/protocol';
import { joinGroupHandler } from '../../src/api/11-join-group.ts';
import { consumerGroupHeartbeatHandler } from '../../src/api/68-consumer-group-heartbeat.ts';
import { consumerGroupDescribeHandler } from '../../src/api/69-consumer-group-describe.ts';
import type { BrokerServices } from '../../src/api/dispatch/broker-services.ts';
import { knownAssignors, unknownAssignors } from '../../src/runtime/config/assignor-names.ts';
import { openGuard, type AccessGuard } from '../../src/core/security/access-guard.ts';
import { contextOf } from './test-context.ts';

/** Creates a broker whose coordinator accepts every request and echoes the readable topics as the member id. */
function brokerWith(settings: ReadonlyMap<string, string> = new Map(), level = 1): BrokerServices {
  const assignment = { topicPartitions: [{ topicId: 'id', topicName: 'salaries', partitions: [0] }] };
  const join = (
    _request: unknown,
    { mayRead = () => true }: { mayRead?: (topic: string) => boolean },
    reply: (response: unknown) => void,
  ) => reply({ errorCode: 0, memberId: ['orders', 'salaries'].filter(mayRead).join() });
  const shard = {
    consumerGroupHeartbeat: join,
    joinGroup: join,
    isNewPattern: () => false,
    isMatching: () => false,
    describeConsumerGroups: (groupIds: readonly string[]) =>
      groupIds.map((groupId) => ({ errorCode: 0, groupId, members: [{ assignment, targetAssignment: assignment }] })),
  };
  return {
    image: () => ({ features: new Map([[groupVersionFeature, level]]) }),
    config: { view: new ConfigView(settings) },
    groups: {
      shardOf: () => shard,
      partitionOf: () => 0,
      isLoaded: () => true,
      now: () => ({}),
      growthOf: () => 0,
      tryGrow: () => null,
    },
  } as unknown as BrokerServices;
}

const allows: AccessGuard['allows'] = ({ resourceType }, name) =>
  name !== (resourceType === AclResource.TOPIC ? 'salaries' : 'secret');
const limited = { access: { ...openGuard, isOpen: false, allows, wouldAllow: allows } };

async function beat(broker: BrokerServices, fields: object): Promise<ConsumerGroupHeartbeatResponse> {
  const request = { groupId: 'billing', subscribedTopicNames: null, ...fields };
  return (await consumerGroupHeartbeatHandler.authorizeAndHandle(
    broker,
    request,
    contextOf(1, limited),
  )) as ConsumerGroupHeartbeatResponse;
}

async function describe(groupIds: readonly string[], context = contextOf(1, limited)): Promise<[string, number, number][]> {
  const request = { groupIds, includeAuthorizedOperations: false };
  const response = (await consumerGroupDescribeHandler.authorizeAndHandle(
    brokerWith(),
    request,
    context,
  )) as ConsumerGroupDescribeResponse;
  return response.groups.map(({ groupId, errorCode, members }) => [groupId, errorCode, members.length]);
}

test('a heartbeat requires READ on the group and DESCRIBE on the subscribed topics', async () => {
  const broker = brokerWith();
  assert.equal((await beat(broker, { subscribedTopicNames: ['orders'] })).errorCode, ErrorCode.NONE);
  assert.equal(
    (await beat(broker, { subscribedTopicNames: ['orders', 'salaries'] })).errorCode,
    ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  );
  assert.equal((await beat(broker, { groupId: 'secret' })).errorCode, ErrorCode.GROUP_AUTHORIZATION_FAILED);
});

test('a regex subscription skips topics that the member may not describe', async () => {
  assert.equal((await beat(brokerWith(), { subscribedTopicRegex: '.*' })).memberId, 'orders');
});

test('the JoinGroup of a classic member, which can rescan patterns, also skips those topics', async () => {
  const connection = { owner: 'alice', addCloseListener: () => undefined, removeCloseListener: () => undefined };
  const context = contextOf(9, { ...limited, connection: connection as never });
  const request = { groupId: 'billing', memberId: '', protocols: [] };
  const response = await joinGroupHandler.authorizeAndHandle(brokerWith(), request, context);
  assert.deepEqual(response, { errorCode: 0, memberId: 'orders' });
});

test('describing a group fails if the client may not describe one of its topics', async () => {
  assert.deepEqual(await describe(['billing', 'secret']), [
    ['billing', ErrorCode.TOPIC_AUTHORIZATION_FAILED, 0],
    ['secret', ErrorCode.GROUP_AUTHORIZATION_FAILED, 0],
  ]);
  assert.deepEqual(await describe(['billing'], contextOf(1)), [['billing', ErrorCode.NONE, 1]]);
});

test('consumer groups require the feature level and the consumer rebalance protocol', async () => {
  const off = new Map([['group.coordinator.rebalance.protocols', 'classic']]);
  for (const broker of [brokerWith(new Map(), 0), brokerWith(off)]) {
    assert.equal((await beat(broker, {})).errorCode, ErrorCode.UNSUPPORTED_VERSION);
  }
});

test('assignors are recognized by short name and by Java class name', () => {
  assert.deepEqual(knownAssignors(['org.apache.kafka.coordinator.group.assignor.RangeAssignor', 'com.acme.Assignor']), ['range']);
  assert.deepEqual(knownAssignors(['com.acme.Assignor']), ['uniform', 'range']);
  assert.deepEqual(unknownAssignors(['range', 'com.acme.Assignor']), ['com.acme.Assignor']);
});
