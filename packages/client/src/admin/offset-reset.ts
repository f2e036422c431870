/**
 * Plans and applies a reset of a group's offsets. The target is resolved to an offset in each partition, and clamped to the
 * log's range.
 */
import { abridged } from '@jackdaw/base';
import { apis, ErrorCode, liveResetOffsets, queueNames } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { KafkaError, UnsupportedError } from '../errors.ts';
import { maxAssignmentElements } from '../group-protocol.ts';
import { findQueues } from '../queues/find-queues.ts';
import { partitionKey, type TopicPartition } from '../records.ts';
import { atCoordinator } from './group-coordinator.ts';
import type { GroupMember } from './group-description.ts';
import { byTopic, commitOffsets, describeGroup } from './groups.ts';
import { listOffsets, type OffsetSpec } from './offsets.ts';
import type { Outcome } from './outcome.ts';
import { alterShareOffsets, describeShareGroup, fetchGroupPositions } from './share-groups.ts';

export type ResetTarget =
  | { readonly kind: 'earliest' | 'latest' | 'current' }
  | { readonly kind: 'offset'; readonly offset: number }
  /** A partition without a committed offset fails the reset, or is shifted from its end if `defaultsToEnd` is set. */
  | { readonly kind: 'shift'; readonly by: number; readonly defaultsToEnd?: boolean }
  | { readonly kind: 'timestamp'; readonly timestamp: number }
  /**
   * Explicit offsets. `previewed` ones come from an earlier plan. If one of those is beyond the log end, the log has changed
   * since, and the reset is rejected.
   */
  | { readonly kind: 'offsets' | 'previewed'; readonly offsets: readonly PartitionOffset[] }
  | { readonly kind: 'group'; readonly groupId: string };

export interface PartitionOffset extends TopicPartition {
  readonly offset: number;
}

export interface PlannedReset extends TopicPartition {
  /** Null if the group has no committed offset for this partition. */
  readonly currentOffset: number | null;
  readonly newOffset: number;
}

/**
 * Thrown if the state of the group or the log does not allow an offset change. The CLI and the console each add their own remedy.
 */
export class OffsetChangeError extends Error {
  override readonly name = 'OffsetChangeError';
  readonly code:
    | 'MUST_STOP'
    | 'NON_EMPTY_GROUP'
    | 'NO_OFFSET'
    | 'OFFSET_OUT_OF_RANGE'
    | 'OFFSET_MOVED'
    | 'OPEN_TRANSACTION'
    | 'SHARE_GROUP'
    | 'STANDALONE_CONSUMER'
    | 'TOO_MANY_RECORDS'
    | 'UNCOMMITTED_PARTITIONS';

  constructor(code: OffsetChangeError['code'], message: string) {
    super(message);
    this.code = code;
  }
}

export interface GroupActivity {
  readonly groupId: string;
  /** `Dead` if the group does not exist. */
  readonly state: string;
  readonly isShare: boolean;
  readonly members: readonly GroupMember[];
}

export async function describeGroupActivity(cluster: Cluster, groupId: string): Promise<GroupActivity> {
  const shared = await describeShareGroup(cluster, groupId);
  if (shared !== null) return { groupId, state: shared.state, isShare: true, members: shared.members };
  const { group, error } = await describeGroup(cluster, groupId, maxAssignmentElements);
  // Offsets may be set for a group that does not exist yet.
  if (error !== undefined && error.codeName !== 'GROUP_ID_NOT_FOUND') throw error;
  const state = group?.state ?? 'Dead';
  return { groupId, state, isShare: state === 'Dead' && (await isQueueGroup(cluster, groupId)), members: group?.members ?? [] };
}

/**
 * A queue's group has only its configs until the first worker joins. Committing offsets would make it a consumer group, which
 * workers cannot join.
 */
async function isQueueGroup(cluster: Cluster, groupId: string): Promise<boolean> {
  const { topic } = queueNames(groupId);
  const { topics } = await cluster.probing().fetchMetadata([topic]);
  if (!topics.some(({ name, errorCode }) => name === topic && errorCode === 0)) return false;
  return (await findQueues(cluster.probing(), [topic]))[0] === true;
}

/** Whether the coordinator accepts offsets from a client that is not a member. */
export function isInactive({ state }: GroupActivity): boolean {
  return state === 'Empty' || state === 'Dead';
}

const maxNamedMembers = 3;

/**
 * Throws if the group has active members. The error's first sentence matches that of kafka-consumer-groups, because scripts
 * search for it.
 */
export function expectInactive(group: GroupActivity): void {
  if (isInactive(group)) return;
  const { groupId, state, members } = group;
  const names = members.map(({ clientId, host }) => `${JSON.stringify(clientId)} at ${host}`);
  const listed = abridged(names, maxNamedMembers);
  const rule = `Assignments can only be reset if the group '${groupId}' is inactive, but the current state is ${state}.`;
  throw new OffsetChangeError('NON_EMPTY_GROUP', names.length === 0 ? rule : `${rule} Members: ${listed}.`);
}

/**
 * Throws if a connected client commits one of the partitions without being a member, as a consumer that uses `assign()` does. A
 * dry run of a live reset finds that out. Apache Kafka has no such request, and other errors are left to the commit that follows.
 */
export async function expectNoStandaloneConsumer(
  cluster: Cluster,
  groupId: string,
  partitions: readonly TopicPartition[],
): Promise<void> {
  const topics = byTopic(partitions).map(([name, ofTopic]) => ({
    name,
    partitions: ofTopic.map(({ partition }) => {
      return { partitionIndex: partition, offset: 0, expectedOffset: liveResetOffsets.any, isFallback: false };
    }),
  }));
  const response = await atCoordinator(cluster, groupId, async (nodeId) => {
    const body = await cluster.callNode(nodeId, apis.resetLiveOffsets, { groupId, validateOnly: true, topics });
    if (coordinatorErrors.has(body.errorCode)) throw new KafkaError(body.errorCode);
    return body;
  }).catch((error: unknown) => {
    if (error instanceof UnsupportedError) return null;
    throw error;
  });
  if (response?.rejection === 'standalone-consumer')
    throw new OffsetChangeError('STANDALONE_CONSUMER', response.errorMessage ?? '');
}

const coordinatorErrors: ReadonlySet<number> = new Set([
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
]);

/**
 * Computes each partition's new offset. If the target is a list of offsets or another group, partitions for which it has no
 * offset are left out.
 */
export async function planOffsetReset(
  cluster: Cluster,
  groupId: string,
  partitions: readonly TopicPartition[],
  target: ResetTarget,
): Promise<PlannedReset[]> {
  const [current, earliest, latest, pointed] = await Promise.all([
    fetchGroupPositions(cluster, groupId).then(byPartition),
    offsetsAt(cluster, partitions, 'earliest'),
    offsetsAt(cluster, partitions, 'latest'),
    pointedOffsets(cluster, partitions, target),
  ]);
  return partitions.flatMap(({ topic, partition }) => {
    const key = partitionKey(topic, partition);
    const newOffset = newOffsetOf(target, {
      name: `${topic}-${partition}`,
      current: current.get(key),
      earliest: earliest.get(key) ?? 0,
      latest: latest.get(key) ?? 0,
      pointed: pointed.get(key),
    });
    return newOffset === undefined ? [] : [{ topic, partition, currentOffset: current.get(key) ?? null, newOffset }];
  });
}

/** Returns one outcome per partition, named "topic-partition". */
export async function applyOffsetReset(
  cluster: Cluster,
  group: GroupActivity,
  plan: readonly PlannedReset[],
): Promise<Outcome[]> {
  const offsets = plan.map(({ topic, partition, newOffset: offset }) => ({ topic, partition, offset }));
  const { groupId, isShare } = group;
  if (isShare) return alterShareOffsets(cluster, groupId, offsets);
  await expectNoStandaloneConsumer(cluster, groupId, offsets);
  return commitOffsets(cluster, groupId, { offsets });
}

interface KnownOffsets {
  readonly name: string;
  readonly current: number | undefined;
  readonly earliest: number;
  readonly latest: number;
  /** The offset that a timestamp, a list of offsets or another group resolves to. */
  readonly pointed: number | undefined;
}

/** Returns the new offset, clamped to the log's range. Undefined if the target does not cover this partition. */
export function newOffsetOf(target: ResetTarget, { name, current, earliest, latest, pointed }: KnownOffsets): number | undefined {
  const within = (offset: number): number => Math.min(Math.max(offset, earliest), latest);
  if (target.kind === 'previewed' && pointed !== undefined && pointed > latest)
    throw new OffsetChangeError('OFFSET_OUT_OF_RANGE', `${name} ends at offset ${latest}, before ${pointed}`);
  switch (target.kind) {
    case 'earliest':
      return earliest;
    case 'latest':
      return latest;
    case 'current':
      return current === undefined ? latest : within(current);
    case 'offset':
      return within(target.offset);
    case 'shift':
      if (current === undefined && target.defaultsToEnd !== true)
        throw new OffsetChangeError('NO_OFFSET', `cannot shift: the group has no committed offset for ${name}`);
      return within((current ?? latest) + target.by);
    case 'timestamp':
      return pointed === undefined || pointed < 0 ? latest : within(pointed);
    case 'offsets':
    case 'previewed':
    case 'group':
      return pointed === undefined ? undefined : within(pointed);
  }
}

async function pointedOffsets(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  target: ResetTarget,
): Promise<Map<string, number>> {
  if (target.kind === 'timestamp') return offsetsAt(cluster, partitions, { timestamp: target.timestamp });
  if (target.kind === 'group') return byPartition(await fetchGroupPositions(cluster, target.groupId));
  return byPartition('offsets' in target ? target.offsets : []);
}

/** Returns the offsets by `partitionKey`. */
export async function offsetsAt(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  at: OffsetSpec,
): Promise<Map<string, number>> {
  const queries = partitions.map(({ topic, partition }) => ({ topic, partition, at }));
  return byPartition(await listOffsets(cluster, queries));
}

function byPartition(offsets: readonly PartitionOffset[]): Map<string, number> {
  return new Map(offsets.map(({ topic, partition, offset }) => [partitionKey(topic, partition), offset]));
}
