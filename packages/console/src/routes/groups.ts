/**
 * Routes for groups: the list with lag (from memory), one group's details (from its coordinator), and offset resets.
 */
import {
  alterConfigs,
  applyOffsetReset,
  deleteGroups,
  describeGroup,
  describeGroupActivity,
  describeProcessors,
  describeShareGroup,
  expectInactive,
  fetchOffsets,
  lagOfTask,
  maxAssignmentElements,
  partitionKey,
  replacedOffsets,
  resetLiveOffsets,
  type Cluster,
  type GroupDescription,
  type PlannedReset,
  type TopicPartition,
} from '@jackdaw/client';
import {
  ApiError,
  badRequest,
  fieldsOf,
  isOn,
  notFound,
  optionalText,
  pageOf,
  textOf,
  wholesOf,
  type ClusterState,
  type Fields,
} from '@jackdaw/http';
import { redriveLogOf } from '@jackdaw/protocol';
import type {
  GroupDetail,
  GroupRow,
  OffsetChange,
  OffsetResetResult,
  Processors,
  ShareDetail,
  StreamsDetail,
} from '../contract.ts';
import type { ClusterStats, KnownGroup } from '../stats/cluster-stats.ts';
import type { Call, Route } from '../http/call.ts';
import { lagsOf, orUnknown, progressOf, withProgress, type BasicDetail } from '../groups/group-progress.ts';
import { liveFields, liveReportOf, liveSettingsOf } from '../groups/live-reset.ts';
import { planExactReset, planReset, withRemedy } from '../groups/offset-reset.ts';
import { locksOf, membersOf, shareGroupOf, sumOf } from '../groups/share-groups.ts';
import { VisibleLag } from '../groups/visible-lag.ts';
import { expectAllApplied } from '../partial-failure.ts';
import { withDeadLetters } from './dead-letters.ts';
import { expectOffsetsAlone, offsetsByPartition } from './previewed-offsets.ts';
import { expectSuccess } from './topics.ts';

const maxPartition = { min: 0, max: 1_000_000 };

export const groupRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/groups',
    handle: async (call) => {
      const { scope, stats, rights, query } = call;
      const [lags] = await Promise.all([lagsOf(call, null), stats.whenListed()]);
      await scope.nextTurn();
      const listed = new VisibleLag(call);
      const visible = [...stats.groups]
        .filter(([id]) => rights.on('GROUP', id, 'DESCRIBE'))
        .map(([id, group]): [string, KnownGroup] => {
          return [id, { ...group, topics: group.topics.filter((topic) => rights.on('TOPIC', topic, 'DESCRIBE')) }];
        });
      return pageOf({ query, scope }, visible, {
        nameOf: ([id]) => id,
        sorts: {
          state: ([, { state }]) => state,
          members: ([, { members }]) => members,
          topics: ([, { topics }]) => topics.length,
          lag: ([id, { topics }]) => listed.ofGroup(id, topics).lag ?? Number.MAX_SAFE_INTEGER,
          lagSeconds: ([id]) => lags.get(id)?.lagSeconds ?? -1,
        },
        rowOf: ([id, { topics, ...group }]): GroupRow => ({
          id,
          ...group,
          topics: topics.length,
          ...listed.ofGroup(id, topics),
          ...progressOf(lags.get(id)),
        }),
      });
    },
  },
  { method: 'GET', path: '/groups/:name', handle: async (call) => withProgress(call, await detailOf(call)) },
  {
    method: 'GET',
    path: '/groups/:name/processors',
    handle: async ({ withClient, name }): Promise<Processors> => ({
      processors: await withClient((cluster) => describeProcessors(cluster, name)),
    }),
  },
  { method: 'PUT', path: '/groups/:name', fields: ['isPaused'], handle: setPaused },
  {
    method: 'DELETE',
    path: '/groups/:name',
    fields: ['name'],
    handle: async ({ withClient, body, name }) => {
      const repeated = textOf(fieldsOf(body), 'name');
      if (repeated !== name)
        throw badRequest(`the name in the body (${repeated}) does not match the path (${name}); nothing was deleted`);
      expectSuccess(await withClient((cluster) => deleteGroups(cluster, [name])));
      return { name };
    },
  },
  {
    method: 'POST',
    path: '/groups/:name/offsets',
    fields: ['topic', 'partitions', 'to', 'offsets', 'topicIds', ...liveFields],
    parameters: ['dryRun'],
    handle: (call) => withRemedy(resetOffsets(call)),
  },
];

async function setPaused({ withClient, body, name, stats, rights }: Call): Promise<{ name: string; isPaused: boolean }> {
  const { isPaused } = fieldsOf(body);
  if (typeof isPaused !== 'boolean') throw badRequest('isPaused must be true or false');
  if (!rights.authorize('GROUP', name, 'ALTER_CONFIGS')) {
    throw new ApiError(403, 'GROUP_AUTHORIZATION_FAILED', `pausing or resuming requires ALTER_CONFIGS on group ${name}`);
  }
  // Brokers accept group configs for any name. Without this check, pausing a misspelled name or a consumer group would report
  // success and have no effect.
  const isShare = stats.groups.get(name)?.isShare ?? (await withClient((cluster) => describeShareGroup(cluster, name))) !== null;
  if (!isShare) throw notFound(`share group ${name} not found; only share groups can be paused`);
  const key = 'share.delivery.paused';
  const change = isPaused
    ? ({ key, operation: 'set', value: 'true' } as const)
    : ({ key, operation: 'delete', value: null } as const);
  expectSuccess([await withClient((cluster) => alterConfigs(cluster, { type: 'group', name }, [change]))]);
  return { name, isPaused };
}

async function resetOffsets(call: Call): Promise<OffsetResetResult> {
  const { withClient, body, name, query, rights } = call;
  const plan = plannerOf(fieldsOf(body), name);
  // Check the group and topic ACLs here, although the coordinator checks them too. A dry run never reaches its check, and if only
  // some topics were denied, it would still reset the others.
  if (!rights.authorize('GROUP', name, 'READ'))
    throw new ApiError(403, 'GROUP_AUTHORIZATION_FAILED', `resetting offsets requires the READ operation on group ${name}`);
  return await withClient(async (cluster) => {
    const group = await describeGroupActivity(cluster, name);
    const live = await liveSettingsOf(cluster, group, fieldsOf(body));
    if (live === null) expectInactive(group);
    const planned = await plan(cluster);
    const changes = planned.map(changeOf);
    const topics = [...new Set(changes.map(({ topic }) => topic))];
    const denied = topics.find((topic) => !rights.authorize('TOPIC', topic, 'READ'));
    if (denied !== undefined) {
      const message = `resetting offsets requires the READ operation on topic ${denied}; nothing was reset. Select another topic`;
      throw new ApiError(403, 'TOPIC_AUTHORIZATION_FAILED', message);
    }
    const topicIds = Object.fromEntries(topics.map((topic) => [topic, call.host.cluster().topicByName(topic)?.id]));
    const previewed = fieldsOf(fieldsOf(body)['topicIds'] ?? {}, 'topicIds');
    const recreated = topics.find((topic) => Object.hasOwn(previewed, topic) && previewed[topic] !== topicIds[topic]);
    if (recreated !== undefined)
      throw new ApiError(409, 'INCONSISTENT_TOPIC_ID', `${recreated} has been recreated; nothing was reset. Preview it again`);
    const validateOnly = isOn(query, 'dryRun');
    if (live === null) {
      if (!validateOnly) expectAllApplied(await applyOffsetReset(cluster, group, planned), 'partitions were reset');
      return { changes, topicIds };
    }
    const offsets = planned.map(({ topic, partition, newOffset: offset }) => ({ topic, partition, offset }));
    const reset = await resetLiveOffsets(cluster, name, offsets, { ...live, validateOnly });
    const wait = validateOnly ? null : { timeoutMs: live.waitMs, signal: call.scope.signal };
    const report = await liveReportOf(cluster, name, reset, wait);
    return { changes: replacedOffsets(planned, reset).map(changeOf), topicIds, live: report };
  });
}

function changeOf({ topic, partition, currentOffset: before, newOffset: after }: PlannedReset): OffsetChange {
  return { topic, partition, before, after };
}

function plannerOf(fields: Fields, groupId: string): (cluster: Cluster) => Promise<PlannedReset[]> {
  if (fields['offsets'] !== undefined) {
    expectOffsetsAlone(fields, ['topic', 'partitions', 'to']);
    const topics = Object.entries(fieldsOf(fields['offsets'], 'offsets'));
    if (topics.length === 0) throw badRequest('offsets is empty; specify at least one, as in {"orders": {"0": 17}}');
    const offsets = new Map(topics.map(([topic, given]) => [topic, offsetsByPartition(fieldsOf(given, "a topic's offsets"))]));
    return (cluster) => planExactReset(cluster, groupId, offsets);
  }
  const topic = optionalText(fields, 'topic') ?? null;
  const partitions = fields['partitions'] === undefined ? null : wholesOf(fields, 'partitions', maxPartition);
  if (topic === null && partitions !== null) throw badRequest('partitions requires a topic');
  if (partitions?.length === 0) throw badRequest('partitions is empty; omit it to select all partitions');
  return (cluster) => planReset(cluster, groupId, { topic, partitions, to: textOf(fields, 'to') });
}

async function detailOf(call: Call): Promise<BasicDetail> {
  const { withClient, host, stats, rights, name: id } = call;
  if (!rights.authorize('GROUP', id, 'DESCRIBE'))
    throw new ApiError(403, 'GROUP_AUTHORIZATION_FAILED', `not authorized to describe group ${id}`);
  await stats.whenListed();
  // A new group is not in the statistics yet, so only its coordinator knows its type.
  const shared =
    stats.groups.get(id)?.isShare !== false ? await withClient((cluster) => shareGroupOf(cluster, id, stats.topics)) : null;
  const listed = new VisibleLag(call);
  if (shared !== null) {
    const share = await shareDetailOf(call, listed);
    return { ...shared, ...totalsOf(id, shared.offsets, listed), omittedPartitions: 0, rights: groupRights(rights, id), share };
  }
  const { group, committed } = await withClient(async (cluster) => {
    const [described, offsets] = await Promise.all([
      describeGroup(cluster, id, maxAssignmentElements),
      fetchOffsets(cluster, id),
    ]);
    if (described.error !== undefined) throw described.error;
    return { group: described.group, committed: offsets };
  });
  if (group === undefined || (group.state === 'Dead' && committed.length === 0)) throw notFound(`group ${id} not found`);
  // As in OffsetFetch, the offsets of a topic need DESCRIBE on that topic.
  const offsets = offsetsOf(stats, { group, committed, cluster: host.cluster(), listed }).filter(({ topic }) =>
    rights.on('TOPIC', topic, 'DESCRIBE'),
  );
  const topics = [...new Set(offsets.map(({ topic }) => topic))];
  const partitions = topics.reduce((sum, topic) => sum + (host.cluster().topicByName(topic)?.partitions.size ?? 0), 0);
  return {
    id,
    state: group.state,
    members: group.members.length,
    topics: topics.length,
    ...totalsOf(id, offsets, listed),
    omittedPartitions: Math.max(0, partitions - offsets.length),
    coordinator: group.coordinatorId,
    isShare: false,
    type: group.type,
    protocol: group.protocol,
    epochs: epochsOf(group),
    rights: groupRights(rights, id),
    memberList: membersOf(group),
    share: null,
    streams: streamsDetailOf(group, offsets),
  };
}

function totalsOf(
  id: string,
  rows: BasicDetail['offsets'],
  listed: VisibleLag,
): Pick<BasicDetail, 'lag' | 'uncommitted' | 'offline' | 'offsets'> {
  const isOffline = ({ topic, partition }: TopicPartition): boolean => listed.offlineIn(topic).has(partition);
  return {
    lag: rows.length === 0 && listed.hasHiddenTopics(id) ? null : sumOf(rows),
    uncommitted: rows.filter(({ committed, lag }) => committed === null && lag !== 0).length,
    offline: rows.filter(isOffline).length,
    offsets: rows.map((row) => (isOffline(row) ? { ...row, start: null, end: null } : row)),
  };
}

async function shareDetailOf(call: Call, listed: VisibleLag): Promise<ShareDetail> {
  const { host, stats, rights, name: id } = call;
  const topic = host.deadLetterTopicOf(id);
  const isShown = topic !== null && rights.on('TOPIC', topic, 'DESCRIBE');
  const partitions = (await stats.sharePartitionsOf(id)).filter((one) => rights.on('TOPIC', one.topic, 'DESCRIBE'));
  return {
    ...host.shareDeliveryOf(id),
    deadLetters: isShown ? await deadLettersOf(call, topic, listed) : null,
    ...locksOf(partitions, host.clock.wallMs()),
  };
}

async function deadLettersOf(call: Call, topic: string, listed: VisibleLag): Promise<ShareDetail['deadLetters']> {
  const totals = { topic, records: call.stats.topics.totalsOf(topic).records, offline: listed.offlineIn(topic).size };
  // A request to an offline partition would be retried until its deadline.
  const isReadable = [topic, redriveLogOf(topic)].every(
    (one) => call.rights.on('TOPIC', one, 'READ') && listed.offlineIn(one).size === 0,
  );
  if (totals.records === 0 || !isReadable || call.host.cluster().topicByName(topic) === null) return totals;
  const pending = await orUnknown(withDeadLetters({ ...call, name: topic }, ({ count }) => Promise.resolve(count)));
  return pending === null ? totals : { ...totals, pending };
}

function groupRights(rights: Call['rights'], id: string): GroupDetail['rights'] {
  return [
    ...(rights.on('GROUP', id, 'READ') ? ['read' as const] : []),
    ...(rights.on('GROUP', id, 'DELETE') ? ['delete' as const] : []),
    ...(rights.on('GROUP', id, 'ALTER_CONFIGS') ? ['alter-configs' as const] : []),
  ];
}

function epochsOf({ groupEpoch, assignmentEpoch }: GroupDescription): GroupDetail['epochs'] {
  return groupEpoch === null || assignmentEpoch === null ? null : { group: groupEpoch, assignment: assignmentEpoch };
}

interface GroupParts {
  readonly group: GroupDescription;
  readonly committed: Awaited<ReturnType<typeof fetchOffsets>>;
  readonly cluster: ClusterState;
  readonly listed: VisibleLag;
}

/**
 * Returns a row for each partition that is assigned or has a committed offset, and for the other partitions of subscribed
 * topics.
 */
function offsetsOf({ topics, groups }: ClusterStats, { group, committed, cluster, listed }: GroupParts): BasicDetail['offsets'] {
  const commits = new Map(committed.map((one) => [partitionKey(one.topic, one.partition), one.offset]));
  const owners = new Map(
    group.members.flatMap(({ memberId, partitions }) =>
      partitions.map(({ topic, partition }) => [partitionKey(topic, partition), { topic, partition, memberId }] as const),
    ),
  );
  const read = groups.get(group.groupId)?.topics.filter((topic) => topics.isWhole(group.groupId, topic)) ?? [];
  const all = new Map<string, TopicPartition>([
    ...read.flatMap((topic) =>
      [...(cluster.topicByName(topic)?.partitions.keys() ?? [])].map(
        (partition) => [partitionKey(topic, partition), { topic, partition }] as const,
      ),
    ),
    ...owners,
    ...committed.map((one) => [partitionKey(one.topic, one.partition), one] as const),
  ]);
  return Array.from(all, ([key, { topic, partition }]) => {
    const offset = commits.get(key) ?? null;
    // The committed offset may be newer than the leader's last reported end offset, so the row's `end` is raised to at least that
    // offset.
    const { start, end } = topics.partitionsOf(topic).get(partition) ?? { start: 0, end: offset ?? 0 };
    const lag = listed.offlineIn(topic).has(partition) ? null : Math.max(0, end - (offset ?? start));
    return {
      topic,
      partition,
      committed: offset,
      start,
      end: Math.max(end, offset ?? 0),
      lag,
      memberId: owners.get(key)?.memberId ?? null,
    };
  }).sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1));
}

/** Describes a streams group's tasks, with the lag of their input partitions. Returns null for a group of another type. */
function streamsDetailOf({ streams }: GroupDescription, offsets: BasicDetail['offsets']): StreamsDetail | null {
  if (streams === undefined) return null;
  const lags = new Map(offsets.map(({ topic, partition, lag }) => [partitionKey(topic, partition), lag]));
  return {
    notReadyReason: streams.notReadyReason,
    subtopologies: streams.subtopologies,
    tasks: streams.tasks.map((task) => ({
      id: task.id,
      subtopologyId: task.subtopologyId,
      lag: lagOfTask(task, ({ topic, partition }) => lags.get(partitionKey(topic, partition)) ?? null),
      activeMemberId: task.activeMemberId,
      standbyMemberIds: task.standbyMemberIds,
    })),
  };
}
