/**
 * The route that names stuck groups and new dead letters for the overview. It is not part of the overview's feed, which all
 * users share, because its result depends on the user's ACLs.
 */
import { defaultStuckAfterMs, describeGroupLag, listGroupLags, listOffsets, type LagStatus } from '@jackdaw/client';
import { wholeIn } from '@jackdaw/http';
import type { Attention, DeadLetterSummary, StalledGroup } from '../contract.ts';
import { orUnknown } from '../groups/group-progress.ts';
import { VisibleLag } from '../groups/visible-lag.ts';
import type { Call, Route } from '../http/call.ts';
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
      return { stalledGroups: await stalledGroupsOf(call, stuckAfterMs), ...(await deadLettersOf(call)) };
    },
  },
];

/**
 * Whether a group is making no progress. Groups without members count too, because a consumer that crashes in a loop is a member
 * only part of the time.
 */
function isStalled({ warnings }: LagStatus): boolean {
  return warnings.includes('stuck') || warnings.includes('stopped');
}

async function stalledGroupsOf({ stats, withClient }: Call, stuckAfterMs: number): Promise<Attention['stalledGroups']> {
  const lags = await withClient((cluster) => orUnknown(listGroupLags(cluster, { stuckAfterMs })));
  if (lags === null) return null;
  // List stuck groups, which have members, before stopped ones, and the most recent stalls first. Abandoned groups thus come
  // last.
  const rankOf = ({ warnings }: LagStatus): number => (warnings.includes('stuck') ? 0 : 1);
  const stalled = [...lags.values()]
    .filter(isStalled)
    .sort((a, b) => rankOf(a) - rankOf(b) || (a.stalledSeconds ?? 0) - (b.stalledSeconds ?? 0));
  const items: StalledGroup[] = [];
  for (const { groupId: id, warnings, stalledSeconds, lag } of stalled.slice(0, maxGroups)) {
    const detail = await withClient((cluster) => orUnknown(describeGroupLag(cluster, id, { stuckAfterMs })));
    const partitions = (detail?.partitions ?? [])
      .filter(isStalled)
      .sort((a, b) => (b.stalledSeconds ?? 0) - (a.stalledSeconds ?? 0));
    items.push({
      id,
      isShare: stats.groups.get(id)?.isShare === true,
      hasMembers: warnings.includes('stuck'),
      stalledSeconds,
      lag,
      stalledPartitions: partitions.length,
      partitions: partitions.slice(0, maxPartitions).map(({ topic, partition }) => ({ topic, partition })),
    });
  }
  return { total: stalled.length, items };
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
    if (summary?.count !== 0) deadLetters.push(summary ?? { topic, count: null, newestAt: null });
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
