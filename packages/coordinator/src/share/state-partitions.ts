/**
 * Initializes a share group's partition state on the share coordinators when a member subscribes, and deletes it with the group
 * or on an operator's request.
 *
 * A partition is recorded as initializing before the request and as initialized after the response, so a new group coordinator
 * retries any whose outcome is unknown. Only initialized partitions are assigned, so such a retry cannot undo any progress.
 */
import { ErrorCode } from '@jackdaw/protocol';
import { GroupChange, submitChange } from '../modern/change.ts';
import { assignedTopicBytes, partitionBytes, reserve } from '../modern/reservation.ts';
import { offsetWeight } from '../offsets/offset-store.ts';
import type { ShardState } from '../shard-state.ts';
import type { NewSharePartition, SharePartition, TryGrow } from '../types.ts';
import type { StatePartitionMetadata, KnownTopic, KnownTopics } from './group-record.ts';
import { type ShareGroup, type ShareChange, isShareGroup } from './group.ts';

/** Marks the subscribed partitions that have no state yet as initializing, and returns them. */
export function applyNewPartitions(state: ShardState, change: ShareChange, tryGrow?: TryGrow): NewSharePartition[] {
  const { topics } = state;
  const { group } = change;
  const { initialized, initializing } = group.extension.statePartitions;
  const missing = new Map<string, KnownTopic>();
  for (const topicName of group.subscribedTopics) {
    const topicId = topics.topicIdOf(topicName);
    if (topicId === null || group.extension.initializingTopicIds.has(topicId)) continue;
    const known = initialized.get(topicId)?.partitions ?? new Set();
    const count = topics.partitionCountOf(topicId);
    if (known.size >= count) continue;
    const partitions = Array.from({ length: count }, (_, partition) => partition).filter((partition) => !known.has(partition));
    missing.set(topicId, { topicName, partitions: new Set(partitions) });
  }
  if (missing.size === 0) return [];
  reserve(tryGrow, sizeOfStatePartitions(group.groupId, without(missing, initializing)));
  markInitializing(change, missing);
  // A new partition of an already initialized topic starts at offset 0, so that no records are missed.
  return [...missing].flatMap(([topicId, { partitions }]) => {
    const startOffset = initialized.has(topicId) ? 0 : -1;
    return Array.from(partitions, (partition) => ({ topicId, partition, stateEpoch: group.epoch, startOffset }));
  });
}

/**
 * Estimates the memory of one share partition. It grows with the length of the group id, which the share coordinator and the
 * partition leader both keep in the partition's key.
 */
export function sizeOfStatePartition(groupId: string): number {
  return 3 * partitionBytes * offsetWeight(groupId);
}

export function sizeOfStatePartitions(groupId: string, topics: KnownTopics): number {
  let bytes = 0;
  for (const { partitions } of topics.values()) bytes += assignedTopicBytes + sizeOfStatePartition(groupId) * partitions.size;
  return bytes;
}

export function markInitializing(change: ShareChange, topics: KnownTopics): void {
  const { initializing, initialized, deleting } = change.group.extension.statePartitions;
  const stillDeleting = new Map([...deleting].filter(([topicId]) => !topics.has(topicId)));
  change.apply({
    kind: 'state-partitions',
    value: { initializing: union(initializing, topics), initialized, deleting: stillDeleting },
  });
}

interface InitializeParams {
  readonly partitions: readonly NewSharePartition[];
  /** Called with an error code for each partition. */
  readonly onDone?: (errorCodes: readonly ErrorCode[]) => void;
}

/** Initializes partitions on the share coordinators and records the successes. The next heartbeat retries the failures. */
export function initializePartitions(state: ShardState, group: ShareGroup, { partitions, onDone }: InitializeParams): void {
  if (partitions.length === 0) return;
  state.shareStates.initialize({
    groupId: group.groupId,
    partitions,
    shouldRetry: () => !isClosed(state, group),
    onDone: (errorCodes) => {
      const done = (): void => onDone?.(errorCodes);
      endInitialization(group, partitions);
      if (isClosed(state, group)) return done();
      const requested = topicsOf(state, partitions);
      const succeeded = topicsOf(
        state,
        partitions.filter((_, i) => errorCodes[i] === ErrorCode.NONE),
      );
      const { initializing, initialized, deleting } = group.extension.statePartitions;
      const value = { initializing: without(initializing, requested), initialized: union(initialized, succeeded), deleting };
      submitStateMetadata(state, group, { value, onDone: done });
    },
  });
}

/** Ends an attempt to initialize the partitions, so that the next heartbeat retries those that still have no state. */
export function endInitialization(group: ShareGroup, partitions: readonly SharePartition[]): void {
  for (const { topicId } of partitions) group.extension.initializingTopicIds.delete(topicId);
}

interface DeleteParams {
  readonly topics: KnownTopics;
  /** Called with an error code for each topic id. */
  readonly onDone: (errorCodes: ReadonlyMap<string, ErrorCode>) => void;
}

/** Deletes the group's state for these topics. They are recorded as deleting until the share coordinators confirm. */
export function deletePartitionState(state: ShardState, group: ShareGroup, { topics, onDone }: DeleteParams): void {
  const errors = new Map<string, ErrorCode>(Array.from(topics.keys(), (topicId) => [topicId, ErrorCode.NONE]));
  if (topics.size === 0) return onDone(errors);
  const isOther = ([topicId]: readonly [string, unknown]): boolean => !topics.has(topicId);
  const { initializing, initialized, deleting } = group.extension.statePartitions;
  const value = {
    initializing: new Map([...initializing].filter(isOther)),
    initialized: new Map([...initialized].filter(isOther)),
    deleting: new Map([...deleting, ...Array.from(topics, ([topicId, { topicName }]) => [topicId, topicName] as const)]),
  };
  const partitions = [...topics].flatMap(([topicId, topic]) =>
    Array.from(topic.partitions, (partition) => ({ topicId, partition })),
  );
  const onDeleted = (errorCodes: readonly ErrorCode[]): void => {
    for (const [i, { topicId }] of partitions.entries()) {
      const errorCode = errorCodes[i] ?? ErrorCode.UNKNOWN_SERVER_ERROR;
      if (errorCode !== ErrorCode.NONE) errors.set(topicId, errorCode);
    }
    if (isClosed(state, group)) return onDone(errors);
    const { deleting: all, ...rest } = group.extension.statePartitions;
    const left = new Map([...all].filter(([topicId]) => errors.get(topicId) !== ErrorCode.NONE));
    submitStateMetadata(state, group, { value: { ...rest, deleting: left }, onDone: () => onDone(errors) });
  };
  submitStateMetadata(state, group, {
    value,
    onDone: (errorCode) => {
      if (errorCode !== ErrorCode.NONE) return onDone(new Map(Array.from(topics.keys(), (topicId) => [topicId, errorCode])));
      const shouldRetry = (): boolean => !isClosed(state, group);
      state.shareStates.delete({ groupId: group.groupId, partitions, shouldRetry, onDone: onDeleted });
    },
  });
}

/** Whether the group has been deleted or its coordinator has resigned. */
function isClosed(state: ShardState, group: ShareGroup): boolean {
  return group.isDead || state.groups.get(group.groupId) !== group;
}

interface StateMetadataChange {
  readonly value: StatePartitionMetadata;
  readonly onDone: (errorCode: ErrorCode) => void;
}

function submitStateMetadata(state: ShardState, group: ShareGroup, { value, onDone }: StateMetadataChange): void {
  const change = new GroupChange(group);
  change.apply({ kind: 'state-partitions', value });
  submitChange(state, change, { onDone });
}

/** Groups partitions by topic, omitting deleted topics. */
export function topicsOf({ topics }: ShardState, partitions: readonly SharePartition[]): KnownTopics {
  const known = new Map<string, { readonly topicName: string; readonly partitions: Set<number> }>();
  for (const { topicId, partition } of partitions) {
    const topicName = topics.topicNameOf(topicId);
    const ofTopic = known.get(topicId);
    if (ofTopic !== undefined) ofTopic.partitions.add(partition);
    else if (topicName !== null) known.set(topicId, { topicName, partitions: new Set([partition]) });
  }
  return known;
}

export function union(some: KnownTopics, others: KnownTopics): KnownTopics {
  const all = new Map(some);
  for (const [topicId, { topicName, partitions }] of others) {
    all.set(topicId, { topicName, partitions: new Set([...(all.get(topicId)?.partitions ?? []), ...partitions]) });
  }
  return all;
}

function without(some: KnownTopics, others: KnownTopics): KnownTopics {
  const rest = [...some].map(([topicId, topic]): [string, KnownTopic] => {
    const gone = others.get(topicId)?.partitions;
    return [
      topicId,
      { ...topic, partitions: new Set([...topic.partitions].filter((partition) => gone?.has(partition) !== true)) },
    ];
  });
  return new Map(rest.filter(([, { partitions }]) => partitions.size > 0));
}

/** Removes deleted topics from all share groups. The share coordinators delete their own state for them. */
export function removeDeletedShareTopics(state: ShardState, topicIds: ReadonlySet<string>): void {
  const isThere = ([topicId]: readonly [string, unknown]): boolean => !topicIds.has(topicId);
  for (const group of [...state.groups.activeGroups()]) {
    if (!isShareGroup(group) || group.isDead) continue;
    const { initializing, initialized, deleting } = group.extension.statePartitions;
    if ([initializing, initialized, deleting].every((topics) => [...topics].every(isThere))) continue;
    const value = {
      initializing: new Map([...initializing].filter(isThere)),
      initialized: new Map([...initialized].filter(isThere)),
      deleting: new Map([...deleting].filter(isThere)),
    };
    submitStateMetadata(state, group, { value, onDone: () => {} });
  }
}
