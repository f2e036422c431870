/**
 * Tracks the members that hold each task, including tasks pending revocation, so that none is assigned before it is released.
 */
import type { StreamsProgress } from './member.ts';
import { eachTask } from './tasks.ts';

export interface TaskHolder {
  readonly memberId: string;
  readonly isActive: boolean;
}

export class TaskHolders {
  readonly #holders = new Map<string, Map<number, readonly TaskHolder[]>>();

  of(subtopologyId: string, partition: number): readonly TaskHolder[] {
    return this.#holders.get(subtopologyId)?.get(partition) ?? [];
  }

  /** Updates the table after a member's assignment changes from `before` to `after`. */
  move(memberId: string, before: StreamsProgress, after: StreamsProgress): void {
    for (const tasks of [before.assigned.active, before.assigned.standby, before.revoking.active, before.revoking.standby]) {
      for (const task of eachTask(tasks)) {
        const others = this.of(...task).filter((holder) => holder.memberId !== memberId);
        this.#set(...task, others);
      }
    }
    const asActive = { memberId, isActive: true };
    const asStandby = { memberId, isActive: false };
    for (const { active, standby } of [after.assigned, after.revoking]) {
      for (const task of eachTask(active)) this.#set(...task, this.of(...task).concat(asActive));
      for (const task of eachTask(standby)) this.#set(...task, this.of(...task).concat(asStandby));
    }
  }

  #set(subtopologyId: string, partition: number, holders: readonly TaskHolder[]): void {
    const ofSubtopology = this.#holders.get(subtopologyId) ?? new Map<number, readonly TaskHolder[]>();
    if (holders.length === 0) ofSubtopology.delete(partition);
    else ofSubtopology.set(partition, holders);
    if (ofSubtopology.size === 0) this.#holders.delete(subtopologyId);
    else this.#holders.set(subtopologyId, ofSubtopology);
  }
}
