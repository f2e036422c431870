/**
 * The v3 routes for a consumer group's lag. They cover the partitions with a committed offset, in the topics that the user may
 * describe.
 */
import { fetchOffsets, listOffsets, partitionKey, type GroupMember, type TopicPartition } from '@jackdaw/client';
import { unavailable } from '@jackdaw/http';
import { ok, type Call, type Route, type RouteResponse } from '../http/call.ts';
import { RestError } from '../http/rest-error.ts';
import { groupIn, groupPath, isPartitionInPath, partitionPath } from './consumer-groups.ts';
import { clusterRoute, linkTo, listInSlices, resource } from './resources.ts';

interface PartitionLag extends TopicPartition {
  readonly committedOffset: number;
  readonly logEndOffset: number;
  readonly lag: number;
  /** Undefined if the partition is not assigned. */
  readonly member: GroupMember | undefined;
}

const base = '/consumer-groups/:group';

export const consumerLagRoutes: readonly Route[] = [
  clusterRoute('GET', `${base}/lags`, async (call) =>
    listInSlices(call, 'KafkaConsumerLag', { items: await lagsOf(call), rowOf: (lag) => lagResource(call, lag) }),
  ),
  clusterRoute('GET', `${base}/lags/:topic/partitions/:partition`, async (call) => {
    const [lag] = await lagsOf(call, (one) => isPartitionInPath(call, one));
    if (lag === undefined) throw new RestError(404, 'The group has no committed offset for this partition.');
    return ok(lagResource(call, lag));
  }),
  clusterRoute('GET', `${base}/lag-summary`, summarize),
];

/** Returns the largest lag first. */
async function lagsOf(call: Call, isRequested: (partition: TopicPartition) => boolean = () => true): Promise<PartitionLag[]> {
  const { groupId, members } = await groupIn(call);
  const offsets = await call.withClient((cluster) => fetchOffsets(cluster, groupId));
  // Leave out partitions that no longer exist. A deleted topic's offsets outlive it for a moment, and ListOffsets would retry
  // such a partition until its deadline.
  const committed = offsets.filter(
    (one) => isRequested(one) && call.host.cluster().topicByName(one.topic)?.partitions.has(one.partition) === true,
  );
  const offline = committed.find(
    (one) => call.host.cluster().topicByName(one.topic)?.partitions.get(one.partition)?.leader === -1,
  );
  if (offline !== undefined) {
    const remedy = 'request the other partitions one by one, under /lags/TOPIC/partitions/N';
    throw unavailable(`the lag of ${offline.topic}-${offline.partition} is unknown, because it has no leader; ${remedy}`);
  }
  const queries = committed.map(({ topic, partition }) => ({ topic, partition, at: 'latest' as const }));
  const ends = await call.withClient((cluster) => listOffsets(cluster, queries));
  const owners = new Map<string, GroupMember>();
  for (const member of members) {
    if (call.scope.isTurnOver) await call.scope.nextTurn('continue');
    for (const { topic, partition } of member.partitions) owners.set(partitionKey(topic, partition), member);
  }
  const lags = committed.map(({ topic, partition, offset }, i): PartitionLag => {
    const logEndOffset = ends[i]?.offset ?? offset;
    const member = owners.get(partitionKey(topic, partition));
    return { topic, partition, committedOffset: offset, logEndOffset, lag: Math.max(0, logEndOffset - offset), member };
  });
  return lags.sort((a, b) => b.lag - a.lag);
}

function lagResource(call: Call, one: PartitionLag): object {
  const { group = '' } = call.parameters;
  const { path, names } = groupPath(group);
  return {
    ...resource(call, 'KafkaConsumerLag', {
      path: `${path}/lags/${partitionPath(one)}`,
      names: `${names}/lag=${one.topic}/partition=${one.partition}`,
    }),
    cluster_id: call.host.clusterId(),
    consumer_group_id: group,
    topic_name: one.topic,
    partition_id: one.partition,
    consumer_id: one.member?.memberId ?? '',
    instance_id: one.member?.groupInstanceId ?? null,
    client_id: one.member?.clientId ?? '',
    current_offset: one.committedOffset,
    log_end_offset: one.logEndOffset,
    lag: one.lag,
  };
}

async function summarize(call: Call): Promise<RouteResponse> {
  const { group = '' } = call.parameters;
  const lags = await lagsOf(call);
  const [largest] = lags;
  if (largest === undefined) throw new RestError(404, `Consumer group ${group.slice(0, 249)} has no committed offsets.`);
  const { path, names } = groupPath(group);
  const { member } = largest;
  return ok({
    ...resource(call, 'KafkaConsumerGroupLagSummary', { path: `${path}/lag-summary`, names: `${names}/lag-summary` }),
    cluster_id: call.host.clusterId(),
    consumer_group_id: group,
    max_lag: largest.lag,
    total_lag: lags.reduce((sum, { lag }) => sum + lag, 0),
    max_lag_consumer_id: member?.memberId ?? '',
    max_lag_client_id: member?.clientId ?? '',
    max_lag_instance_id: member?.groupInstanceId ?? null,
    max_lag_topic_name: largest.topic,
    max_lag_partition_id: largest.partition,
    max_lag_consumer: member === undefined ? null : linkTo(call, `${path}/consumers/${encodeURIComponent(member.memberId)}`),
    max_lag_partition: linkTo(call, `/topics/${partitionPath(largest)}`),
  });
}
