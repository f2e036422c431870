/**
 * Changes the offsets of a consumer group while it runs, with Jackdaw's ResetLiveOffsets. The coordinator evicts the members that
 * own the partitions, and they continue at the new offsets once they have rejoined.
 */
import { abridged, errorMessageOf } from '@jackdaw/base';
import { apis, liveResetOffsets, type LiveResetRejection, type ResetLiveOffsetsResponse } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess, KafkaError, UnsupportedError } from '../errors.ts';
import { partitionKey, type TopicPartition } from '../records.ts';
import { sleepUnlessAborted } from '../sleep.ts';
import { listClients } from './clients.ts';
import { atCoordinator } from './group-coordinator.ts';
import type { GroupMember } from './group-description.ts';
import type { ProtectedOffset } from './group-lag.ts';
import { byTopic } from './groups.ts';
import {
  describeGroupActivity,
  isInactive,
  OffsetChangeError,
  offsetsAt,
  type GroupActivity,
  type PartitionOffset,
  type PlannedReset,
} from './offset-reset.ts';
import { withContext } from './with-context.ts';

export const uncommittedPolicies = ['earliest', 'latest'] as const;
/** Where the group continues in its other partitions, if they have records but no committed offset. */
export type UncommittedPolicy = (typeof uncommittedPolicies)[number];

export interface LiveChange extends PartitionOffset {
  /** If set, the change fails unless this is the committed offset. Null means that there is none. */
  readonly expectedOffset?: number | null;
}

export interface LiveResetOptions {
  /** If null, a partition that needs a policy fails the reset. */
  readonly uncommitted: UncommittedPolicy | null;
  readonly validateOnly?: boolean;
}

type MemberIdentity = Pick<GroupMember, 'memberId' | 'groupInstanceId' | 'clientId' | 'host'>;

export interface LiveReset {
  readonly memberCount: number;
  readonly evicted: readonly MemberIdentity[];
  /** The requested changes, with the offsets that they replace. */
  readonly changes: readonly PlannedReset[];
  /** The offsets for the group's other partitions that had none. */
  readonly fallbacks: readonly PlannedReset[];
  /** The partitions whose new offset a member has yet to read. */
  readonly unread: readonly PartitionOffset[];
  /** Until this time, stale commits are ignored. Null if no offset is protected, in a dry run, and if the broker does not say. */
  readonly protectedUntilMs: number | null;
}

export interface PartitionOwner extends PartitionOffset {
  /** Null if no member has the partition. */
  readonly owner: MemberIdentity | null;
  /** Whether a member has read the new offset. */
  readonly isFollowed: boolean;
}

/** The coordinator stops tracking who has read a new offset after five minutes. */
export const maxOwnerWaitMs = 240_000;
const pollIntervalMs = 250;
/** A member can join, or subscribe to another topic, between two attempts. */
const maxAttempts = 5;
const maxNamed = 5;

const errorCodes: Readonly<Record<LiveResetRejection, OffsetChangeError['code']>> = {
  'must-stop': 'MUST_STOP',
  uncommitted: 'UNCOMMITTED_PARTITIONS',
  'offset-moved': 'OFFSET_MOVED',
  'open-transaction': 'OPEN_TRANSACTION',
  'standalone-consumer': 'STANDALONE_CONSUMER',
};

/** Returns false if only an ordinary reset applies to the group, and throws if its members would have to stop for that. */
export async function canResetLive(cluster: Cluster, group: GroupActivity): Promise<boolean> {
  let reason = 'it is a share group';
  try {
    if (!group.isShare) {
      expectAccepted(await send(cluster, group.groupId, [], [], true));
      return true;
    }
  } catch (error) {
    if (!(error instanceof UnsupportedError)) throw error;
    reason = 'Apache Kafka does not support that';
  }
  if (isInactive(group)) return false;
  throw new OffsetChangeError('MUST_STOP', `the offsets of ${group.groupId} cannot be changed while it runs: ${reason}`);
}

/** Changes all of the offsets or none. */
export async function resetLiveOffsets(
  cluster: Cluster,
  groupId: string,
  changes: readonly LiveChange[],
  { uncommitted, validateOnly = false }: LiveResetOptions,
): Promise<LiveReset> {
  let fallbacks: PartitionOffset[] = [];
  // Dry runs find the partitions that need a fallback, so that the audit trail has no failed attempt for a successful reset.
  for (let attempt = 1, isDryRun = true; ; attempt++) {
    const response = await send(cluster, groupId, changes, fallbacks, isDryRun).catch((error: unknown) => {
      throw isDryRun || (error instanceof KafkaError && !error.isRetriable) ? error : withContext(error, uncertain(error));
    });
    if (response.rejection === 'uncommitted' && attempt < maxAttempts) {
      fallbacks = [...fallbacks, ...(await fallbacksFor(cluster, response.uncommitted, uncommitted))];
      continue;
    }
    expectAccepted(response);
    const isSkip = changes.every(({ expectedOffset }) => expectedOffset !== undefined);
    if (isDryRun && !isSkip) await expectMembersFollow(cluster, groupId, response);
    if (validateOnly || !isDryRun) return resultOf(response, changes, fallbacks);
    isDryRun = false;
  }
}

function uncertain(error: unknown): string {
  return `${errorMessageOf(error)}; the change may still be applied, so check the group's offsets before you repeat it`;
}

/**
 * Rejects a reset if an owner uses @platformatic/kafka. After a rejoin, that library keeps the records of its old position,
 * commits them as the new member, and lets a pending fetch restore that position. A skip is safe, because its old position is
 * just before the new one. The library names itself only on its bootstrap connection, so the coordinator cannot recognize it.
 */
async function expectMembersFollow(
  cluster: Cluster,
  groupId: string,
  { evictedMembers }: ResetLiveOffsetsResponse,
): Promise<void> {
  if (evictedMembers.length === 0) return;
  const { clients } = await listClients(cluster);
  const found = clients.find(
    ({ software, clientId, address }) =>
      software === 'platformatic-kafka' &&
      evictedMembers.some((member) => member.clientId === clientId && member.clientHost === `/${address}`),
  );
  if (found === undefined) return;
  const reason = `${JSON.stringify(found.clientId)} uses @platformatic/kafka, which keeps its old position after it rejoins`;
  throw new OffsetChangeError('MUST_STOP', `the offsets of ${groupId} cannot be reset while it runs: ${reason}`);
}

function send(
  cluster: Cluster,
  groupId: string,
  changes: readonly LiveChange[],
  fallbacks: readonly PartitionOffset[],
  validateOnly: boolean,
): Promise<ResetLiveOffsetsResponse> {
  const entries = [
    ...changes.map(({ expectedOffset = liveResetOffsets.any, ...change }) => {
      return { ...change, expectedOffset: expectedOffset ?? liveResetOffsets.none, isFallback: false };
    }),
    ...fallbacks.map((fallback) => ({ ...fallback, expectedOffset: liveResetOffsets.any, isFallback: true })),
  ];
  const topics = byTopic(entries).map(([name, ofTopic]) => ({
    name,
    partitions: ofTopic.map(({ partition, offset, expectedOffset, isFallback }) => {
      return { partitionIndex: partition, offset, expectedOffset, isFallback };
    }),
  }));
  return atCoordinator(cluster, groupId, async (nodeId) => {
    const response = await cluster.callNode(nodeId, apis.resetLiveOffsets, { groupId, validateOnly, topics });
    if (response.rejection === '') expectSuccess(response.errorCode, response.errorMessage);
    return response;
  });
}

function expectAccepted(response: ResetLiveOffsetsResponse): ResetLiveOffsetsResponse {
  const { rejection, errorCode, errorMessage } = response;
  if (Object.hasOwn(errorCodes, rejection)) {
    throw new OffsetChangeError(errorCodes[rejection as LiveResetRejection], errorMessage ?? rejection);
  }
  expectSuccess(errorCode, errorMessage);
  return response;
}

/** An empty partition needs no policy, because its start is also its end. */
async function fallbacksFor(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  policy: UncommittedPolicy | null,
): Promise<PartitionOffset[]> {
  const [earliest, latest] = await Promise.all([
    offsetsAt(cluster, partitions, 'earliest'),
    offsetsAt(cluster, partitions, 'latest'),
  ]);
  const keyOf = ({ topic, partition }: TopicPartition): string => partitionKey(topic, partition);
  const withRecords = partitions.filter((one) => earliest.get(keyOf(one)) !== latest.get(keyOf(one)));
  if (policy === null && withRecords.length > 0) {
    const names = listed(withRecords.map(({ topic, partition }) => `${topic}-${partition}`));
    const effect = 'after the rebalance, a consumer with auto.offset.reset=latest would skip its records';
    throw new OffsetChangeError('UNCOMMITTED_PARTITIONS', `the group has no committed offset for ${names}; ${effect}`);
  }
  const offsets = policy === 'latest' ? latest : earliest;
  return partitions.map((one) => ({ ...one, offset: offsets.get(keyOf(one)) ?? 0 }));
}

function resultOf(
  { memberCount, evictedMembers, partitions, protectedUntilMs }: ResetLiveOffsetsResponse,
  changes: readonly PartitionOffset[],
  fallbacks: readonly PartitionOffset[],
): LiveReset {
  const results = new Map(partitions.map((one) => [partitionKey(one.topic, one.partition), one]));
  const planned = (offsets: readonly PartitionOffset[]): PlannedReset[] =>
    offsets.flatMap(({ topic, partition, offset: newOffset }) => {
      const previous = results.get(partitionKey(topic, partition))?.previousOffset;
      return previous === undefined ? [] : [{ topic, partition, currentOffset: previous < 0 ? null : previous, newOffset }];
    });
  return {
    memberCount,
    evicted: evictedMembers.map(({ clientHost: host, ...member }) => ({ ...member, host })),
    protectedUntilMs: protectedUntilMs === 0 ? null : protectedUntilMs,
    changes: planned(changes),
    fallbacks: planned(fallbacks),
    unread: changes
      .filter(({ topic, partition }) => results.get(partitionKey(topic, partition))?.isFenced === true)
      .map(({ topic, partition, offset }) => ({ topic, partition, offset })),
  };
}

/**
 * Returns the plan with the offsets that the reset replaced, since the members may have committed after it was made. A retried
 * request finds its own offset, so the plan's is kept in that case.
 */
export function replacedOffsets(plan: readonly PlannedReset[], { changes }: LiveReset): PlannedReset[] {
  return plan.map((planned, index) => {
    const applied = changes[index] ?? planned;
    return applied.currentOffset === planned.newOffset ? planned : applied;
  });
}

/** Waits until a member has read each new offset. Returns the partitions' state at that time, or after the timeout. */
export async function waitForOwners(
  cluster: Cluster,
  groupId: string,
  { unread }: LiveReset,
  { timeoutMs, signal }: { readonly timeoutMs: number; readonly signal?: AbortSignal },
): Promise<PartitionOwner[]> {
  if (unread.length === 0) return [];
  const { clock, scheduler } = cluster.options.platform;
  for (const deadlineMs = clock.monotonicMs() + timeoutMs; ; await sleepUnlessAborted(scheduler, pollIntervalMs, signal)) {
    const { partitions } = await send(cluster, groupId, unread, [], true);
    const fenced = new Set(partitions.filter(({ isFenced }) => isFenced).map((one) => partitionKey(one.topic, one.partition)));
    if (fenced.size > 0 && clock.monotonicMs() < deadlineMs && signal?.aborted !== true) continue;
    const { members } = await describeGroupActivity(cluster, groupId);
    const owners = new Map(
      members.flatMap(({ partitions: owned, memberId, groupInstanceId, clientId, host }) =>
        owned.map((one) => [partitionKey(one.topic, one.partition), { memberId, groupInstanceId, clientId, host }] as const),
      ),
    );
    return unread.map((one) => {
      const key = partitionKey(one.topic, one.partition);
      return { ...one, owner: owners.get(key) ?? null, isFollowed: !fenced.has(key) };
    });
  }
}

/** Describes what the application will see, for a preview. */
export function liveResetEffects(reset: LiveReset): string[] {
  const { summary, details, warnings } = explainLiveReset(reset);
  return [...summary, ...details, ...warnings];
}

export interface LiveResetExplanation {
  /** Lines that name the evicted members. */
  readonly summary: readonly string[];
  /** What every eviction means for the application. */
  readonly details: readonly string[];
  /** What is special about this reset. */
  readonly warnings: readonly string[];
}

export function explainLiveReset({ memberCount, evicted, fallbacks }: LiveReset): LiveResetExplanation {
  if (memberCount === 0) {
    const warning =
      'the group has no members; a consumer that uses assign() and has yet to commit would overwrite the new offsets';
    return { summary: [], details: [], warnings: [warning] };
  }
  if (evicted.length === 0) {
    return { summary: ['no member owns these partitions, so the group does not rebalance'], details: [], warnings: [] };
  }
  const offsets = fallbacks.map(({ topic, partition, newOffset }) => `${topic}-${partition} at ${newOffset}`);
  return {
    summary: [`this evicts ${evicted.length} of ${memberCount} member(s): ${listed(evicted.map(memberText))}`],
    details: [
      'the group rebalances, and an evicted member cannot commit until it rejoins; a consumer that does not handle that may exit',
      'until they notice, evicted members keep processing records at their old positions, even skipped ones',
      'in their other partitions, the records that they have not committed yet are delivered again',
    ],
    warnings: offsets.length === 0 ? [] : [`partitions without a committed offset continue as follows: ${listed(offsets)}`],
  };
}

/** `subject` names the offsets, as in "the new offsets". */
export function protectionText(subject: string, untilMs: number): string {
  const time = new Date(Math.ceil(untilMs / 1_000) * 1_000).toISOString().replace('.000', '');
  return `a live reset protects ${subject} until ${time}; a commit that may be an old position is acknowledged but not stored`;
}

/** Says until when a group's offsets are protected, and where members would start below the committed offset. */
export function protectedOffsetsText(
  offsets: readonly ProtectedOffset[],
  committedOf: (topicPartition: TopicPartition) => number | null,
  nowMs: number,
): string[] {
  const nameOf = ({ topic, partition }: TopicPartition): string => `${topic}-${partition}`;
  const ends = new Set(offsets.map(({ untilMs }) => untilMs).filter((untilMs) => untilMs > nowMs));
  const texts = [...ends].map((untilMs) =>
    protectionText(listed(offsets.filter((one) => one.untilMs === untilMs).map(nameOf)), untilMs),
  );
  const unconfirmed = offsets.filter((one) => one.resumeOffset < (committedOf(one) ?? -1));
  if (unconfirmed.length === 0) return texts;
  const starts = listed(unconfirmed.map((one) => `${nameOf(one)} at ${one.resumeOffset}`));
  return [...texts, `a live reset's replay is not confirmed yet, so a new owner would start ${starts}`];
}

export function partitionOwnerText({ topic, partition, offset, owner, isFollowed }: PartitionOwner): string {
  const name = `${topic}-${partition}`;
  if (isFollowed) return `${name}: ${owner === null ? 'a member' : memberText(owner)} continues at offset ${offset}`;
  if (owner === null) return `${name} has no owner yet; its next owner starts at offset ${offset}`;
  const causes = 'it may still be processing earlier records, or seek to offsets that it stores elsewhere';
  return `${name}: ${memberText(owner)} has not read the new offset ${offset}; ${causes}`;
}

function memberText({ clientId, host }: MemberIdentity): string {
  return `${JSON.stringify(clientId)} at ${host.replace(/^\//, '')}`;
}

function listed(names: readonly string[]): string {
  return abridged(names, maxNamed);
}
