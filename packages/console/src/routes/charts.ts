/** Routes for the charts on the topic, group and broker pages, and for the time lag of a topic's groups. */
import { describeGroupActivity, groupLagHistory, topicLagHistories } from '@jackdaw/client';
import { ApiError, badRequest, notFound, type TopicState } from '@jackdaw/http';
import type { ChartHistory, TopicLag } from '../contract.ts';
import { lagsOf, orUnknown, progressOf } from '../groups/group-progress.ts';
import { VisibleLag } from '../groups/visible-lag.ts';
import type { Call, Route } from '../http/call.ts';
import { chartPoints } from '../stats/chart-points.ts';

interface Range {
  readonly isLong: boolean;
  readonly stepMs: number;
}

const ranges: ReadonlyMap<string, Range> = new Map([
  ['30m', { isLong: false, stepMs: 60_000 }],
  ['6h', { isLong: true, stepMs: 300_000 }],
]);

export const chartRoutes: readonly Route[] = [
  { method: 'GET', path: '/topics/:name/history', handle: topicHistory },
  { method: 'GET', path: '/groups/:name/history', handle: groupHistory },
  { method: 'GET', path: '/brokers/:name/history', handle: brokerHistory },
  {
    method: 'GET',
    path: '/topics/:name/lag',
    handle: async (call): Promise<TopicLag> => {
      const lags = await lagsOf(call, topicOf(call).name);
      return { groups: Array.from(lags, ([id, lag]) => ({ id, ...progressOf(lag) })) };
    },
  },
];

async function topicHistory(call: Call): Promise<ChartHistory> {
  const { host, stats, withClient } = call;
  const { isLong, stepMs } = rangeOf(call);
  const { name, partitions } = topicOf(call);
  await stats.whenKnown();
  const incomplete = new Set<number>();
  // Ask all brokers, because one that has no replica of the topic now may have led a partition earlier.
  const [traffic, lag] = await Promise.all([
    stats.chartsOf(host.cluster().brokers.keys(), name, isLong),
    withClient((cluster) => orUnknown(topicLagHistories(cluster, name, isLong, (id) => incomplete.add(id)))),
  ]);
  const sources = { traffic: pointsOf(traffic.values()), lag: pointsOf(lag ?? []) };
  const points = chartPoints(sources, stepMs, host.clock.wallMs());
  const atLimit = new Set<number>();
  for (const [id, { isAtLimit }] of traffic) if (isAtLimit) atLimit.add(id);
  for (const { nodeId, isAtLimit } of lag ?? []) if (isAtLimit) atLimit.add(nodeId);
  for (const id of atLimit) incomplete.add(id);
  const firstStepEnd = (points[0]?.at ?? Infinity) + stepMs;
  for (const { replicas } of partitions.values()) {
    for (const id of replicas) {
      if (!traffic.has(id) || (stats.brokers.get(id)?.stats.startedAt ?? 0) > firstStepEnd) incomplete.add(id);
    }
  }
  return { stepMs, points, incompleteBrokers: sorted(incomplete), brokersAtLimit: sorted(atLimit) };
}

async function groupHistory(call: Call): Promise<ChartHistory> {
  const { host, stats, rights, withClient, name: id } = call;
  const { isLong, stepMs } = rangeOf(call);
  if (!rights.authorize('GROUP', id, 'DESCRIBE')) {
    throw new ApiError(403, 'GROUP_AUTHORIZATION_FAILED', `not authorized to describe group ${id}`);
  }
  const lag = (await withClient((cluster) => groupLagHistory(cluster, id, isLong))) ?? [];
  if (lag.length === 0) {
    await stats.whenListed();
    // The list of groups is a few seconds old, so it lacks a new group.
    const exists = stats.groups.has(id) || (await withClient((cluster) => describeGroupActivity(cluster, id))).state !== 'Dead';
    if (!exists) throw notFound(`group ${id} not found`);
  }
  return { stepMs, points: chartPoints({ lag: [lag] }, stepMs, host.clock.wallMs()), incompleteBrokers: [], brokersAtLimit: [] };
}

async function brokerHistory(call: Call): Promise<ChartHistory> {
  const { host, stats, rights, name } = call;
  const { isLong, stepMs } = rangeOf(call);
  rights.expectOnCluster('DESCRIBE');
  const id = Number(name);
  if (String(id) !== name || !host.cluster().brokers.has(id)) throw notFound(`broker ${name} not found`);
  await stats.whenListed();
  const traffic = await stats.chartsOf([id], '', isLong);
  const all = chartPoints({ traffic: pointsOf(traffic.values()) }, stepMs, host.clock.wallMs());
  const showsLag = stats.hasReportOf(id) && new VisibleLag(call).showsAllGroups();
  const points = showsLag ? all : all.map((point) => ({ ...point, lag: null, lagSeconds: null }));
  return { stepMs, points, incompleteBrokers: traffic.has(id) ? [] : [id], brokersAtLimit: [] };
}

function pointsOf<Points>(charts: Iterable<{ readonly points: Points }>): Points[] {
  return Array.from(charts, ({ points }) => points);
}

function sorted(brokerIds: Iterable<number>): number[] {
  return [...brokerIds].sort((a, b) => a - b);
}

function rangeOf({ query }: Call): Range {
  const name = query.get('range') ?? '6h';
  const range = ranges.get(name);
  if (range === undefined) throw badRequest(`invalid range=${name.slice(0, 40)}; use ${[...ranges.keys()].join(' or ')}`);
  return range;
}

function topicOf({ host, rights, name }: Call): TopicState {
  if (!rights.authorize('TOPIC', name, 'DESCRIBE')) {
    throw new ApiError(403, 'TOPIC_AUTHORIZATION_FAILED', `not authorized to describe topic ${name}`);
  }
  const topic = host.cluster().topicByName(name);
  if (topic === null) throw notFound(`topic ${name} not found`);
  return topic;
}
