/**
 * The state shared by a group shard's operations, and their common helpers.
 *
 * An operation is a function of this state and a request. It persists changes by submitting records to `appends`, and must not
 * reveal them to clients before they are committed.
 */
import type { Limits } from '@jackdaw/base';
import type { ErrorCode } from '@jackdaw/protocol';
import type { AppendQueue } from './append-queue.ts';
import { ClassicGroup } from './classic/group.ts';
import type { Deadlines } from './deadlines.ts';
import type { GroupTable } from './group-table.ts';
import type { Group } from './group.ts';
import type { TopicHashes } from './modern/metadata-hash.ts';
import type { OffsetJumps } from './offsets/offset-jumps.ts';
import type { OffsetStore } from './offsets/offset-store.ts';
import type { StandaloneConsumers } from './offsets/standalone-consumers.ts';
import type { TransactionalOffsets } from './offsets/transactional-offsets.ts';
import type { Reply } from './shard-api.ts';
import type {
  AddedPartitionsMode,
  ConsumerGroupConfig,
  GroupConfig,
  GroupEvent,
  RequestContext,
  ShareGroupConfig,
  ShareStatePort,
  StreamsGroupConfig,
  TopicResolver,
} from './types.ts';

export interface ShardState {
  readonly config: GroupConfig;
  readonly addedPartitions: () => AddedPartitionsMode;
  readonly limits: Limits;
  readonly consumerConfigOf: (groupId: string) => ConsumerGroupConfig;
  readonly shareConfigOf: (groupId: string) => ShareGroupConfig;
  readonly streamsConfigOf: (groupId: string) => StreamsGroupConfig;
  readonly shareStates: ShareStatePort;
  readonly newUuid: () => string;
  readonly topics: TopicResolver;
  readonly topicHashes: TopicHashes;
  readonly onEvent: (event: GroupEvent) => void;
  readonly groups: GroupTable;
  readonly offsets: OffsetStore;
  /** The offsets in open transactions. */
  readonly transactions: TransactionalOffsets;
  /** The live resets that are in progress, by group id. */
  readonly liveResets: Map<string, PendingLiveReset>;
  readonly jumps: OffsetJumps;
  readonly standaloneConsumers: StandaloneConsumers;
  readonly deadlines: Deadlines;
  readonly appends: AppendQueue;
  /** The wall-clock time of the current call. */
  wallMs: number;
  trustedWallMs: number;
  /** The wall-clock time at which the shard became active. */
  loadedAtMs: number;
  /** Set when an outdated offset is found, and cleared by a search that finds none. */
  mayHaveOutdatedOffsets: boolean;
}

export interface PendingLiveReset {
  /** The partitions for which new transactions may not commit, as `topic-partition`. */
  readonly heldPartitions: ReadonlySet<string>;
  readonly fail: (errorCode: ErrorCode) => void;
}

/** A request with its context and reply callback. */
export interface Call<Request, Response> {
  readonly request: Request;
  readonly context: RequestContext;
  readonly reply: Reply<Response>;
}

/** Returns the classic group with this id. A group of another type is treated as missing. */
export function classicGroup(state: ShardState, groupId: string): ClassicGroup | undefined {
  const group = state.groups.get(groupId);
  return group instanceof ClassicGroup ? group : undefined;
}

/** Adds a new, empty classic group. The caller must write the record that persists it. */
export function createGroup(state: ShardState, groupId: string): ClassicGroup {
  const group = new ClassicGroup({ groupId, wallMs: state.wallMs, deadlines: state.deadlines });
  state.groups.set(groupId, group);
  return group;
}

/** Returns how many members a group may have, given the maximum that its type's config sets. */
export function maxMembersOf(state: ShardState, configured: number): number {
  return Math.min(configured, state.limits.valueOf('groupMembers'));
}

/** Removes a group and fails its pending requests with the error. */
export function dropGroup(state: ShardState, group: Group, errorCode: ErrorCode): void {
  group.close(errorCode, state.wallMs);
  if (state.groups.active(group.groupId) === group) state.groups.delete(group.groupId);
}
