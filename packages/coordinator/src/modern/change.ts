/**
 * An atomic change to a modern group, written as one batch of group records.
 *
 * Each record is applied in memory immediately, so later decisions build on it, but responses wait until it is committed. If
 * the log rejects the batch, it does so synchronously, and the change is rolled back before any other request is handled.
 * Kafka's coordinator achieves the same with snapshots of its state.
 */
import { sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { coordinatorErrorOf } from '../append-error.ts';
import { Gate } from '../gate.ts';
import type { Group } from '../group.ts';
import type { ShardState } from '../shard-state.ts';
import type { CoordinatorRecord } from '../types.ts';
import type { ModernGroup } from './group.ts';
import type { GroupSchema, RecordOf } from './schema.ts';

/** Aborts a change that would make its group too large. */
export class GroupLimitError extends Error {
  readonly errorCode: ErrorCode;

  constructor(message: string, errorCode: ErrorCode = ErrorCode.GROUP_MAX_SIZE_REACHED) {
    super(message);
    this.errorCode = errorCode;
  }
}

export class GroupChange<S extends GroupSchema> {
  readonly group: ModernGroup<S>;
  readonly replaced: Group | null;
  readonly records: CoordinatorRecord[];
  /** The record that undoes each applied record. */
  readonly undo: RecordOf<S>[] = [];

  /** `replaced` is an existing group with the same id, which this change deletes. */
  constructor(group: ModernGroup<S>, replaced: Group | null = null) {
    this.group = group;
    this.replaced = replaced;
    this.records = replaced === null ? [] : [...replaced.tombstones()];
  }

  apply(record: RecordOf<S>): void {
    // Encode first, so that an encoding error leaves the group unchanged.
    this.records.push(this.group.definition.encode(this.group.groupId, record));
    this.undo.push(this.group.set(record));
  }

  /** Runs a function that applies records, and rolls the whole change back if it throws. */
  applyAtomically<T>(applyRecords: () => T): T {
    try {
      return applyRecords();
    } catch (error) {
      this.rollBack();
      throw error;
    }
  }

  /** Like `applyAtomically`, but returns a `GroupLimitError` instead of throwing it. */
  applyWithinLimits<T>(applyRecords: () => T): T | GroupLimitError {
    try {
      return this.applyAtomically(applyRecords);
    } catch (error) {
      if (error instanceof GroupLimitError) return error;
      throw error;
    }
  }

  rollBack(): void {
    sometimes('groups: change of a modern group rolled back');
    for (const record of this.undo.toReversed()) this.group.set(record);
    this.group.forgetRemoved();
    // The rolled-back change may have included a check for topic changes or a new assignment. Reset their markers, so that both
    // are redone.
    this.group.seenTopicsVersion = -1;
    this.group.assignedAtMs = null;
    this.group.extension.onRolledBack();
  }
}

export interface ChangeOutcome {
  /** Called when the log has accepted the batch, which may not be committed yet. Not called if it is rejected. */
  readonly onAccepted?: () => void;
  /** Called with NONE or the client's error code, once this change and all earlier ones have completed. */
  readonly onDone: (errorCode: ErrorCode) => void;
}

/** Writes the change. If it is empty, the response still waits for the group's pending changes to commit. */
export function submitChange<S extends GroupSchema>(
  state: ShardState,
  change: GroupChange<S>,
  { onAccepted, onDone }: ChangeOutcome,
): void {
  const { group, records, undo } = change;
  if (records.length === 0) {
    onAccepted?.();
    if (group.pendingChanges.length === 0) onDone(ErrorCode.NONE);
    else state.appends.afterPending((appendError) => onDone(coordinatorErrorOf(appendError)));
    return;
  }
  const before = state.groups.get(group.groupId);
  let isRejected = false;
  const gate = new Gate();
  group.pendingChanges.push(undo);
  state.groups.set(group.groupId, group);
  state.appends.submit({
    records,
    onRejected: () => {
      isRejected = true;
      // If later changes have been submitted, this rejection is not immediate, which means that leadership was lost. Those
      // changes depend on this one, so close the group instead of rolling back.
      if (group.pendingChanges.at(-1) !== undo) return group.close();
      group.pendingChanges.pop();
      change.rollBack();
      if (before === undefined) state.groups.delete(group.groupId);
      else state.groups.set(group.groupId, before);
    },
    onCommitted: () => {
      group.isCommitted = true;
      group.pendingChanges.shift();
      state.groups.markChanged(group.groupId);
    },
    onFailed: () => {},
    onDone: (appendError) => {
      if (appendError !== ErrorCode.NONE) {
        state.onEvent({ kind: 'append-failed', groupId: group.groupId, errorCode: appendError });
      }
      gate.pass(() => onDone(coordinatorErrorOf(appendError)));
    },
  });
  if (!isRejected) {
    group.forgetRemoved();
    change.replaced?.close(ErrorCode.REBALANCE_IN_PROGRESS, state.wallMs);
    emitEvents(state, change);
    onAccepted?.();
  }
  gate.open();
}

function emitEvents<S extends GroupSchema>(state: ShardState, { group, undo }: GroupChange<S>): void {
  const { groupId, members } = group;
  if (undo.some(({ kind }) => kind === 'group')) {
    const reason = "the group's members, subscriptions or topics changed";
    state.onEvent({ kind: 'rebalance-started', groupId, generationId: group.epoch, reason });
    if (members.size === 0) state.onEvent({ kind: 'group-empty', groupId, generationId: group.epoch });
  }
  if (members.size > 0 && undo.some(({ kind }) => kind === 'target-epoch')) {
    state.onEvent({ kind: 'generation-formed', groupId, generationId: group.targetEpoch, members: members.size });
  }
}
