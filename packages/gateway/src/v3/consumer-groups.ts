/**
 * The v3 routes that describe consumer groups, their members and their assignments. The coordinator authorizes each request.
 */
import { pushAll } from '@jackdaw/base';
import {
  describeGroup,
  listGroups,
  maxAssignmentElements,
  type GroupDescription,
  type GroupMember,
  type TopicPartition,
} from '@jackdaw/client';
import { ok, type Call, type Route, type RouteResponse } from '../http/call.ts';
import { RestError } from '../http/rest-error.ts';
import { clusterRoute, linkTo, listInSlices, resource, type ResourcePath } from './resources.ts';

const base = '/consumer-groups/:group';
const assignments = `${base}/consumers/:consumer/assignments`;
/** The number of groups that a listing describes at once. */
const maxConcurrentDescribes = 16;

export const consumerGroupRoutes: readonly Route[] = [
  clusterRoute('GET', '/consumer-groups', listAll),
  clusterRoute('GET', base, async (call) => ok(groupResource(call, await groupIn(call)))),
  clusterRoute('GET', `${base}/consumers`, async (call) => {
    const { members } = await groupIn(call);
    return listInSlices(call, 'KafkaConsumer', { items: members, rowOf: (member) => consumerResource(call, member) });
  }),
  clusterRoute('GET', `${base}/consumers/:consumer`, async (call) => ok(consumerResource(call, await memberIn(call)))),
  clusterRoute('GET', assignments, async (call) => {
    const { memberId, partitions } = await memberIn(call);
    const rowOf = (assigned: TopicPartition): object => assignmentResource(call, memberId, assigned);
    return listInSlices(call, 'KafkaConsumerAssignment', { items: partitions, rowOf });
  }),
  clusterRoute('GET', `${assignments}/:topic/partitions/:partition`, async (call) => {
    const { memberId, partitions } = await memberIn(call);
    const assigned = partitions.find((one) => isPartitionInPath(call, one));
    if (assigned === undefined) throw new RestError(404, 'The partition is not assigned to this consumer.');
    return ok(assignmentResource(call, memberId, assigned));
  }),
];

/** Returns the group in the request's path. */
export async function groupIn(call: Call): Promise<GroupDescription> {
  const { group: groupId = '' } = call.parameters;
  const group = await findGroup(call, groupId);
  if (group === null) throw new RestError(404, `Consumer group ${groupId.slice(0, 249)} cannot be found.`);
  return group;
}

export function isPartitionInPath({ parameters }: Call, { topic, partition }: TopicPartition): boolean {
  return topic === parameters['topic'] && String(partition) === parameters['partition'];
}

export function groupPath(groupId: string): ResourcePath {
  return { path: `/consumer-groups/${encodeURIComponent(groupId)}`, names: `/consumer-group=${groupId}` };
}

export function partitionPath({ topic, partition }: TopicPartition): string {
  return `${encodeURIComponent(topic)}/partitions/${partition}`;
}

async function findGroup({ withClient }: Call, groupId: string): Promise<GroupDescription | null> {
  const { group, error } = await withClient((cluster) => describeGroup(cluster, groupId, maxAssignmentElements));
  if (error !== undefined && error.codeName !== 'GROUP_ID_NOT_FOUND') throw error;
  return group === undefined || group.state === 'Dead' || group.type === 'streams' ? null : group;
}

async function listAll(call: Call): Promise<RouteResponse> {
  const listed = await call.withClient((cluster) => listGroups(cluster, { types: ['classic', 'consumer'] }));
  const ids = listed
    .filter(({ protocolType }) => protocolType === 'consumer' || protocolType === '')
    .map(({ groupId }) => groupId);
  // Describe each group, because ListGroups does not return the assignor. Drop the members at once, so that only a few groups'
  // members are in memory at a time.
  const summaryOf = async (groupId: string): Promise<GroupDescription[]> => {
    // Skip groups that the user may not describe. With DESCRIBE on the cluster, ListGroups returns those too.
    if (!call.host.mayDescribeGroup(call.user, groupId)) return [];
    const group = await findGroup(call, groupId);
    return group === null ? [] : [{ ...group, members: [] }];
  };
  const groups: GroupDescription[] = [];
  for (let start = 0; start < ids.length; start += maxConcurrentDescribes) {
    if (call.scope.isTurnOver) await call.scope.nextTurn('continue');
    call.signal.throwIfAborted();
    const described = await Promise.all(ids.slice(start, start + maxConcurrentDescribes).map(summaryOf));
    pushAll(groups, described.flat());
  }
  return listInSlices(call, 'KafkaConsumerGroup', { items: groups, rowOf: (group) => groupResource(call, group) });
}

async function memberIn(call: Call): Promise<GroupMember> {
  const { consumer = '' } = call.parameters;
  const member = (await groupIn(call)).members.find(({ memberId }) => memberId === consumer);
  if (member === undefined) throw new RestError(404, `Consumer ${consumer.slice(0, 249)} cannot be found.`);
  return member;
}

function groupResource(call: Call, { groupId, type, state, protocolType, protocol, coordinatorId }: GroupDescription): object {
  const location = groupPath(groupId);
  return {
    ...resource(call, 'KafkaConsumerGroup', location),
    cluster_id: call.host.clusterId(),
    consumer_group_id: groupId,
    is_simple: type === 'classic' && protocolType === '',
    partition_assignor: protocol,
    state: state.replaceAll(/(?<=[a-z])(?=[A-Z])/g, '_').toUpperCase(),
    type: type.toUpperCase(),
    coordinator: linkTo(call, `/brokers/${coordinatorId}`),
    consumers: linkTo(call, `${location.path}/consumers`),
    lag_summary: linkTo(call, `${location.path}/lag-summary`),
  };
}

function consumerPath({ parameters }: Call, memberId: string): ResourcePath {
  const { path, names } = groupPath(parameters['group'] ?? '');
  return { path: `${path}/consumers/${encodeURIComponent(memberId)}`, names: `${names}/consumer=${memberId}` };
}

function consumerResource(call: Call, { memberId, groupInstanceId, clientId }: GroupMember): object {
  const location = consumerPath(call, memberId);
  return {
    ...resource(call, 'KafkaConsumer', location),
    cluster_id: call.host.clusterId(),
    consumer_group_id: call.parameters['group'],
    consumer_id: memberId,
    instance_id: groupInstanceId,
    client_id: clientId,
    assignments: linkTo(call, `${location.path}/assignments`),
  };
}

function assignmentResource(call: Call, memberId: string, assigned: TopicPartition): object {
  const { group = '' } = call.parameters;
  const { path, names } = consumerPath(call, memberId);
  return {
    ...resource(call, 'KafkaConsumerAssignment', {
      path: `${path}/assignments/${partitionPath(assigned)}`,
      names: `${names}/assignment=${assigned.topic}/partition=${assigned.partition}`,
    }),
    cluster_id: call.host.clusterId(),
    consumer_group_id: group,
    consumer_id: memberId,
    topic_name: assigned.topic,
    partition_id: assigned.partition,
    partition: linkTo(call, `/topics/${partitionPath(assigned)}`),
    lag: linkTo(call, `${groupPath(group).path}/lags/${partitionPath(assigned)}`),
  };
}
