/**
 * Compacts empty groups and their offsets, and updates the memory that is charged to each group.
 *
 * Applications that choose a new group id for each start leave tens of thousands of empty groups.
 * Share groups and streams groups are not compacted: they have work in flight while they are empty, and their ids are stable.
 */
import { expectDefined } from '@jackdaw/base';
import type { Task } from './background-tasks.ts';
import { ClassicGroup } from './classic/group.ts';
import { consumerProtocolType } from './consumer-protocol.ts';
import { consumerGroupDefinition } from './consumer/definition.ts';
import { decodeConsumerGroupRecord } from './consumer/group-record-codec.ts';
import { isConsumerGroup } from './consumer/group.ts';
import type { Deadlines } from './deadlines.ts';
import { sizeOfGroup } from './group-size.ts';
import type { IdleGroup } from './group-table.ts';
import type { Group } from './group.ts';
import { ModernGroup } from './modern/group.ts';
import { updateDormancy } from './offsets/retention.ts';
import { charBytes, Packer, Unpacker } from './packing.ts';
import type { ShardState } from './shard-state.ts';
import type { CoordinatorRecord, GroupMemberView } from './types.ts';

/** Compacts and measures the groups that have changed. */
export function* settleGroups(state: ShardState): Task {
  for (const groupId of state.groups.takeChanged()) {
    if (state.groups.isDormant(groupId)) updateDormancy(state, groupId);
    const group = state.groups.active(groupId);
    if (group !== undefined && canCompact(group)) state.groups.setIdle(new PackedGroup(group, state.deadlines));
    // Do not pack the offsets of a group with an open transaction. Committing the transaction needs the log order of the group's
    // offsets, and packing discards it.
    const hasIdleOffsets = (group?.members.size ?? 0) === 0 && !state.transactions.hasGroup(groupId);
    const packedOffsets = hasIdleOffsets ? state.offsets.pack(groupId) : 0;
    // This call only reports the member count to the `groupMembers` limit, for its metric and warning. The result is ignored.
    state.limits.admits('groupMembers', group?.members.size ?? 0);
    state.groups.resize(groupId, sizeOfGroup(state, groupId));
    yield 1 + (packedOffsets + (group?.members.size ?? 0)) / 8;
  }
}

/** Whether no timer, append or request refers to the group. */
function canCompact(group: Group): boolean {
  if (!group.isUnused()) return false;
  // Do not compact a consumer group that has Kafka 4.0's subscription metadata record. That record can be encoded only as a
  // tombstone, so packing would lose it.
  if (isConsumerGroup(group)) return group.extension.patterns.size === 0 && !group.extension.hasOldTopics;
  if (!(group instanceof ClassicGroup)) return false;
  const hasTimers = group.joinDeadline.isArmed() || group.syncDeadline.isArmed();
  return group.isCommitted && group.pendingWrites === 0 && !hasTimers;
}

/** The measured fixed memory of an idle group: its object, its memory account and their entries in the group table. */
const idleGroupBytes = 350;
const noMembers: ReadonlyMap<string, GroupMemberView> = new Map();
const noTopics: ReadonlySet<string> = new Set();

class PackedGroup implements IdleGroup {
  readonly groupId: string;
  readonly type: Group['type'];
  readonly generationId: number;
  readonly #deadlines: Deadlines;
  /**
   * The group's state, packed into one string: the protocol type, the last subscription, a classic group's state timestamp, and
   * the group's records.
   */
  readonly #packed: string;

  constructor(group: Group, deadlines: Deadlines) {
    this.groupId = group.groupId;
    this.type = group.type;
    this.generationId = group.generationId;
    this.#deadlines = deadlines;
    const packer = new Packer().text(group.protocolType ?? '').number(group.lastSubscribedTopics?.size ?? -1);
    for (const topic of group.lastSubscribedTopics ?? []) packer.text(topic);
    if (group instanceof ClassicGroup) packer.number(group.stateTimestampMs ?? -1);
    for (const { key, value } of group.snapshotRecords()) {
      packer.bytes(key).bytes(expectDefined(value, 'a snapshot has no tombstones'));
    }
    this.#packed = packer.finish();
  }

  get state(): string {
    return 'Empty';
  }

  get committedState(): string {
    return 'Empty';
  }

  get isCommitted(): boolean {
    return true;
  }

  get members(): ReadonlyMap<string, GroupMemberView> {
    return noMembers;
  }

  get protocolType(): string | null {
    return readProtocolType(new Unpacker(this.#packed));
  }

  get subscribedTopics(): ReadonlySet<string> | null {
    return this.protocolType === consumerProtocolType ? noTopics : null;
  }

  get lastSubscribedTopics(): ReadonlySet<string> | null {
    const unpacker = new Unpacker(this.#packed);
    readProtocolType(unpacker);
    return readTopics(unpacker);
  }

  get sizeBytes(): number {
    // The id counts twice, because the group's memory account may hold a separate copy of the string.
    return idleGroupBytes + 2 * charBytes(this.groupId) + charBytes(this.#packed);
  }

  restore(): Group {
    const unpacker = new Unpacker(this.#packed);
    const protocolType = readProtocolType(unpacker);
    const lastSubscribedTopics = readTopics(unpacker);
    const group = this.type === 'classic' ? this.#restoreClassic(unpacker, protocolType) : this.#restoreConsumer(unpacker);
    group.lastSubscribedTopics = lastSubscribedTopics;
    return group;
  }

  #restoreClassic(unpacker: Unpacker, protocolType: string | null): ClassicGroup {
    const { groupId, generationId } = this;
    const wallMs = unpacker.number();
    const group = new ClassicGroup({ groupId, wallMs: wallMs === -1 ? null : wallMs, deadlines: this.#deadlines });
    const record = unpacker.hasMore ? readRecord(unpacker) : null;
    group.onLoaded({ generationId, protocolType, protocolName: null, leaderId: null, record });
    return group;
  }

  #restoreConsumer(unpacker: Unpacker): Group & { lastSubscribedTopics: Set<string> | null } {
    const group = new ModernGroup(this.groupId, consumerGroupDefinition);
    while (unpacker.hasMore) {
      group.set(expectDefined(decodeConsumerGroupRecord(readRecord(unpacker)), 'a consumer group packs its own records').record);
    }
    group.isCommitted = true;
    return group;
  }
}

function readProtocolType(unpacker: Unpacker): string | null {
  const text = unpacker.text();
  return text === '' ? null : text;
}

function readTopics(unpacker: Unpacker): Set<string> | null {
  const length = unpacker.number();
  return length < 0 ? null : new Set(Array.from({ length }, () => unpacker.text()));
}

function readRecord(unpacker: Unpacker): CoordinatorRecord {
  return { key: unpacker.bytes(), value: unpacker.bytes() };
}
