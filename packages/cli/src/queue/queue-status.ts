/**
 * Collects the counts for `queue status`. Each count has its own source, so one that cannot be read leaves the others intact.
 */
import {
  countScheduledRecords,
  describeConfigs,
  describeShareBacklog,
  describeShareGroup,
  findTopic,
  listGroups,
  listTopics,
  queueNames,
  redriveLogOf,
  UnsupportedError,
  type Cluster,
  type TopicMetadata,
} from '@jackdaw/client';
import { CommandError, describeFailure } from '../failure.ts';
import { shellQuote } from '../invocation.ts';
import { openDeadLetters } from './dead-letter-topics.ts';
import { deadLetterTopicKey } from './queue-plan.ts';

export type CountName = 'waiting' | 'inFlight' | 'delayed' | 'dead' | 'lag' | 'workers';

export interface UnknownCounts {
  readonly counts: readonly CountName[];
  readonly reason: string;
  /** False if the cluster works, but does not support these counts. */
  readonly isFailure: boolean;
}

/** A queue's job counts. A count is null if it is unknown. The lag is the sum of the waiting and the in-flight jobs. */
export interface QueueStatus extends Readonly<Record<CountName, number | null>> {
  readonly name: string;
  readonly unknown: readonly UnknownCounts[];
}

/**
 * Lists the topics that look like a queue's job topic: they have a matching dead-letter topic, schedule topic or share group. One
 * of the three is enough, because ACLs may hide the others. A topic is left out if its group is known not to use the queue's
 * dead-letter topic.
 */
export async function listQueues(cluster: Cluster): Promise<string[]> {
  const topics = new Set((await listTopics(cluster)).map(({ name }) => name));
  const listed = await listGroups(cluster, { onSilent: () => undefined });
  const shareGroups = new Set(listed.filter(({ type }) => type.toLowerCase() === 'share').map(({ groupId }) => groupId));
  const candidates = [...topics].filter((name) => {
    const { deadLetterTopic, scheduleTopic, groupId } = queueNames(name);
    return topics.has(deadLetterTopic) || topics.has(scheduleTopic) || shareGroups.has(groupId);
  });
  const groups = candidates.map((name) => ({ type: 'group', name: queueNames(name).groupId }) as const);
  const configs = await describeConfigs(cluster, groups, { keys: [deadLetterTopicKey] });
  return candidates.filter(
    (name, i) => configs[i]?.error !== undefined || configs[i]?.entries[0]?.value === queueNames(name).deadLetterTopic,
  );
}

export async function describeQueue(cluster: Cluster, name: string, isJackdaw: boolean): Promise<QueueStatus> {
  const { topic, scheduleTopic, deadLetterTopic, groupId } = queueNames(name);
  const jobs = await findTopic(cluster, topic);
  if (jobs === null) {
    throw new CommandError('UNKNOWN_QUEUE', `queue "${name}" does not exist`, {
      hint: `see \`jackdaw queue status\`, or create it with \`jackdaw queue create ${shellQuote(name)}\``,
    });
  }
  const unknown: UnknownCounts[] = [];
  const orUnknown = (count: CountName, pending: Promise<number>): Promise<number | null> =>
    pending.catch((error: unknown) => {
      const { code, message } = describeFailure(error);
      if (code === 'INTERNAL') throw error;
      unknown.push({ counts: [count], reason: message, isFailure: !(error instanceof UnsupportedError) });
      return null;
    });
  const [backlog, delayed, dead, workers] = await Promise.all([
    countBacklog(cluster, groupId, jobs),
    orUnknown('delayed', countDelayed(cluster, scheduleTopic, isJackdaw)),
    orUnknown('dead', countDead(cluster, deadLetterTopic)),
    orUnknown(
      'workers',
      describeShareGroup(cluster, groupId).then((group) => group?.members.length ?? 0),
    ),
  ]);
  const { lag, inFlight } = backlog;
  const waiting = lag === null || inFlight === null ? null : lag - inFlight;
  return { name, waiting, inFlight, delayed, dead, lag, workers, unknown: [...backlog.unknown, ...unknown] };
}

async function countBacklog(
  cluster: Cluster,
  groupId: string,
  { name: topic, partitions }: TopicMetadata,
): Promise<Pick<QueueStatus, 'lag' | 'inFlight' | 'unknown'>> {
  const backlog = await describeShareBacklog(
    cluster,
    groupId,
    partitions.map(({ partition }) => ({ topic, partition })),
  );
  const lag = sumOf(backlog.map((one) => one.lag));
  const inFlight = sumOf(backlog.map((one) => one.acquired));
  if (inFlight !== null) return { lag, inFlight, unknown: [] };
  const failed = backlog.find(({ error }) => error !== null);
  const alsoLag = lag === null ? ', or the lag before a worker has fetched' : '';
  const unsupported = `the brokers do not report acquired records${alsoLag}`;
  const reason = failed === undefined ? unsupported : `${topic}-${failed.partition}: ${failed.error}`;
  const counts: CountName[] = lag === null ? ['waiting', 'inFlight', 'lag'] : ['waiting', 'inFlight'];
  return { lag, inFlight, unknown: [{ counts, reason, isFailure: failed !== undefined }] };
}

async function countDelayed(cluster: Cluster, name: string, isJackdaw: boolean): Promise<number> {
  if (!isJackdaw) throw new UnsupportedError('Apache Kafka has no schedule topics');
  const topic = await findTopic(cluster, name);
  return topic === null ? 0 : await countScheduledRecords(cluster, expectLeaders(topic));
}

async function countDead(cluster: Cluster, name: string): Promise<number> {
  for (const topic of await Promise.all([name, redriveLogOf(name)].map((one) => findTopic(cluster, one)))) {
    if (topic !== null) expectLeaders(topic);
  }
  return (await openDeadLetters(cluster, name)).count;
}

/** Fails at once for an offline partition, which the client would retry until its deadline. */
function expectLeaders(topic: TopicMetadata): TopicMetadata {
  const offline = topic.partitions.find(({ leaderId }) => leaderId < 0);
  if (offline === undefined) return topic;
  throw new CommandError('LEADER_NOT_AVAILABLE', `partition ${topic.name}-${offline.partition} has no leader`);
}

function sumOf(counts: readonly (number | null)[]): number | null {
  return counts.reduce((sum, count) => (sum === null || count === null ? null : sum + count), 0);
}
