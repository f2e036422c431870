/**
 * DescribeTopicUsage v0, which is Jackdaw-specific: the producers and readers that this broker has seen, and the dependents that
 * it knows of. It needs DESCRIBE on the topic. Without DESCRIBE on the cluster, the only users that it names are the requester's
 * own clients and the groups that it may describe.
 */
import { limitTable, Slices } from '@jackdaw/base';
import { apis, clusterResourceName, ErrorCode, type DescribeTopicUsageResponse } from '@jackdaw/protocol';
import { to } from '../../../core/security/access-guard.ts';
import { listDependents } from '../list-dependents.ts';
import { listUsers, type ListingOptions } from '../list-users.ts';
import { defineHandler, type RequestContext } from '../../../api/dispatch/handler.ts';

const describeTopic = to('DESCRIBE', 'TOPIC');
const describeGroup = to('DESCRIBE', 'GROUP');
const describeCluster = to('DESCRIBE', 'CLUSTER');

export const describeTopicUsageHandler = defineHandler({
  api: apis.describeTopicUsage,
  access: ({ checkedByHandler }) => checkedByHandler(describeTopic, describeGroup, describeCluster),
  cost: { pool: 'listings' },
  handle: async (broker, request, context) => {
    const { usage, lag, schedules } = broker.features;
    const { access } = context;
    const slices = new Slices('DescribeTopicUsage', broker, { owner: context.connection.owner });
    const nowMs = (): number => broker.clock.monotonicMs();
    const selected = request.topics && new Set(request.topics);
    const sources = { image: broker.image(), groups: broker.groups, lag, schedules };
    const dependentsOf = await listDependents(sources, { topics: selected, access, slices });
    const startMs = nowMs();
    await usage.refresh(slices);
    const isVisible = visibilityFor(context);
    const isListing = request.topics === null;
    const topics: DescribeTopicUsageResponse['topics'] = [];
    let maxUsers = limitTable.listedTopicUsers.value;
    for (const name of selected ?? [...broker.image().topicIdsByName.keys()]) {
      if (slices.isOver) await new Promise<void>(slices.next);
      const isAllowed = isListing ? access.wouldAllow(describeTopic, name) : access.allows(describeTopic, name);
      const topic = isAllowed ? broker.image().topicByName(name) : null;
      if (topic === null) continue;
      const { users: seen, ...times } = usage.observe(topic, startMs);
      const users = isListing ? [] : await listUsers(seen, { isVisible, maxUsers, slices, nowMs });
      maxUsers -= users.length;
      topics.push({ name, topicId: topic.id, ...times, users, dependents: dependentsOf(name) });
    }
    const brokerIds = [...broker.image().brokers.keys()];
    return {
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      brokerIds,
      observedMs: usage.observedMs(startMs),
      topics,
      hasDependents: true,
    };
  },
  errorResponse: (_request, { errorCode }) => ({ throttleTimeMs: 0, errorCode, brokerIds: [], observedMs: 0, topics: [] }),
});

function visibilityFor({ access, connection }: RequestContext): ListingOptions['isVisible'] {
  if (access.wouldAllow(describeCluster, clusterResourceName)) return () => true;
  return ({ kind, name }, owner) =>
    kind === 'group' ? access.wouldAllow(describeGroup, name ?? '') : kind === 'broker' || owner === connection.owner;
}
