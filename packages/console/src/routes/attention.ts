/**
 * The route that names stuck groups, queues without workers, new dead letters and other problems for the overview. It is not
 * part of the overview's feed, which all users share, because its result depends on the user's ACLs.
 */
import {
  defaultStuckAfterMs,
  describeBackup,
  describeGroupLag,
  describeShareBacklog,
  listGroupLags,
  listOffsets,
} from '@jackdaw/client';
import type { LagStatus } from '@jackdaw/client';
import { wholeIn } from '@jackdaw/http';
import { apis } from '@jackdaw/protocol';
import type { Attention, DeadLetterSummary, StalledGroup } from '../contract.ts';
import { orUnknown } from '../groups/group-progress.ts';
import { VisibleLag } from '../groups/visible-lag.ts';
import type { Call, Route } from '../http/call.ts';
import { maxSurveyAgeMs } from './broker-rows.ts';
import { withDeadLetters } from './dead-letters.ts';

const maxGroups = 5;
const maxPartitions = 3;
/**
 * The maximum number of dead-letter topics that one request checks. Counting a topic's dead letters takes several Kafka requests.
 */
const maxCheckedTopics = 50;

export const attentionRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/attention',
    handle: async (call): Promise<Attention> => {
      const stuckAfterMs = wholeIn(call.query, 'stuckAfterMs', { min: 1, max: 2 ** 31, fallback: defaultStuckAfterMs });
      await call.stats.whenListed();
      const queuesWithoutWorkers = await queuesWithoutWorkersOf(call);
      const [backupProblems, damagedPartitions] = await Promise.all([backupProblemsOf(call), damagedPartitionsOf(call)]);
      return {
        ...(backupProblems.length > 0 && { backupProblems }),
        ...(damagedPartitions.length > 0 && { damagedPartitions }),
        stalledGroups: await stalledGroupsOf(call, stuckAfterMs),
        ...(await deadLettersOf(call)),
        ...(queuesWithoutWorkers.length > 0 && { queuesWithoutWorkers }),
      };
    },
  },
];

async function backupProblemsOf({ rights, withClient }: Call): Promise<readonly string[]> {
  if (!rights.onCluster('DESCRIBE')) return [];
  return (await withClient((cluster) => orUnknown(describeBackup(cluster.probing()))))?.problems ?? [];
}

/** The survey that all users share names no topics, so the brokers that have found damage are asked again as this user. */
async function damagedPartitionsOf({ host, rights, withClient }: Call): Promise<NonNullable<Attention['damagedPartitions']>> {
  if (!rights.onCluster('DESCRIBE')) return [];
  const reports = [...(host.health.latest(maxSurveyAgeMs)?.reports ?? [])].filter(([, { damage }]) => damage.length > 0);
  const found = reports.map(async ([brokerId]) => {
    const report = await withClient((cluster) =>
      orUnknown(cluster.callNode(brokerId, apis.describeHealth, { wantsAddressCheck: false })),
    );
    return { brokerId, names: report?.damage.flatMap(({ names }) => names) ?? [] };
  });
  return (await Promise.all(found)).filter(({ names }) => names.length > 0);
}

/**
 * Whether a group is making no progress. Groups without members count too, because a consumer that crashes in a loop is a member
 * only part of the time.
 */
function isStalled({ warnings }: LagStatus): boolean {
  return warnings.includes('stuck') || warnings.includes('stopped');
}

function isSlow({ warnings }: LagStatus): boolean {
  return warnings.includes('slow');
}

async function stalledGroupsOf({ stats, withClient }: Call, stuckAfterMs: number): Promise<Attention['stalledGroups']> {
  const lags = await withClient((cluster) => orUnknown(listGroupLags(cluster, { stuckAfterMs })));
  if (lags === null) return null;
  // List stuck groups first and slow ones last, and among equals the most recent stalls first, so that abandoned groups do not
  // crowd out one that has just stopped.
  const rankOf = (lag: LagStatus): number => (lag.warnings.includes('stuck') ? 0 : isSlow(lag) ? 2 : 1);
  const stalled = [...lags.values()]
    .filter((lag) => isStalled(lag) || isSlow(lag))
    .sort((a, b) => rankOf(a) - rankOf(b) || (a.stalledSeconds ?? 0) - (b.stalledSeconds ?? 0));
  const items: StalledGroup[] = [];
  for (const group of stalled.slice(0, maxGroups)) {
    const { groupId: id, warnings, stalledSeconds, lag } = group;
    const detail = isSlow(group)
      ? null
      : await withClient((cluster) => orUnknown(describeGroupLag(cluster, id, { stuckAfterMs })));
    const partitions = (detail?.partitions ?? [])
      .filter(isStalled)
      .sort((a, b) => (b.stalledSeconds ?? 0) - (a.stalledSeconds ?? 0));
    items.push({
      id,
      isShare: stats.groups.get(id)?.isShare === true,
      hasMembers: !warnings.includes('stopped'),
      ...(isSlow(group) && { isSlow: true }),
      stalledSeconds,
      lag,
      stalledPartitions: partitions.length,
      partitions: partitions.slice(0, maxPartitions).map(({ topic, partition }) => ({ topic, partition })),
    });
  }
  return { total: stalled.length, items };
}

/** A queue that has never had a worker has no group either, so it is not among the stalled groups. */
async function queuesWithoutWorkersOf(call: Call): Promise<{ name: string; waiting: number }[]> {
  const { host, stats, rights, withClient } = call;
  const listed = new VisibleLag(call);
  const candidates = [...new Set(host.deadLetterTopics().flatMap((topic) => host.queueOf(topic) ?? []))].filter(
    (name) =>
      (stats.groups.get(name)?.members ?? 0) === 0 &&
      stats.topics.totalsOf(name).records > 0 &&
      !host.shareDeliveryOf(name).isPaused &&
      listed.offlineIn(name).size === 0 &&
      rights.on('TOPIC', name, 'DESCRIBE') &&
      rights.on('GROUP', name, 'DESCRIBE'),
  );
  const queues: { name: string; waiting: number }[] = [];
  for (const name of candidates.slice(0, maxCheckedTopics)) {
    const partitions = Array.from(stats.topics.partitionsOf(name).keys(), (partition) => ({ topic: name, partition }));
    const backlog = (await withClient((cluster) => orUnknown(describeShareBacklog(cluster, name, partitions)))) ?? [];
    const waiting = backlog.reduce((sum, { lag }) => sum + (lag ?? 0), 0);
    // An HTTP worker can hold a job without being a member of the group.
    if (waiting > 0 && backlog.every(({ acquired }) => acquired === 0)) queues.push({ name, waiting });
  }
  return queues.sort((a, b) => b.waiting - a.waiting);
}

async function deadLettersOf(call: Call): Promise<Omit<Attention, 'stalledGroups'>> {
  const { host, stats, rights } = call;
  const listed = new VisibleLag(call);
  const isOffline = (topic: string): boolean => listed.offlineIn(topic).size > 0;
  const topics = host
    .deadLetterTopics()
    .filter((topic) => rights.on('TOPIC', topic, 'READ') && (stats.topics.totalsOf(topic).records > 0 || isOffline(topic)));
  const deadLetters: DeadLetterSummary[] = [];
  for (const topic of topics.slice(0, maxCheckedTopics)) {
    // Do not query a topic with an offline partition, because the requests would be retried until their deadline.
    const summary = isOffline(topic) ? null : await orUnknown(summaryOf(call, topic));
    if (summary?.count === 0) continue;
    const queue = host.queueOf(topic);
    const isShown = queue !== null && rights.on('TOPIC', queue, 'READ') && rights.on('GROUP', queue, 'DESCRIBE');
    deadLetters.push({ ...(summary ?? { topic, count: null, newestAt: null }), ...(isShown && { queue }) });
  }
  deadLetters.sort((a, b) => (b.newestAt ?? 0) - (a.newestAt ?? 0));
  return { deadLetters, uncheckedTopics: Math.max(0, topics.length - maxCheckedTopics) };
}

function summaryOf(call: Call, topic: string): Promise<DeadLetterSummary> {
  return withDeadLetters({ ...call, name: topic }, async (deadLetters) => {
    const partitions = new Set(deadLetters.remaining(null).map(({ partition }) => partition));
    const queries = Array.from(partitions, (partition) => ({ topic, partition, at: 'maxTimestamp' as const }));
    const newest = await listOffsets(deadLetters.reader.cluster, queries);
    const newestAt = newest.reduce((latest, { timestamp }) => Math.max(latest, timestamp), -1);
    return { topic, count: deadLetters.count, newestAt: newestAt < 0 ? null : newestAt };
  });
}
