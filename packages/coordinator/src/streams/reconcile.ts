/**
 * Moves a member one step from its current tasks toward its target (KIP-1071; Kafka's CurrentAssignmentBuilder).
 *
 * As in a consumer group, the member first revokes what it must give up, and then receives the tasks that are free. A task is
 * active on one member at most. A process holds a task in one thread at most, because its threads share a state directory.
 *
 * A task that changes its role on the same member is never taken away in between, which would discard its in-memory state: a
 * standby stays until the active task is free, and an active task becomes a standby in the step that revokes it.
 */
import { sometimes } from '@jackdaw/base';
import { isSameOwnedTasks, noTasks, type OwnedTasks, type StreamsProgress, type TaskRoles } from './member.ts';
import { addTask, eachTask, hasTask, someTask } from './tasks.ts';

export interface Goal {
  readonly epoch: number;
  readonly target: TaskRoles;
  /** Whether another member runs the active task, or has not yet confirmed revoking it. */
  readonly isActiveElsewhere: (subtopologyId: string, partition: number) => boolean;
  /** Whether another member of the same process holds the task in any role. */
  readonly isHeldInProcess: (subtopologyId: string, partition: number) => boolean;
  /** The tasks that the member reports as owned, or null if it did not report them. */
  readonly owned: TaskRoles | null;
}

interface MutableTasks {
  readonly active: Map<string, Map<number, number>>;
  readonly standby: Map<string, Set<number>>;
}

/** Computes the member's next assignment state. Returns the same object if nothing changes. */
export function nextProgress(progress: StreamsProgress, goal: Goal): StreamsProgress {
  if (progress.state === 'stable' && progress.memberEpoch === goal.epoch) return progress;
  if (progress.state === 'unrevoked' && !hasReleased(goal.owned, progress)) return progress;
  const next = advance(progress, goal);
  const isSame =
    next.memberEpoch === progress.memberEpoch &&
    next.state === progress.state &&
    isSameOwnedTasks(next.assigned, progress.assigned) &&
    isSameOwnedTasks(next.revoking, progress.revoking);
  return isSame ? progress : next;
}

function advance(progress: StreamsProgress, goal: Goal): StreamsProgress {
  const { assigned, revoking } = splitByTarget(progress.assigned, goal.target);
  if (!hasReleased(goal.owned, { assigned, revoking })) return { ...progress, state: 'unrevoked', assigned, revoking };

  let isWaiting = false;
  for (const task of eachTask(goal.target.active)) {
    if (hasTask(assigned.active, ...task)) continue;
    if (goal.isActiveElsewhere(...task) || goal.isHeldInProcess(...task)) isWaiting = true;
    else activate(assigned, ...task, goal.epoch);
  }
  for (const task of eachTask(goal.target.standby)) {
    if (hasTask(assigned.standby, ...task)) continue;
    if (goal.isHeldInProcess(...task)) isWaiting = true;
    else addTask(assigned.standby, ...task);
  }
  if (isWaiting) sometimes('groups: streams member waits for tasks of others');
  return {
    memberEpoch: goal.epoch,
    previousMemberEpoch: goal.epoch === progress.memberEpoch ? progress.previousMemberEpoch : progress.memberEpoch,
    state: isWaiting ? 'unreleased' : 'stable',
    assigned,
    revoking: noTasks,
  };
}

/**
 * Divides the member's tasks into those that it keeps and those that it must revoke. An active task that becomes a standby is in
 * both: revoked as active, and kept as standby.
 */
function splitByTarget(tasks: OwnedTasks, target: TaskRoles): Record<'assigned' | 'revoking', MutableTasks> {
  const assigned: MutableTasks = { active: new Map(), standby: new Map() };
  const revoking: MutableTasks = { active: new Map(), standby: new Map() };
  for (const [subtopologyId, epochs] of tasks.active) {
    for (const [partition, epoch] of epochs) {
      activate(hasTask(target.active, subtopologyId, partition) ? assigned : revoking, subtopologyId, partition, epoch);
      if (hasTask(target.standby, subtopologyId, partition)) addTask(assigned.standby, subtopologyId, partition);
    }
  }
  for (const task of eachTask(tasks.standby)) {
    const isKept = hasTask(target.standby, ...task) || hasTask(target.active, ...task);
    addTask((isKept ? assigned : revoking).standby, ...task);
  }
  return { assigned, revoking };
}

function activate({ active, standby }: MutableTasks, subtopologyId: string, partition: number, epoch: number): void {
  active.set(subtopologyId, (active.get(subtopologyId) ?? new Map<number, number>()).set(partition, epoch));
  standby.get(subtopologyId)?.delete(partition);
  if (standby.get(subtopologyId)?.size === 0) standby.delete(subtopologyId);
}

/** Whether the member has given up the tasks pending revocation. If it did not report its tasks, assume that it has not. */
function hasReleased(owned: TaskRoles | null, { assigned, revoking }: Record<'assigned' | 'revoking', OwnedTasks>): boolean {
  const isHeld = (...task: [subtopologyId: string, partition: number]): boolean => {
    if (owned === null || hasTask(owned.active, ...task)) return true;
    return hasTask(owned.standby, ...task) && !hasTask(assigned.standby, ...task);
  };
  return !someTask(revoking.active, isHeld) && !someTask(revoking.standby, isHeld);
}
