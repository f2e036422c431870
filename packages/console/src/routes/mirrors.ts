/**
 * Routes that list, pause, resume and promote mirrors, like `jackdaw mirror`. The mirrored topics come from the metadata, and
 * their progress from the brokers that mirror them.
 */
import {
  alterConfigs,
  alterMirrorTopics,
  mirrorLag,
  mirroredPartitions,
  problemOf,
  type Cluster,
  type MirroredPartition,
  type MirroredTopic,
} from '@jackdaw/client';
import { ApiError, badRequest, fieldsOf, notFound, pageOf } from '@jackdaw/http';
import { grouped } from '@jackdaw/base';
import type { MirroredTopicRow, MirrorRow, Mirrors } from '../contract.ts';
import type { Call, Route } from '../http/call.ts';
import { expectSuccess } from './topics.ts';

export const mirrorRoutes: readonly Route[] = [
  { method: 'GET', path: '/mirrors', handle: mirrorsOf },
  {
    method: 'PUT',
    path: '/mirrors/:name',
    handle: async (call) => {
      const { isPaused } = fieldsOf(call.body);
      if (typeof isPaused !== 'boolean') throw badRequest('isPaused must be true or false');
      const { name } = mirrorOf(call);
      const change = { key: 'mirror.state', operation: 'set', value: isPaused ? 'paused' : 'running' } as const;
      expectSuccess([await call.withClient((cluster) => alterConfigs(cluster, { type: 'mirror', name }, [change]))]);
      return { name, isPaused };
    },
  },
  { method: 'POST', path: '/mirrors/:name/promote', handle: promote },
];

interface MirrorTopic {
  readonly topic: string;
  readonly mirror: string;
  readonly state: string;
}

function copiedTopics({ host }: Pick<Call, 'host'>): MirrorTopic[] {
  return [...host.cluster().mirrors.topics.values()]
    .filter(({ state }) => state !== 'promoted')
    .map(({ name: topic, mirror, state }) => ({ topic, mirror, state: state === 'draining' ? 'finishing' : state }));
}

function allMirrors({ host }: Pick<Call, 'host'>, copied: readonly MirrorTopic[]): MirrorRow[] {
  const topics = grouped(copied, ({ mirror }) => mirror);
  const mirrors: MirrorRow[] = [];
  for (const [name, overrides] of host.cluster().mirrors.configs) {
    mirrors.push({
      name,
      source: overrides.get('bootstrap.servers') ?? '',
      isPaused: overrides.get('mirror.state') === 'paused',
      topics: topics.get(name)?.length ?? 0,
    });
  }
  return mirrors.sort((a, b) => (a.name < b.name ? -1 : 1));
}

async function mirrorsOf(call: Call): Promise<Mirrors> {
  call.rights.expectOnCluster('DESCRIBE_CONFIGS');
  const copied = copiedTopics(call).filter(({ topic }) => call.rights.on('TOPIC', topic, 'DESCRIBE'));
  const mirrors = allMirrors(call, copied);
  const progress =
    copied.length === 0 ? new Map<string, MirroredPartition[]>() : await call.withClient((one) => progressOf(one, copied, call));
  const topics = copied.map(({ topic, ...rest }): MirroredTopic => {
    const partitionCount = call.host.cluster().topicByName(topic)?.partitions.size ?? 0;
    return { topic, ...rest, partitionCount, partitions: progress.get(topic) ?? [] };
  });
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
      partitions: topic.partitionCount,
      missing: mirrorLag(topic),
      copied: topic.partitions.reduce((sum, { logEndOffset }) => sum + logEndOffset, 0),
      problem: problemOf(topic),
    }),
  });
  return { ...page, mirrors };
}

/** Fetches the mirroring progress by topic. The partitions of unresponsive brokers are omitted. */
async function progressOf(
  cluster: Cluster,
  copied: readonly MirrorTopic[],
  { host }: Call,
): Promise<Map<string, MirroredPartition[]>> {
  const topics = copied.map(({ topic }) => ({
    topic,
    partitions: [...(host.cluster().topicByName(topic)?.partitions.keys() ?? [])],
  }));
  return grouped(await mirroredPartitions(cluster, { topics, onSilent: () => undefined }), ({ topic }) => topic);
}

/** Looks up the mirror in the path. This requires DESCRIBE_CONFIGS, because the error lists all mirror names. */
function mirrorOf(call: Call): MirrorRow {
  call.rights.expectOnCluster('DESCRIBE_CONFIGS');
  const mirrors = allMirrors(call, []);
  const found = mirrors.find(({ name }) => name === call.name);
  if (found !== undefined) return found;
  const known = mirrors.length === 0 ? 'is none' : `are ${mirrors.map(({ name }) => name).join(', ')}`;
  throw notFound(`there is no mirror ${call.name}; there ${known}`);
}

async function promote(call: Call): Promise<{ topics: readonly string[] }> {
  const { topics: named = null, isNow = false } = fieldsOf(call.body ?? {});
  if (typeof isNow !== 'boolean') throw badRequest('isNow must be true or false');
  if (named !== null && !(Array.isArray(named) && named.every((name): name is string => typeof name === 'string'))) {
    throw badRequest("topics must be a list of names; omit it to promote all of the mirror's topics");
  }
  const { name: mirror, isPaused } = mirrorOf(call);
  const all = copiedTopics(call)
    .filter((one) => one.mirror === mirror)
    .map(({ topic }) => topic);
  const copied = all.filter((topic) => call.rights.on('TOPIC', topic, 'DESCRIBE'));
  if (named === null && copied.length < all.length) {
    const problem = `not authorized to describe ${all.length - copied.length} of the topics of mirror ${mirror}`;
    throw new ApiError(403, 'TOPIC_AUTHORIZATION_FAILED', `${problem}; grant DESCRIBE on them, or list the topics to promote`);
  }
  const other = named?.find((name) => !copied.includes(name));
  if (other !== undefined) throw notFound(`mirror ${mirror} is not mirroring topic ${other}`);
  if (copied.length === 0) throw notFound(`mirror ${mirror} is not mirroring any topics`);
  if (isPaused && !isNow) {
    const remedy = 'resume it first, or promote immediately without them';
    throw new ApiError(
      409,
      'MIRROR_PAUSED',
      `mirror ${mirror} is paused, so the remaining records would never be copied: ${remedy}`,
    );
  }
  const topics = named ?? copied;
  const outcomes = await call.withClient((cluster) =>
    alterMirrorTopics(cluster, mirror, isNow ? 'promoteNow' : 'promote', topics),
  );
  for (const { error } of outcomes) if (error !== undefined) throw error;
  return { topics };
}
