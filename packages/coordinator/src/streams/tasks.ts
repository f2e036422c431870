/**
 * Operations on sets of tasks, with or without assignment epochs, and their conversion to the lists in messages and records.
 */
import type { Tasks } from './member.ts';

export type AnyTasks = ReadonlyMap<string, ReadonlySet<number> | ReadonlyMap<number, number>>;

export interface ListedTasks {
  readonly subtopologyId: string;
  readonly partitions: readonly number[];
}

export function* eachTask(tasks: AnyTasks): Generator<readonly [subtopologyId: string, partition: number]> {
  for (const [subtopologyId, partitions] of tasks) for (const partition of partitions.keys()) yield [subtopologyId, partition];
}

export function hasTask(tasks: AnyTasks, subtopologyId: string, partition: number): boolean {
  return tasks.get(subtopologyId)?.has(partition) === true;
}

export function someTask(tasks: AnyTasks, predicate: (subtopologyId: string, partition: number) => boolean): boolean {
  for (const task of eachTask(tasks)) if (predicate(...task)) return true;
  return false;
}

export function addTask(tasks: Map<string, Set<number>>, subtopologyId: string, partition: number): void {
  tasks.set(subtopologyId, (tasks.get(subtopologyId) ?? new Set<number>()).add(partition));
}

/** Returns the tasks in sorted order. */
export function listOfTasks(tasks: AnyTasks): { subtopologyId: string; partitions: number[] }[] {
  return Array.from(tasks, ([subtopologyId, partitions]) => ({
    subtopologyId,
    partitions: [...partitions.keys()].sort((a, b) => a - b),
  })).sort((a, b) => (a.subtopologyId < b.subtopologyId ? -1 : 1));
}

/** Merges the lists. A subtopology may occur more than once. */
export function tasksOfLists(...lists: readonly (readonly ListedTasks[])[]): Tasks {
  const tasks = new Map<string, Set<number>>();
  for (const { subtopologyId, partitions } of lists.flat()) {
    for (const partition of partitions) addTask(tasks, subtopologyId, partition);
  }
  return tasks;
}
