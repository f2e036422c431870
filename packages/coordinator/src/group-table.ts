/**
 * A shard's groups by id, with the memory that each is charged.
 *
 * An empty group is kept as a compact `IdleGroup` (`idle-groups.ts`), and becomes a full group again when a request may change
 * it. The table remembers which groups have changed, so that only those are measured and compacted.
 */
import { expectDefined } from '@jackdaw/base';
import type { Group } from './group.ts';
import { newAccount, type Account, type Growth, type ShardMemory } from './state-memory.ts';
import type { GroupView } from './types.ts';

/** The properties that can be read from any group, including an idle one in its compact form. */
export type GroupOutline = GroupView & Pick<Group, 'type' | 'isCommitted' | 'committedState'>;

export interface IdleGroup extends GroupOutline {
  readonly sizeBytes: number;
  /** Rebuilds the full group from this compact form, as a new object. */
  restore(): Group;
}

export class GroupTable {
  readonly #groups = new Map<string, Group | IdleGroup>();
  /** The entries of `#groups` that are not idle. */
  readonly #active = new Map<string, Group>();
  /** The ids of the groups that are not dormant (`offsets/retention.ts`). */
  readonly #recentIds = new Set<string>();
  /** The memory charged to each group id. An id can have an account but no group while its first offsets are being written. */
  readonly #accounts = new Map<string, Account>();
  readonly #memory: ShardMemory;
  #changed = new Set<string>();
  #idleConsumerGroups = 0;

  constructor(memory: ShardMemory) {
    this.#memory = memory;
  }

  get size(): number {
    return this.#groups.size;
  }

  get idleCount(): number {
    return this.#groups.size - this.#active.size;
  }

  get idleConsumerGroupCount(): number {
    return this.#idleConsumerGroups;
  }

  get changedCount(): number {
    return this.#changed.size;
  }

  has(groupId: string): boolean {
    return this.#groups.has(groupId);
  }

  /** Returns the group for a caller that may change it. */
  get(groupId: string): Group | undefined {
    const stored = this.#groups.get(groupId);
    if (stored === undefined || !isIdle(stored)) return stored;
    const group = stored.restore();
    this.set(groupId, group);
    return group;
  }

  /** Returns the group for reading. An idle group stays compact, and the result is a copy. */
  peek(groupId: string): Group | undefined {
    const stored = this.#groups.get(groupId);
    return stored !== undefined && isIdle(stored) ? stored.restore() : stored;
  }

  /** Returns the group unless it is idle. */
  active(groupId: string): Group | undefined {
    return this.#active.get(groupId);
  }

  outline(groupId: string): Group | IdleGroup | undefined {
    return this.#groups.get(groupId);
  }

  set(groupId: string, group: Group): void {
    this.#countIdle(groupId, -1);
    if (!this.#groups.has(groupId)) this.#recentIds.add(groupId);
    this.#groups.set(groupId, group);
    this.#active.set(groupId, group);
    this.markChanged(groupId);
  }

  /** Replaces an active group with its compact form. */
  setIdle(group: IdleGroup): void {
    this.#groups.set(group.groupId, group);
    this.#active.delete(group.groupId);
    this.#countIdle(group.groupId, 1);
  }

  delete(groupId: string): void {
    this.#countIdle(groupId, -1);
    this.#groups.delete(groupId);
    this.#recentIds.delete(groupId);
    this.#active.delete(groupId);
    this.markChanged(groupId);
  }

  ids(): Iterable<string> {
    return this.#groups.keys();
  }

  outlines(): Iterable<GroupOutline> {
    return this.#groups.values();
  }

  /** Yields the groups that are not dormant, without visiting the others. */
  *recentOutlines(): Generator<GroupOutline> {
    for (const groupId of this.#recentIds) yield expectDefined(this.#groups.get(groupId), 'a recent group is in the table');
  }

  isDormant(groupId: string): boolean {
    return !this.#recentIds.has(groupId) && this.#groups.has(groupId);
  }

  setDormant(groupId: string, isDormant: boolean): void {
    if (isDormant) this.#recentIds.delete(groupId);
    else if (this.#groups.has(groupId)) this.#recentIds.add(groupId);
  }

  activeGroups(): Iterable<Group> {
    return this.#active.values();
  }

  markChanged(groupId: string): void {
    this.#changed.add(groupId);
  }

  /** Returns the ids that have changed since the last call. */
  takeChanged(): ReadonlySet<string> {
    const changed = this.#changed;
    this.#changed = new Set();
    return changed;
  }

  /**
   * Charges the additional memory to the group. Returns null on success, or the error message if a memory limit would be
   * exceeded.
   */
  tryGrow(groupId: string, growth: Growth): string | null {
    if (growth.bytes <= 0) return null;
    const account = this.#accounts.get(groupId) ?? newAccount();
    const error = this.#memory.tryGrow(account, growth);
    if (error !== null) return error;
    this.#accounts.set(groupId, account);
    this.markChanged(groupId);
    return null;
  }

  /** Sets the memory charged to the group to its measured size. */
  resize(groupId: string, bytes: number): void {
    const account = this.#accounts.get(groupId) ?? newAccount();
    this.#memory.resize(account, bytes);
    if (bytes === 0) this.#accounts.delete(groupId);
    else this.#accounts.set(groupId, account);
  }

  releaseMemory(): void {
    this.#memory.close();
  }

  #countIdle(groupId: string, change: 1 | -1): void {
    const stored = this.#groups.get(groupId);
    if (stored?.type === 'consumer' && isIdle(stored)) this.#idleConsumerGroups += change;
  }
}

export function isIdle(group: Group | IdleGroup): group is IdleGroup {
  return 'restore' in group;
}
