/** The producers and readers of a topic, and the filter for unused topics. The brokers authorize both as the user. */
import { parseDuration } from '@jackdaw/base';
import { describeDependent, describeTopicUsage, explainUnobserved, minUnusedMs, type TopicUsage } from '@jackdaw/client';
import { ApiError, badRequest, pageOf, unavailable, type TopicState } from '@jackdaw/http';
import type { DependentRow, TopicUsagePage } from '../contract.ts';
import type { Call } from '../http/call.ts';

/** The sort by last use has this resolution, so that active users keep their order from one refresh to the next. */
const lastUseStepMs = 10_000;

export async function usageOf({ withClient, query, scope }: Call, { name }: TopicState): Promise<TopicUsagePage> {
  const { topics, unreachableBrokers } = await withClient((cluster) => describeTopicUsage(cluster, [name]));
  const topic = topics.get(name);
  if (topic === undefined) throw unavailable(`no broker reported the usage of topic ${name}; retry`);
  const page = await pageOf({ query, scope }, topic.users, {
    // The search matches against this text.
    nameOf: (row) => [row.clientId ?? row.name, row.user, row.address, row.software, row.kind].join(' '),
    sorts: {
      role: ({ role }) => role,
      user: ({ user }) => user ?? '',
      rate: ({ bytesPerSecond }) => bytesPerSecond ?? -1,
      lastUse: ({ idleMs }) => -Math.floor(idleMs / lastUseStepMs),
    },
    rowOf: (row) => row,
  });
  return {
    ...page,
    observedMs: topic.observedMs,
    unusedMs: topic.unusedMs,
    unreachableBrokers,
    dependents: dependentRowsOf(topic),
  };
}

/** With `unusedFor`, a topic has its usage. */
type ListedTopic = TopicState & { readonly usage?: TopicUsage };

export function dependentRowsOf({ dependents }: TopicUsage): DependentRow[] {
  return dependents.map((dependent) => ({ ...dependent, text: describeDependent(dependent) }));
}

/** Applies the `unusedFor` parameter, if the request has it. */
export async function filterUnused({ withClient, query }: Call, topics: readonly TopicState[]): Promise<readonly ListedTopic[]> {
  // A clean-up script that misspells the filter would otherwise get every topic.
  const misspelled = [...query.keys()].find((name) => name !== 'unusedFor' && /^unused/i.test(name));
  if (misspelled !== undefined) throw badRequest(`unknown parameter ${JSON.stringify(misspelled)}; use unusedFor`);
  const text = query.get('unusedFor');
  if (text === null) return topics;
  const unusedMs = parseDuration(text);
  if (typeof unusedMs === 'string') throw badRequest(`unusedFor: ${unusedMs}`);
  if (unusedMs < minUnusedMs)
    throw badRequest(`unusedFor is ${unusedMs} ms, but the minimum is ${minUnusedMs} ms; add a unit, as in 7d`);
  const report = await withClient((cluster) => describeTopicUsage(cluster, null));
  const problem = explainUnobserved(report, unusedMs);
  if (problem !== null) throw new ApiError(409, 'NOT_OBSERVED', problem);
  return topics.flatMap((topic) => {
    const usage = report.topics.get(topic.name);
    return usage?.topicId === topic.id && usage.unusedMs >= unusedMs ? [{ ...topic, usage }] : [];
  });
}
