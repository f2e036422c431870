/**
 * Advances a modern group's epochs: the group epoch when members or topics change, and the target epoch with each assignment.
 */
import type { ShardState } from '../shard-state.ts';
import type { GroupChange } from './change.ts';
import type { AssignmentInputs } from './group-record.ts';
import type { ModernGroup } from './group.ts';
import { metadataHashOf } from './metadata-hash.ts';
import type { GroupSchema } from './schema.ts';

/** Whether the subscribed topics have changed since the last epoch bump. */
export function haveTopicsChanged<S extends GroupSchema>(state: ShardState, group: ModernGroup<S>): boolean {
  const { version } = state.topics;
  if (group.seenTopicsVersion === version) return false;
  if (metadataHashOf(group, state) !== group.metadataHash) return true;
  group.seenTopicsVersion = version;
  return false;
}

/** Bumps the group epoch if forced to, or if the metadata of the subscribed topics has changed. */
export function maybeBumpEpoch<S extends GroupSchema>(
  state: ShardState,
  change: GroupChange<S>,
  { isForced, inputs }: { readonly isForced: boolean; readonly inputs?: AssignmentInputs },
): void {
  const { group } = change;
  const { version } = state.topics;
  if (!isForced && group.seenTopicsVersion === version) return;
  const metadataHash = metadataHashOf(group, state);
  group.seenTopicsVersion = version;
  if (isForced || metadataHash !== group.metadataHash) {
    change.apply({ kind: 'group', value: { epoch: group.epoch + 1, metadataHash, inputs } });
  }
}

/**
 * Whether the target assignment is out of date and may be recomputed. That happens at most once per `assignmentIntervalMs`, so
 * that a burst of joins shares one computation (KIP-1263).
 */
export function isAssignmentDue<S extends GroupSchema>(state: ShardState, group: ModernGroup<S>): boolean {
  const { epoch, targetEpoch, assignedAtMs } = group;
  if (targetEpoch >= epoch) return false;
  const { assignmentIntervalMs } = group.definition.configOf(state, group.groupId);
  return assignedAtMs === null || state.deadlines.nowMs >= assignedAtMs + assignmentIntervalMs;
}

/** Stores an assignor's result, keyed by member id, as the target assignment for the current group epoch. */
export function applyTargets<S extends GroupSchema>(
  state: ShardState,
  change: GroupChange<S>,
  targets: ReadonlyMap<string, S['target']>,
): void {
  const { group } = change;
  const { emptyTarget, isSameTarget } = group.definition;
  for (const { memberId, target } of [...group.members.values()]) {
    const next = targets.get(memberId) ?? emptyTarget;
    if (!isSameTarget(target, next)) change.apply({ kind: 'target', memberId, value: next });
  }
  change.apply({ kind: 'target-epoch', value: { epoch: group.epoch, timestampMs: state.wallMs } });
  group.assignedAtMs = state.deadlines.nowMs;
}
