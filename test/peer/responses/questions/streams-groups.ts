/**
 * Test requests for streams groups, following an application's lifecycle: invalid topologies, missing topics, sharing tasks,
 * standbys, static members, commits, descriptions and conversion. Each request depends on the state that the previous one left.
 */
import {
  consumerGroupDescribeRequest,
  consumerGroupHeartbeatRequest,
  deleteGroupsRequest,
  deleteTopicsRequest,
  describeGroupsRequest,
  ErrorCode,
  heartbeatRequest,
  incrementalAlterConfigsRequest,
  joinGroupRequest,
  listGroupsRequest,
  metadataRequest,
  offsetCommitRequest,
  offsetDeleteRequest,
  offsetFetchRequest,
  streamsGroupDescribeRequest,
  streamsGroupHeartbeatRequest,
  streamsGroupTopologyDescriptionUpdateRequest,
  type MetadataResponse,
  type StreamsGroupHeartbeatRequestDraft,
  type StreamsGroupHeartbeatResponse,
  type StreamsGroupTopologyDescriptionUpdateRequestDraft,
} from '@jackdaw/protocol';
import { question, type Question, type QuestionOptions } from '../question.ts';

type Beat = Partial<StreamsGroupHeartbeatRequestDraft>;
type Subtopology = NonNullable<Beat['topology']>['subtopologies'][number];

const inEveryVersion: QuestionOptions = { to: 'coordinator' };
/** A request that changes the group is sent in one version only. */
const once: QuestionOptions = { to: 'coordinator', versions: [1, 1] };
/**
 * Ignores what depends on timing. The number of epochs depends on whether the coordinator sees the internal topics appear
 * together. Kafka asks a restarted application for its description only after a backoff, whereas Jackdaw asks at once.
 */
const withoutEpochs: QuestionOptions = {
  ...once,
  without: ['memberEpoch', 'groupEpoch', 'assignmentEpoch', 'topologyDescriptionRequired'],
};
const until = (isDone: (response: StreamsGroupHeartbeatResponse) => boolean): QuestionOptions => ({
  ...withoutEpochs,
  until: (body) => {
    const response = body as StreamsGroupHeartbeatResponse;
    return response.errorCode !== ErrorCode.NONE || isDone(response);
  },
});

const internal = (name: string, partitions = 0, replicationFactor = 0) => ({
  name,
  partitions,
  replicationFactor,
  topicConfigs: [],
});

function topologyOf(...subtopologies: readonly Partial<Subtopology>[]): Beat {
  const lists = { sourceTopics: [], stateChangelogTopics: [], repartitionSinkTopics: [], repartitionSourceTopics: [] };
  const blank = { ...lists, sourceTopicRegex: [], copartitionGroups: [] };
  return {
    topology: { epoch: 0, subtopologies: subtopologies.map((one, i) => ({ subtopologyId: String(i), ...blank, ...one })) },
  };
}

/** Two stateful tasks. The source topic is its own changelog, as Kafka Streams arranges for a table. */
const table = topologyOf({ sourceTopics: ['led'], stateChangelogTopics: [internal('led')] });

function owning(active: number[], standby: number[] = []): Beat {
  const tasks = (partitions: number[]) => (partitions.length === 0 ? [] : [{ subtopologyId: '0', partitions }]);
  return { activeTasks: tasks(active), standbyTasks: tasks(standby), warmupTasks: [] };
}

/** Returns a builder for a group's heartbeats. A joining heartbeat has all required fields, and others only the given ones. */
function beats(groupId: string, defaults: Beat = table) {
  return (label: string, fields: Beat, options = once): Question => {
    const { memberId = 'one', memberEpoch = 0 } = fields;
    const joining = {
      rebalanceTimeoutMs: 60_000,
      processId: `process of ${memberId}`,
      clientTags: [],
      ...owning([]),
      ...defaults,
    };
    const body = { groupId, memberId, memberEpoch, endpointInformationEpoch: -1, ...(memberEpoch === 0 && joining), ...fields };
    return question(streamsGroupHeartbeatRequest, [label, body], options);
  };
}

function described(label: string, groupIds: string[], options = inEveryVersion): Question {
  const body = { groupIds, includeAuthorizedOperations: true, includeTopologyDescription: true };
  return question(streamsGroupDescribeRequest, [label, body], options);
}

function configured(groupId: string, name: string, value: string, validateOnly = false): Question {
  const resources = [{ resourceType: 32, resourceName: groupId, configs: [{ name, value, configOperation: 0 }] }];
  return question(incrementalAlterConfigsRequest, [`set ${name} ${value}`, { resources, validateOnly }], once);
}

const invalid = beats('invalid streams');
const rejected = (label: string, fields: Beat): Question => invalid(label, fields, inEveryVersion);
const offset = { subtopologyId: '0', partition: 0, offset: 5 };
const outOfRange = [{ sourceTopics: [1], sourceTopicRegex: [], repartitionSourceTopics: [] }];
const invalidQuestions = [
  rejected('no group id', { groupId: '' }),
  rejected('no member id', { memberId: '' }),
  rejected('an empty instance id', { instanceId: '' }),
  rejected('an empty rack', { rackId: '' }),
  rejected('no rebalance timeout', { rebalanceTimeoutMs: -1 }),
  rejected('joins with tasks', owning([0])),
  rejected('joins without task lists', { activeTasks: null }),
  rejected('joins without a topology', { topology: null }),
  rejected('a topology after joining', { memberEpoch: 1, ...table }),
  rejected('only one task list', { memberEpoch: 1, activeTasks: [] }),
  rejected('an epoch below -2', { memberEpoch: -3 }),
  rejected('leaves temporarily without an instance id', { memberEpoch: -2 }),
  rejected('an unknown group', { memberEpoch: 1 }),
  rejected('leaves an unknown group', { memberEpoch: -1 }),
  rejected('a classic group with a member', { groupId: 'busy' }),
  rejected('a regular expression', topologyOf({ sourceTopicRegex: ['le.*'] })),
  rejected('an internal topic of Kafka', topologyOf({ sourceTopics: ['__consumer_offsets'] })),
  rejected('an invalid topic name', topologyOf({ sourceTopics: ['led'], repartitionSinkTopics: ['a b'] })),
  rejected('a changelog with a count', topologyOf({ sourceTopics: ['led'], stateChangelogTopics: [internal('left', 2)] })),
  rejected('no source topic', topologyOf({})),
  rejected('a repartition topic that nothing writes', topologyOf({ repartitionSourceTopics: [internal('left')] })),
  rejected(
    'a cycle without a source',
    topologyOf({ repartitionSourceTopics: [internal('left')], repartitionSinkTopics: ['left'] }),
  ),
  rejected('an index out of range', topologyOf({ sourceTopics: ['led'], copartitionGroups: outOfRange })),
  rejected('a subtopology id twice', topologyOf({ sourceTopics: ['led'] }, { subtopologyId: '0', sourceTopics: ['stamped'] })),
  rejected('two offsets for a task', { taskOffsets: [offset, offset] }),
  described('no group was created', ['invalid streams']),
  described('other groups', ['busy', 'simple', '']),
];

function notReady(groupId: string, topology: Beat): Question[] {
  const beat = beats(groupId, topology);
  return [beat(groupId, {}), described(groupId, [groupId]), beat(`leaves with ${groupId}`, { memberEpoch: -1 })];
}

const joinedSources = [{ sourceTopics: [0, 1], sourceTopicRegex: [], repartitionSourceTopics: [] }];
const joinedRepartition = [{ sourceTopics: [0], sourceTopicRegex: [], repartitionSourceTopics: [0] }];
const changelog = { ...internal('streams-store'), topicConfigs: [{ key: 'cleanup.policy', value: 'compact' }] };
const creating = beats(
  'creating',
  topologyOf(
    { sourceTopics: ['elsewhere'], repartitionSinkTopics: ['streams-rekeyed'] },
    { repartitionSourceTopics: [internal('streams-rekeyed', 3, 2)], stateChangelogTopics: [changelog] },
  ),
);
const failing = beats(
  'failing',
  topologyOf({ sourceTopics: ['elsewhere'], stateChangelogTopics: [internal('streams-big', 0, 9)] }),
);
const createdTopics = ['streams-rekeyed', 'streams-store'];
const topicQuestions = [
  ...notReady('a missing source', topologyOf({ sourceTopics: ['led', 'nosuch'] })),
  ...notReady('unequal sources', topologyOf({ sourceTopics: ['led', 'stamped'], copartitionGroups: joinedSources })),
  ...notReady('a changelog of another size', topologyOf({ sourceTopics: ['led'], stateChangelogTopics: [internal('stamped')] })),
  ...notReady(
    'a fixed count that differs',
    topologyOf({ sourceTopics: ['led'], repartitionSourceTopics: [internal('left', 3)], copartitionGroups: joinedRepartition }),
  ),
  creating('internal topics are missing', {}, withoutEpochs),
  creating(
    'internal topics have been created',
    {},
    until(({ status }) => status?.length === 0),
  ),
  described('internal topics have been created', ['creating'], withoutEpochs),
  creating('leaves its internal topics', { memberEpoch: -1 }),
  question(deleteTopicsRequest, ['of a streams group', { topicNames: createdTopics, timeoutMs: 10_000 }], { versions: [5, 5] }),
  question(metadataRequest, ['of a streams group', { topics: createdTopics.map((name) => ({ name })) }], {
    versions: [9, 9],
    until: (response) => (response as MetadataResponse).topics.every(({ errorCode }) => errorCode !== ErrorCode.NONE),
  }),
  failing(
    'an internal topic cannot be created',
    {},
    until(({ status }) => /failed|authorized/i.test(status?.[0]?.statusDetail ?? '')),
  ),
  failing('leaves without its internal topic', { memberEpoch: -1 }),
];

function committed(label: string, fields: { memberId?: string; epoch: number; partition: number }, version = 9): Question {
  const { memberId = 'one', epoch, partition } = fields;
  const topics = [{ name: 'led', partitions: [{ partitionIndex: partition, committedOffset: 1, committedMetadata: '' }] }];
  const body = { groupId: 'streaming', memberId, generationIdOrMemberEpoch: epoch, topics };
  return question(offsetCommitRequest, [`streams: ${label}`, body], { to: 'coordinator', versions: [version, version] });
}

function fetched(label: string, memberId: string | null, memberEpoch: number): Question {
  const body = { groups: [{ groupId: 'streaming', memberId, memberEpoch, topics: null }] };
  return question(offsetFetchRequest, [`streams: ${label}`, body], { to: 'coordinator', versions: [9, 9] });
}

type Push = StreamsGroupTopologyDescriptionUpdateRequestDraft;
const source = { name: 'source', nodeType: 1, sourceTopics: ['led'], stores: [], successors: ['count'] };
const processor = { name: 'count', nodeType: 2, sourceTopics: [], stores: ['counts'], successors: [] };

function pushed(label: string, fields: Partial<Push>): Question {
  const topologyDescription = { subtopologies: [{ subtopologyId: '0', nodes: [source, processor] }], globalStores: [] };
  const body = { groupId: 'streaming', memberId: 'one', topologyEpoch: 0, topologyDescription, ...fields };
  return question(streamsGroupTopologyDescriptionUpdateRequest, [label, body], inEveryVersion);
}

const classicJoin = {
  groupId: 'streaming',
  sessionTimeoutMs: 30_000,
  rebalanceTimeoutMs: 10_000,
  memberId: '',
  protocolType: 'consumer',
  protocols: [{ name: 'stream', metadata: new Uint8Array(8) }],
};
const consumerJoin = { groupId: 'streaming', memberId: 'x', memberEpoch: 0, rebalanceTimeoutMs: 1_000, topicPartitions: [] };
const streaming = beats('streaming');
const endpoint = (port: number): Beat => ({ userEndpoint: { host: 'app', port } });
const streamingQuestions = [
  committed('before the group exists', { memberId: '', epoch: -1, partition: 0 }),
  streaming('the first joins an empty classic group', { ...endpoint(1), rackId: 'a', taskOffsets: [offset] }),
  streaming('the first has its tasks', { memberEpoch: 2, ...owning([0, 1]) }),
  streaming('nothing new', { memberEpoch: 2 }, inEveryVersion),
  fetched('the offsets were kept', 'one', 2),
  fetched('an old epoch', 'one', 1),
  fetched('an unknown member', 'nosuch', 2),
  described('without a description', ['streaming']),
  pushed('no member id', { memberId: '' }),
  pushed('no group id', { groupId: '' }),
  pushed('an unknown group', { groupId: 'nosuch' }),
  pushed('a classic group', { groupId: 'busy' }),
  pushed('an unknown member', { memberId: 'nosuch' }),
  pushed('another epoch', { topologyEpoch: 1 }),
  pushed('an invalid global store', {
    topologyDescription: { subtopologies: [], globalStores: [{ source: processor, processor }] },
  }),
  pushed('an unknown node type', {
    topologyDescription: { subtopologies: [{ subtopologyId: '0', nodes: [{ ...source, nodeType: 9 }] }], globalStores: [] },
  }),
  pushed('a description', {}),
  described('with a description', ['streaming']),
  streaming('another topology', { memberId: 'two', ...topologyOf({ sourceTopics: ['led'] }) }),
  streaming('a newer topology epoch', {
    memberId: 'two',
    topology: { subtopologies: table.topology?.subtopologies ?? [], epoch: 1 },
  }),
  streaming('a task that does not exist', { memberEpoch: 2, ...owning([2]) }),
  streaming('a second joins', { memberId: 'two', ...endpoint(2) }),
  streaming('the first is to give one up', { memberEpoch: 2 }),
  streaming('the second waits', { memberId: 'two', memberEpoch: 3 }),
  described('tasks move', ['streaming']),
  committed('a task that is being revoked', { epoch: 2, partition: 1 }),
  streaming('the first has given one up', { memberEpoch: 2, ...owning([0]) }),
  streaming('the second gets it', { memberId: 'two', memberEpoch: 3 }),
  committed('an old epoch and a task that it kept', { epoch: 2, partition: 0 }),
  committed('an old epoch and a task that it lost', { epoch: 2, partition: 1 }),
  committed('a future epoch', { epoch: 4, partition: 0 }),
  committed('an old version', { epoch: 3, partition: 0 }, 8),
  committed('not a member', { memberId: '', epoch: -1, partition: 0 }),
  streaming('the previous epoch', { memberEpoch: 2, ...owning([0]) }),
  streaming('the previous epoch, with too many tasks', { memberEpoch: 2, ...owning([0, 1]) }),
  streaming('the previous epoch, without tasks', { memberEpoch: 2 }),
  streaming('a future epoch', { memberEpoch: 9 }),
  streaming('an unknown member', { memberId: 'nosuch', memberEpoch: 3 }),
  streaming('reports other tasks than it was given', { memberId: 'two', memberEpoch: 3, ...owning([]) }),
  described('two members', ['streaming']),
  described('one group twice', ['streaming', 'streaming']),
  question(listGroupsRequest, ['streams', { typesFilter: ['Streams'], statesFilter: ['stable'] }], { ...once, versions: [5, 5] }),
  question(describeGroupsRequest, ['a streams group', { groups: ['streaming'] }], inEveryVersion),
  question(
    consumerGroupDescribeRequest,
    ['a streams group', { groupIds: ['streaming'], includeAuthorizedOperations: false }],
    once,
  ),
  question(consumerGroupHeartbeatRequest, ['a streams group', { ...consumerJoin, subscribedTopicNames: ['led'] }], once),
  question(joinGroupRequest, ['a streams group', classicJoin], inEveryVersion),
  question(heartbeatRequest, ['a streams group', { groupId: 'streaming', generationId: 3, memberId: 'one' }], inEveryVersion),
  question(deleteGroupsRequest, ['a streams group with members', { groupsNames: ['streaming'] }], inEveryVersion),
  question(
    offsetDeleteRequest,
    ['a streams group', { groupId: 'streaming', topics: [{ name: 'led', partitions: [{ partitionIndex: 0 }] }] }],
    inEveryVersion,
  ),
  streaming('the second leaves and requests a shutdown', { memberId: 'two', memberEpoch: -1, shutdownApplication: true }),
  streaming('the first is told to shut down', { memberEpoch: 3 }),
  streaming('the first leaves', { memberEpoch: -1 }),
  described('an empty group', ['streaming']),
  streaming('another topology in an empty group', topologyOf({ sourceTopics: ['led'] })),
  committed('an empty group', { memberId: '', epoch: -1, partition: 1 }),
  question(deleteGroupsRequest, ['an empty streams group', { groupsNames: ['streaming'] }], { ...once, versions: [3, 3] }),
  described('a deleted group', ['streaming']),
];

const standing = beats('standing by');
const standbyQuestions = [
  ...['-1', '2', '3'].map((value) => configured('standing by', 'streams.num.standby.replicas', value, true)),
  ...['44999', '60001'].map((value) => configured('standing by', 'streams.session.timeout.ms', value, true)),
  ...['4999', '15001'].map((value) => configured('standing by', 'streams.heartbeat.interval.ms', value, true)),
  ...['sticky', 'range'].map((value) => configured('standing by', 'streams.assignor.name', value, true)),
  configured('standing by', 'streams.rack.aware.assignment.tags', 'zone,zone', true),
  configured('standing by', 'streams.num.standby.replicas', '1'),
  configured('standing by', 'streams.rack.aware.assignment.tags', 'zone'),
  standing(
    'lacks a tag',
    {},
    until(({ status }) => status?.length === 1),
  ),
  standing('lacks a tag in version 0', {}, { ...withoutEpochs, versions: [0, 0] }),
  standing('a second process gets a standby', { memberId: 'two', clientTags: [{ key: 'zone', value: 'b' }] }, withoutEpochs),
  standing('rejoins, and keeps a standby of the task that it loses', {}, withoutEpochs),
  described('standbys', ['standing by'], withoutEpochs),
  standing('the first process leaves', { memberEpoch: -1 }),
  standing('the second process leaves', { memberId: 'two', memberEpoch: -1 }),
];

const threads = beats('two threads', { ...table, ...endpoint(1), processId: 'p' });
const threadQuestions = [
  threads('the first thread joins', {}),
  threads('a second thread has the same endpoint', { memberId: 'two' }),
  threads('the first thread leaves', { memberEpoch: -1 }),
  threads('the second thread leaves', { memberId: 'two', memberEpoch: -1 }),
];

const statics = beats('static streams', { ...table, instanceId: 'first', processId: 'p' });
const instance = { instanceId: 'first' };
const staticQuestions = [
  statics('a static member joins', {}),
  statics('another with its instance id', { memberId: 'two' }),
  statics('another speaks for it', { memberId: 'two', memberEpoch: 2, ...instance }),
  statics('an unknown instance id', { memberEpoch: 2, instanceId: 'nosuch' }),
  statics('leaves temporarily', { memberEpoch: -2, ...instance }),
  described('a static member is away', ['static streams']),
  statics('goes on while it is away', { memberEpoch: 2, ...instance }),
  statics('returns with another member id', { memberId: 'two' }),
  statics('its predecessor', { memberEpoch: 2, ...instance }),
  statics('joins again', { memberId: 'two' }),
  statics('leaves for good', { memberId: 'two', memberEpoch: -1, ...instance }),
];

export const streamsGroupQuestions: readonly Question[] = [
  ...invalidQuestions,
  ...topicQuestions,
  ...streamingQuestions,
  ...standbyQuestions,
  ...threadQuestions,
  ...staticQuestions,
];
