/**
 * Merges the usage reports of all brokers, to list each topic's producers, readers and dependents, and to find unused topics.
 *
 * Any broker may have served a topic at some time. So a topic is unused only for as long as all of them agree, and for no time at
 * all if one of them does not respond.
 */
import { formatAmount, minOf, Slices } from '@jackdaw/base';
import { apis, topicUserKinds, type DescribeTopicUsageResponse, type TopicUserKind } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { brokersNamed } from '../health/finding.ts';
import { askEveryBroker } from './every-broker.ts';
import { mergeDependents, type TopicDependent } from './topic-dependents.ts';

export interface TopicUser {
  readonly role: 'producer' | 'reader';
  readonly kind: TopicUserKind;
  /** The id of a group, or the name of a mirror. */
  readonly name: string | null;
  readonly user: string | null;
  readonly clientId: string | null;
  readonly address: string | null;
  readonly software: string | null;
  readonly version: string | null;
  /** The average of the last 30 to 60 seconds. Null if it is not measured or not revealed. */
  readonly bytesPerSecond: number | null;
  /** The time since the last use. */
  readonly idleMs: number;
}

export interface TopicUsage {
  readonly name: string;
  readonly topicId: string;
  /** The time for which the brokers would have seen any use of the topic. */
  readonly observedMs: number;
  /** The time for which the topic has certainly not been used. It is at most `observedMs`. */
  readonly unusedMs: number;
  /** The producers and then the readers, each with the latest first. */
  readonly users: readonly TopicUser[];
  /** What needs the topic, even if it has not used it. */
  readonly dependents: readonly TopicDependent[];
}

export interface UsageCoverage {
  /** The time since a broker last started, came back or was removed. It is 0 while a broker is missing. */
  readonly observedMs: number;
  readonly unreachableBrokers: readonly number[];
}

export interface UsageReport extends UsageCoverage {
  /** By name. Topics that do not exist or may not be described are left out. */
  readonly topics: ReadonlyMap<string, TopicUsage>;
}

/** The shortest time for which unused topics may be listed. A shorter one is probably a number without its unit. */
export const minUnusedMs = 1_000;

type WireTopic = DescribeTopicUsageResponse['topics'][number];

/** Describes the named topics with their users, or all topics without them. Throws UnsupportedError on Apache Kafka. */
export async function describeTopicUsage(cluster: Cluster, names: readonly string[] | null): Promise<UsageReport> {
  const { bodies, unreachableBrokers } = await askEveryBroker(
    cluster,
    (nodeId) => cluster.callNode(nodeId, apis.describeTopicUsage, { topics: names, wantsDependents: true }),
    { what: 'describe the usage of topics', unsupported: 'Apache Kafka does not record the usage of topics' },
  );
  // The responses may name brokers that were not asked, because they are new or lack this client's listener.
  const unreachable = new Set([...unreachableBrokers, ...bodies.flatMap(({ brokerIds }) => brokerIds)]);
  for (const { brokerId } of bodies) unreachable.delete(brokerId);
  const isComplete = bodies.length > 0 && unreachable.size === 0;
  // The console runs this on a broker's event loop.
  const slices = new Slices('merging topic usage', cluster.options.platform);
  const byName = new Map<string, [WireTopic, ...WireTopic[]]>();
  for (const body of bodies) {
    for (const topic of body.topics) byName.set(topic.name, [topic, ...(byName.get(topic.name) ?? [])]);
    if (slices.isOver) await new Promise<void>(slices.next);
  }
  const topics = new Map<string, TopicUsage>();
  for (const [name, parts] of byName) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const [{ topicId }] = parts;
    const isObserved = isComplete && parts.length === bodies.length && parts.every((part) => part.topicId === topicId);
    const shortest = (field: 'observedMs' | 'unusedMs'): number =>
      isObserved ? Math.floor(minOf(parts.map((part) => part[field]))) : 0;
    const users = await mergeUsers(parts, slices);
    topics.set(name, {
      name,
      topicId,
      observedMs: shortest('observedMs'),
      unusedMs: shortest('unusedMs'),
      users,
      dependents: mergeDependents(parts),
    });
  }
  return {
    topics,
    observedMs: isComplete ? Math.floor(minOf(bodies.map(({ observedMs }) => observedMs))) : 0,
    unreachableBrokers: [...unreachable].sort((a, b) => a - b),
  };
}

/** Returns why the brokers cannot tell which topics were unused for this long, with the remedy, or null if they can. */
export function explainUnobserved(coverage: UsageCoverage, unusedMs: number): string | null {
  const { observedMs, unreachableBrokers } = coverage;
  if (observedMs >= unusedMs) return null;
  const problem = `cannot tell which topics were unused for ${formatAmount(unusedMs, 'ms')}`;
  if (unreachableBrokers.length > 0)
    return `${problem}, because there is no response from ${brokersNamed(unreachableBrokers)}; start or remove every such broker`;
  return (
    `${problem}, because the brokers have observed only the ${formatAmount(observedMs, 'ms')} since one of them started, ` +
    `came back or was removed; use a shorter time, or retry in ${formatAmount(unusedMs - observedMs, 'ms')}`
  );
}

async function mergeUsers(parts: readonly WireTopic[], slices: Slices): Promise<TopicUser[]> {
  const merged = new Map<string, TopicUser>();
  for (const { isProducer, kind, name, principal, clientId, address, ...rest } of parts.flatMap(({ users }) => users)) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const identity = {
      role: isProducer ? 'producer' : 'reader',
      kind: topicUserKinds[kind] ?? 'client',
      name,
      user: principal,
      clientId,
      address,
      software: rest.softwareName,
      version: rest.softwareVersion,
    } as const;
    const key = JSON.stringify(Object.values(identity));
    const known = merged.get(key);
    const rate = Number.isNaN(rest.bytesPerSecond) ? null : Math.ceil(rest.bytesPerSecond) + (known?.bytesPerSecond ?? 0);
    merged.set(key, { ...identity, bytesPerSecond: rate, idleMs: Math.min(Math.round(rest.idleMs), known?.idleMs ?? Infinity) });
  }
  return [...merged.values()].sort((a, b) => Number(a.role === 'reader') - Number(b.role === 'reader') || a.idleMs - b.idleMs);
}
