/**
 * Routes that list, pause and resume mirrors, and start and cancel promotions. The mirrored topics come from the metadata, and
 * their progress from the brokers that mirror them.
 */
import {
  alterConfigs,
  alterMirrorTopics,
  describeMirrors,
  KafkaError,
  mirrorLag,
  problemOf,
  type MirrorStatus,
  type MirrorTopicStatus,
} from '@jackdaw/client';
import { ApiError, badRequest, fieldsOf, notFound, pageOf } from '@jackdaw/http';
import { stateDirectoryWarnings, withCompanions } from '@jackdaw/mirror';
import type { MirroredTopicRow, MirrorRow, Mirrors } from '../contract.ts';
import type { Call, Route } from '../http/call.ts';
import { expectAllApplied } from '../partial-failure.ts';
import { expectPromotable } from './promotion-check.ts';
import { expectSuccess } from './topics.ts';

export const mirrorRoutes: readonly Route[] = [
  { method: 'GET', path: '/mirrors', handle: mirrorsOf },
  {
    method: 'PUT',
    path: '/mirrors/:name',
    fields: ['isPaused'],
    handle: async (call) => {
      const { isPaused } = fieldsOf(call.body);
      if (typeof isPaused !== 'boolean') throw badRequest('isPaused must be true or false');
      const { name } = mirrorOf(call);
      const change = { key: 'mirror.state', operation: 'set', value: isPaused ? 'paused' : 'running' } as const;
      expectSuccess([await call.withClient((cluster) => alterConfigs(cluster, { type: 'mirror', name }, [change]))]);
      return { name, isPaused };
    },
  },
  { method: 'POST', path: '/mirrors/:name/promote', fields: ['topics', 'isNow'], parameters: ['dryRun'], handle: promote },
  { method: 'POST', path: '/mirrors/:name/cancel', handle: cancel },
];

interface MirrorTopic {
  readonly topic: string;
  readonly mirror: string;
  readonly state: string;
}

function copiedTopics({ host }: Pick<Call, 'host'>): MirrorTopic[] {
  return [...host.cluster().mirrors.topics.values()]
    .filter(({ state }) => state !== 'promoted')
    .map(({ name: topic, mirror, state }) => ({ topic, mirror, state }));
}

function allMirrors(
  { host }: Pick<Call, 'host'>,
  copied: readonly MirrorTopic[],
  statuses: readonly MirrorStatus[],
): MirrorRow[] {
  const topics = Map.groupBy(copied, ({ mirror }) => mirror);
  return Array.from(host.cluster().mirrors.configs, ([name, configs]) => ({
    name,
    source: configs.get('bootstrap.servers') ?? '',
    isPaused: configs.get('mirror.state') === 'paused',
    topics: topics.get(name)?.length ?? 0,
    canCancel: topics.get(name)?.some(({ state }) => state === 'draining') ?? false,
    problems: statuses.find((status) => status.name === name)?.problems.map(({ message }) => message) ?? null,
  })).sort((a, b) => (a.name < b.name ? -1 : 1));
}

async function mirrorsOf(call: Call): Promise<Mirrors> {
  call.rights.expectOnCluster('DESCRIBE_CONFIGS');
  const copied = copiedTopics(call).filter(({ topic }) => call.rights.on('TOPIC', topic, 'DESCRIBE'));
  const statuses = await statusesOf(call);
  const progress = new Map(statuses.flatMap(({ topics }) => topics).map(({ topic, partitions }) => [topic, partitions]));
  const topics = copied.map(({ topic, mirror, state }) => ({
    topic,
    mirror,
    state: state === 'draining' ? 'finishing' : state,
    partitionCount: call.host.cluster().topicByName(topic)?.partitions.size ?? 0,
    partitions: progress.get(topic) ?? [],
  }));
  const page = await pageOf(call, topics, {
    nameOf: ({ topic }) => topic,
    sorts: {
      mirror: ({ mirror }) => mirror,
      state: ({ state }) => state,
      // Sort an unknown lag as the largest.
      missing: (topic) => mirrorLag(topic) ?? Number.MAX_SAFE_INTEGER,
      problem: (topic) => (problemOf(topic) === null ? 1 : 0),
    },
    rowOf: (topic): MirroredTopicRow => ({
      topic: topic.topic,
      mirror: topic.mirror,
      state: topic.state,
      ...(call.host.cluster().mirrors.configs.get(topic.mirror)?.get('mirror.state') === 'paused' && { isPaused: true }),
      partitions: topic.partitionCount,
      missing: mirrorLag(topic),
      lagMs: largest(topic, 'lagMs'),
      lastContactAgeMs: largest(topic, 'lastContactAgeMs'),
      copied: topic.partitions.reduce((sum, { logEndOffset }) => sum + logEndOffset, 0),
      problem: problemOf(topic),
    }),
  });
  return { ...page, mirrors: allMirrors(call, copied, statuses) };
}

/** Returns no status if the user may see the mirrors' configs but not their progress. */
async function statusesOf(call: Call): Promise<MirrorStatus[]> {
  if (call.host.cluster().mirrors.configs.size === 0) return [];
  return call.withClient((cluster) =>
    describeMirrors(cluster.probing()).catch((error: unknown) => {
      if (error instanceof KafkaError && error.codeName.endsWith('_AUTHORIZATION_FAILED')) return [];
      throw error;
    }),
  );
}

/** Returns null unless the value is known for every partition. */
function largest(
  { partitions, partitionCount }: Pick<MirrorTopicStatus, 'partitions' | 'partitionCount'>,
  field: 'lagMs' | 'lastContactAgeMs',
): number | null {
  const known = partitions.flatMap((partition) => partition[field] ?? []);
  return known.length < partitionCount ? null : known.reduce((max, value) => Math.max(max, value), 0);
}

/** Looks up the mirror in the path. This requires DESCRIBE_CONFIGS, because the error lists all mirror names. */
function mirrorOf(call: Call): MirrorRow {
  call.rights.expectOnCluster('DESCRIBE_CONFIGS');
  const mirrors = allMirrors(call, [], []);
  const found = mirrors.find(({ name }) => name === call.name);
  if (found !== undefined) return found;
  const known = mirrors.length === 0 ? 'is none' : `are ${mirrors.map(({ name }) => name).join(', ')}`;
  throw notFound(`there is no mirror ${call.name}; there ${known}`);
}

async function promote(call: Call): Promise<{ topics: readonly string[]; warnings?: readonly string[] }> {
  if (call.query.has('dryRun')) throw badRequest('a promotion has no dry run; use `jackdaw mirror verify`');
  const { topics: named = null, isNow = false } = fieldsOf(call.body ?? {});
  if (typeof isNow !== 'boolean') throw badRequest('isNow must be true or false');
  if (
    named !== null &&
    !(Array.isArray(named) && named.length > 0 && named.every((name): name is string => typeof name === 'string'))
  ) {
    throw badRequest("topics must be a list of one or more names; omit it to promote all of the mirror's topics");
  }
  const { name: mirror, isPaused } = mirrorOf(call);
  const all = topicsOf(call, mirror);
  const copied = all.filter((topic) => call.rights.on('TOPIC', topic, 'DESCRIBE'));
  if (named === null && copied.length < all.length) {
    const problem = `not authorized to describe ${all.length - copied.length} of the topics of mirror ${mirror}`;
    throw new ApiError(403, 'TOPIC_AUTHORIZATION_FAILED', `${problem}; grant DESCRIBE on them, or list the topics to promote`);
  }
  const copiedNames = new Set(copied);
  const other = named?.find((name) => !copiedNames.has(name));
  if (other !== undefined) throw notFound(`mirror ${mirror} is not mirroring topic ${other}`);
  if (copied.length === 0) {
    const hasPromoted = [...call.host.cluster().mirrors.topics.values()].some((one) => one.mirror === mirror);
    throw notFound(
      hasPromoted ? `all topics of mirror ${mirror} are already promoted` : `mirror ${mirror} is not mirroring any topics`,
    );
  }
  if (isPaused && !isNow) {
    const remedy = 'resume it first, or promote immediately without them';
    throw new ApiError(
      409,
      'MIRROR_PAUSED',
      `mirror ${mirror} is paused, so the remaining records would never be copied: ${remedy}`,
    );
  }
  const together = named === null ? undefined : await call.withClient((cluster) => withCompanions(cluster, mirror, named));
  if (together?.some((name) => !copiedNames.has(name)) === true) {
    throw new ApiError(403, 'TOPIC_AUTHORIZATION_FAILED', 'not authorized to describe a topic that must be promoted with these');
  }
  const options = { topics: together, codecs: call.host.codecs };
  const remarks = isNow ? [] : await call.withClient((cluster) => expectPromotable(cluster, mirror, options));
  // List the mirror's topics only after the verification, during which the mirror may have created more.
  const topics = together ?? topicsOf(call, mirror);
  const outcomes = await call.withClient((cluster) =>
    alterMirrorTopics(cluster, mirror, isNow ? 'promoteNow' : 'promote', topics),
  );
  expectAllApplied(outcomes, 'promotions were started');
  const warnings = [...remarks, ...stateDirectoryWarnings(topics, isNow)];
  return warnings.length === 0 ? { topics } : { topics, warnings };
}

function topicsOf(call: Call, mirror: string): string[] {
  return copiedTopics(call)
    .filter((one) => one.mirror === mirror)
    .map(({ topic }) => topic);
}

async function cancel(call: Call): Promise<{ topics: readonly string[] }> {
  const { name: mirror } = mirrorOf(call);
  const topics = copiedTopics(call)
    .filter((one) => one.mirror === mirror && one.state === 'draining')
    .map(({ topic }) => topic);
  if (topics.length === 0) throw notFound(`mirror ${mirror} has no promotion that can still be cancelled`);
  const hidden = topics.filter((topic) => !call.rights.on('TOPIC', topic, 'DESCRIBE')).length;
  if (hidden > 0) throw new ApiError(403, 'TOPIC_AUTHORIZATION_FAILED', `not authorized to describe ${hidden} of the topics`);
  expectAllApplied(
    await call.withClient((cluster) => alterMirrorTopics(cluster, mirror, 'cancel', topics)),
    'promotions were cancelled',
  );
  return { topics };
}
