/**
 * Routes for topics. Lists are served from memory, and changes use ordinary Kafka admin requests.
 */
import {
  alterScheduledRecords,
  createPartitions,
  createTopics,
  deleteTopics,
  dropScheduledRecords,
  findMissingUnits,
  listScheduledRecords,
  type Outcome,
} from '@jackdaw/client';
import { ApiError, badRequest, fieldsOf, isOn, optionalWhole, pageOf, textOf, wholeOf, type TopicState } from '@jackdaw/http';
import { minIsrFor } from '@jackdaw/protocol';
import type { CreatedTopic, TopicDetail, TopicRow, WaitingRecords } from '../contract.ts';
import { VisibleLag } from '../groups/visible-lag.ts';
import type { TopicSettings } from '../host.ts';
import type { Call, Route } from '../http/call.ts';
import { configsOf } from './config-units.ts';
import { visibleTopics } from './partitions.ts';
import { dependentRowsOf, filterUnused, usageOf } from './topic-usage.ts';

const partitionCounts = { min: 1, max: 100_000 };
const replicaCounts = { min: 1, max: 1_000 };

/**
 * The body fields accepted in a request about a pending record. Only the partition and offset identify the record. The other
 * listed fields are allowed so that a client can send a record back as it received it.
 */
const pendingRecordFields = [
  'action',
  'topic',
  'partition',
  'offset',
  'dueMs',
  'target',
  'deliverId',
  'deliverIdHex',
  'attempt',
  'sizeInBytes',
  'stuckReason',
];

const durationUnits = [
  { name: 'day', ms: 86_400_000 },
  { name: 'hour', ms: 3_600_000 },
  { name: 'minute', ms: 60_000 },
  { name: 'second', ms: 1_000 },
] as const;

export const topicRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/topics',
    handle: async (call) => {
      const { host, scope, stats, rights, query } = call;
      await stats.whenListed();
      await scope.nextTurn();
      const { topics } = stats;
      const lags = new VisibleLag({ host, stats, rights });
      const isIncluded = isOn(query, 'internal') ? () => true : ({ name }: TopicState) => !host.isInternalTopic(name);
      const listed = await filterUnused(call, visibleTopics(host, rights).filter(isIncluded));
      const folded = isOn(query, 'foldQueues') ? foldedTopics(host, listed) : new Map<string, TopicState[]>();
      const hidden = new Set([...folded.values()].flat());
      const partsOf = (topic: TopicState): TopicState[] => [topic, ...(folded.get(topic.name) ?? [])];
      const totalOf = (topic: TopicState, field: 'records' | 'bytes'): number =>
        partsOf(topic).reduce((sum, { name }) => sum + topics.totalsOf(name)[field], 0);
      const severityOf = (topic: TopicState): number =>
        partsOf(topic).reduce((worst, part) => Math.max(worst, states.indexOf(stateOf(part, host.topicSettings(part.name)))), 0);
      const shown = listed.filter((topic) => !hidden.has(topic));
      return await pageOf({ query, scope }, shown, {
        nameOf: ({ name }) => name,
        sorts: {
          partitions: ({ partitions }) => partitions.size,
          replicationFactor: factorOf,
          records: (topic) => totalOf(topic, 'records'),
          bytes: (topic) => totalOf(topic, 'bytes'),
          lag: ({ name }) => lags.ofTopic(name) ?? -1,
          bytesIn: ({ name }) => topics.ratesOf(name).bytesIn,
          bytesOut: ({ name }) => topics.ratesOf(name).bytesOut,
          recordsIn: ({ name }) => topics.ratesOf(name).recordsIn,
          state: severityOf,
        },
        rowOf: (topic): TopicRow => {
          const row = {
            ...rowOf({ host, stats, rights }, topic, lags),
            ...(topic.usage && { dependents: dependentRowsOf(topic.usage) }),
          };
          const others = folded.get(topic.name);
          if (others === undefined) return row;
          return {
            ...row,
            records: totalOf(topic, 'records'),
            bytes: totalOf(topic, 'bytes'),
            offline: others.reduce((sum, { name }) => sum + lags.offlineIn(name).size, row.offline),
            state: states[severityOf(topic)] ?? row.state,
            folded: others.map(({ name }) => name).sort(),
          };
        },
      });
    },
  },
  {
    method: 'POST',
    path: '/topics',
    fields: ['name', 'partitions', 'replicationFactor', 'configs'],
    parameters: ['dryRun'],
    handle: async ({ withClient, body, query }): Promise<CreatedTopic> => {
      const fields = fieldsOf(body);
      const name = textOf(fields, 'name');
      const partitions = optionalWhole(fields, 'partitions', partitionCounts);
      const replicationFactor = optionalWhole(fields, 'replicationFactor', replicaCounts);
      const topic = {
        name,
        configs: configsOf(fields, 'configs'),
        ...(partitions !== undefined && { partitions }),
        ...(replicationFactor !== undefined && { replicationFactor }),
      };
      const created = expectSuccess(
        await withClient((cluster) => createTopics(cluster, [topic], { validateOnly: isOn(query, 'dryRun') })),
      );
      const warnings = findMissingUnits(topic.configs);
      return {
        name,
        partitions: created.partitions,
        replicationFactor: created.replicationFactor,
        ...(warnings.length > 0 && { warnings }),
      };
    },
  },
  { method: 'GET', path: '/topics/:name', handle: detailOf },
  { method: 'GET', path: '/topics/:name/usage', handle: (call) => usageOf(call, topicOf(call, call.name)) },
  { method: 'GET', path: '/topics/:name/waiting', handle: listPendingRecords },
  { method: 'POST', path: '/topics/:name/waiting', fields: pendingRecordFields, handle: alterPendingRecord },
  {
    method: 'DELETE',
    path: '/topics/:name',
    fields: ['name'],
    handle: async ({ withClient, body, name }) => {
      const repeated = textOf(fieldsOf(body), 'name');
      if (repeated !== name)
        throw badRequest(`the name in the body (${repeated}) does not match the path (${name}); nothing was deleted`);
      expectSuccess(await withClient((cluster) => deleteTopics(cluster, [name])));
      return { name };
    },
  },
  {
    method: 'POST',
    path: '/topics/:name/partitions',
    fields: ['count'],
    parameters: ['dryRun'],
    handle: async ({ withClient, body, name, query }) => {
      const partitions = wholeOf(fieldsOf(body), 'count', partitionCounts);
      expectSuccess(
        await withClient((cluster) => createPartitions(cluster, [{ name, partitions }], { validateOnly: isOn(query, 'dryRun') })),
      );
      return { name, partitions };
    },
  },
];

/** Returns the only outcome of a single-resource request, or throws its error. */
export function expectSuccess<T extends Outcome>(outcomes: readonly T[]): T {
  const [outcome] = outcomes;
  if (outcome === undefined)
    throw new ApiError(503, 'UNKNOWN_SERVER_ERROR', "the broker's response contains no result for the resource");
  if (outcome.error !== undefined) throw outcome.error;
  return outcome;
}

/** Looks up a topic. Throws the same 404 whether it does not exist or the user may not describe it. */
export function topicOf({ host, rights }: Pick<Call, 'host' | 'rights'>, name: string): TopicState {
  const topic = rights.authorize('TOPIC', name, 'DESCRIBE') ? host.cluster().topicByName(name) : null;
  if (topic !== null) return topic;
  throw new ApiError(404, 'UNKNOWN_TOPIC_OR_PARTITION', `topic ${name} does not exist, or you are not authorized to describe it`);
}

/** Rejects a request whose `x-jackdaw-topic-id` header names an earlier topic of the same name. */
export function expectTopicId(call: Call): void {
  const id = call.request.headers['x-jackdaw-topic-id'];
  if (id === undefined || id === topicOf(call, call.name).id) return;
  throw new ApiError(409, 'INCONSISTENT_TOPIC_ID', `${call.name} has been recreated, and nothing was changed; reload the page`);
}

/** Returns the other topics of each queue whose job topic is listed. */
function foldedTopics(host: Call['host'], listed: readonly TopicState[]): Map<string, TopicState[]> {
  const names = new Set(listed.map(({ name }) => name));
  const folded = new Map<string, TopicState[]>();
  for (const topic of listed) {
    const queue = host.queueOf(topic.name);
    if (queue !== null && queue !== topic.name && names.has(queue)) folded.set(queue, [...(folded.get(queue) ?? []), topic]);
  }
  return folded;
}

function rowOf({ host, stats, rights }: Pick<Call, 'host' | 'stats' | 'rights'>, topic: TopicState, lags: VisibleLag): TopicRow {
  const { name, partitions } = topic;
  const settings = host.topicSettings(name);
  return {
    name,
    isInternal: host.isInternalTopic(name),
    partitions: partitions.size,
    replicationFactor: factorOf(topic),
    ...stats.topics.totalsOf(name),
    lag: lags.ofTopic(name),
    offline: lags.offlineIn(name).size,
    rates: stats.topics.ratesOf(name),
    state: stateOf(topic, settings),
    retention: rights.on('TOPIC', name, 'DESCRIBE_CONFIGS') ? retentionText(settings) : 'hidden',
  };
}

function factorOf({ partitions }: TopicState): number {
  const first = partitions.get(0);
  return first === undefined ? 0 : first.replicas.length - first.addingReplicas.length;
}

const states: readonly TopicRow['state'][] = ['ok', 'under-replicated', 'under-min-isr', 'offline'];

/** Returns the worst state among the topic's partitions. */
function stateOf({ partitions }: TopicState, { minInsyncReplicas }: TopicSettings): TopicRow['state'] {
  let worst = 0;
  for (const { leader, isr, replicas, addingReplicas } of partitions.values()) {
    const settled = replicas.length - addingReplicas.length;
    if (leader < 0) return 'offline';
    if (isr.length < minIsrFor(minInsyncReplicas, settled)) worst = 2;
    else if (isr.length < settled) worst = Math.max(worst, 1);
  }
  return states[worst] ?? 'ok';
}

/** The maximum number of pending records to return, which is as many as the page shows. */
const maxPendingRecords = 100;

async function listPendingRecords(call: Call): Promise<WaitingRecords> {
  const { name: topic } = topicOf(call, call.name);
  const stuck: WaitingRecords['stuck'][number][] = [];
  const onlyRepeating = call.query.get('repeating') === 'true';
  const records = await call.withClient((cluster) =>
    listScheduledRecords(cluster, {
      topic,
      limit: maxPendingRecords,
      onlyRepeating,
      onStuck: (partition) => stuck.push(partition),
    }),
  );
  return { records, stuck, ...(call.host.queueOf(topic) !== null && { isQueue: true }) };
}

async function alterPendingRecord(call: Call): Promise<{ readonly partition: number; readonly offset: number }> {
  const { name: topic, partitions } = topicOf(call, call.name);
  const fields = fieldsOf(call.body);
  const action = textOf(fields, 'action');
  if (action !== 'deliver' && action !== 'drop') throw badRequest(`action is ${action}: it must be deliver or drop`);
  const record = {
    partition: wholeOf(fields, 'partition', { min: 0, max: partitions.size - 1 }),
    offset: wholeOf(fields, 'offset', { min: 0, max: Number.MAX_SAFE_INTEGER }),
  };
  const records = [record];
  const outcomes = await call.withClient((cluster) =>
    action === 'drop'
      ? dropScheduledRecords(cluster, topic, records)
      : alterScheduledRecords(cluster, { action, topic, records }),
  );
  expectSuccess(outcomes);
  return record;
}

const rightsOfTopic = {
  read: 'READ',
  write: 'WRITE',
  delete: 'DELETE',
  alter: 'ALTER',
  'describe-configs': 'DESCRIBE_CONFIGS',
  'alter-configs': 'ALTER_CONFIGS',
} as const;

async function detailOf(call: Call): Promise<TopicDetail> {
  const { host, stats, rights, name } = call;
  const topic = topicOf(call, name);
  await stats.whenListed();
  const known = stats.topics.partitionsOf(name);
  const lags = new VisibleLag(call);
  // Whether to reveal that this is a schedule or dead-letter topic. That comes from the topic's config, but READ is enough,
  // because a user who can read the records can tell from their headers anyway.
  const showsKind = rights.on('TOPIC', name, 'DESCRIBE_CONFIGS') || rights.on('TOPIC', name, 'READ');
  return {
    ...rowOf(call, topic, lags),
    id: topic.id,
    rights: (Object.keys(rightsOfTopic) as (keyof typeof rightsOfTopic)[]).filter((right) =>
      rights.on('TOPIC', name, rightsOfTopic[right]),
    ),
    partitionList: Array.from(topic.partitions, ([partition, { leader, replicas, isr }]) => {
      if (lags.offlineIn(name).has(partition)) return { partition, leader, replicas, isr, start: null, end: null, bytes: null };
      return { partition, leader, replicas, isr, ...(known.get(partition) ?? { start: 0, end: 0, bytes: 0 }) };
    }),
    groups: lags.groupsOf(name),
    isSchedule: showsKind && host.topicSettings(name).isSchedule,
    isDeadLetterTopic: showsKind && host.topicSettings(name).isDeadLetterTopic,
  };
}

function retentionText({ retentionMs, retentionBytes, isCompacting }: TopicSettings): string {
  const parts = [
    ...(isCompacting ? ['compacted'] : []),
    ...(retentionMs >= 0 ? [durationText(retentionMs)] : []),
    ...(retentionBytes >= 0 ? [sizeText(retentionBytes)] : []),
  ];
  // Do not change the spelling `for ever`: API clients compare the field with this exact text.
  return parts.length === 0 ? 'for ever' : parts.join(', ');
}

function durationText(ms: number): string {
  const unit = durationUnits.find((one) => ms >= one.ms && ms % one.ms === 0);
  if (unit === undefined) return `${ms} ms`;
  const count = ms / unit.ms;
  return `${count} ${unit.name}${count === 1 ? '' : 's'}`;
}

/** Formats `retention.bytes`, which applies per partition. */
function sizeText(bytes: number): string {
  const names = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  const power = Math.min(names.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${Number((bytes / 1024 ** power).toFixed(1))} ${names[power]} per partition`;
}
