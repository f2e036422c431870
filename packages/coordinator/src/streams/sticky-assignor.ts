/**
 * The sticky task assignor (KIP-1071): balances tasks over stream threads while moving as little state as it can.
 *
 * An active task stays where it is. Otherwise it goes to a process that has its state, and failing that to the least loaded
 * process. The threads' numbers of active tasks differ by one at most. Each stateful task then gets its standbys in the same way,
 * each in a different process.
 */
import { expectDefined } from '@jackdaw/base';
import TinyQueue from 'tinyqueue';
import type { TaskOffsets } from './group.ts';
import type { TaskRoles } from './member.ts';
import { addTask, eachTask } from './tasks.ts';

export interface StickyInput {
  readonly members: readonly StickyMember[];
  readonly subtopologies: readonly { readonly subtopologyId: string; readonly tasks: number; readonly isStateful: boolean }[];
  readonly standbyReplicas: number;
}

export interface StickyMember {
  readonly memberId: string;
  readonly processId: string;
  /** The member's last target assignment. */
  readonly previous: TaskRoles;
  /** The changelog positions of the state on the member's disk. */
  readonly offsets: TaskOffsets;
}

interface Process {
  readonly index: number;
  readonly threads: Thread[];
  load: number;
  /**
   * Tasks may not divide evenly among threads. This is how many more of the process's threads may take one of the extra active
   * tasks.
   */
  spareSlots: number;
  /** The threads before this index have no room for another task. */
  firstWithRoom: number;
}

interface Thread {
  readonly index: number;
  readonly process: Process;
  readonly active: Map<string, Set<number>>;
  readonly standby: Map<string, Set<number>>;
  load: number;
}

interface Task {
  readonly subtopologyId: string;
  readonly partition: number;
  readonly isStateful: boolean;
  previousOwner: Thread | null;
  /** Other threads that have the task's state, most up to date first. */
  readonly candidates: { readonly thread: Thread; readonly rank: number }[];
  /** The processes that have been assigned the task. The first has the active task. */
  readonly holders: Process[];
}

/** Returns each member's tasks, by member id. */
export function assignSticky(input: StickyInput): Map<string, TaskRoles> {
  const { processes, threads } = threadsOf(input.members);
  if (threads.length === 0) return new Map();
  const tasks = tasksOf(input, threads);
  assignActiveTasks(tasks, processes, threads.length);
  const standbys = Math.min(input.standbyReplicas, processes.length - 1);
  if (standbys > 0) assignStandbyTasks(tasks, processes, { threadCount: threads.length, standbys });
  return new Map(
    input.members.map(({ memberId }, index) => {
      const { active, standby } = expectDefined(threads[index], 'every member is a thread');
      return [memberId, { active, standby }];
    }),
  );
}

function threadsOf(members: readonly StickyMember[]): { processes: Process[]; threads: Thread[] } {
  const processes = new Map<string, Process>();
  const threads = members.map(({ processId }, index): Thread => {
    const process = processes.get(processId) ?? { index, threads: [], load: 0, spareSlots: 0, firstWithRoom: 0 };
    processes.set(processId, process);
    const thread = { index, process, active: new Map(), standby: new Map(), load: 0 };
    process.threads.push(thread);
    return thread;
  });
  return { processes: [...processes.values()], threads };
}

/** Returns the tasks ordered by subtopology, each with the threads that have its state. */
function tasksOf({ members, subtopologies }: StickyInput, threads: readonly Thread[]): Task[] {
  const tasks = new Map<string, Task[]>();
  for (const { subtopologyId, tasks: length, isStateful } of subtopologies) {
    const newTask = (_: unknown, partition: number): Task => {
      return { subtopologyId, partition, isStateful, previousOwner: null, candidates: [], holders: [] };
    };
    tasks.set(subtopologyId, Array.from({ length }, newTask));
  }
  for (const [index, { previous, offsets }] of members.entries()) {
    const thread = expectDefined(threads[index], 'every member is a thread');
    for (const [subtopologyId, partition] of eachTask(previous.active)) {
      const task = tasks.get(subtopologyId)?.[partition];
      if (task !== undefined) task.previousOwner = thread;
    }
    for (const [subtopologyId, partition] of eachTask(previous.standby)) {
      tasks.get(subtopologyId)?.[partition]?.candidates.push({ thread, rank: Number.MAX_VALUE });
    }
    for (const { subtopologyId, partition, offset } of offsets) {
      if (offset >= 0) tasks.get(subtopologyId)?.[partition]?.candidates.push({ thread, rank: offset });
    }
  }
  const all = [...tasks.values()].flat();
  for (const { candidates } of all) if (candidates.length > 1) candidates.sort((a, b) => b.rank - a.rank);
  return all;
}

function assignActiveTasks(tasks: readonly Task[], processes: readonly Process[], threadCount: number): void {
  const share = Math.floor(tasks.length / threadCount);
  let spareSlots = tasks.length % threadCount;
  // Limit each process's share of the extra tasks in proportion to its threads. Otherwise, with fewer tasks than threads, one
  // process could keep them all.
  for (const process of processes) process.spareSlots = Math.ceil((spareSlots * process.threads.length) / threadCount);
  const hasRoom = ({ load, process }: Thread): boolean =>
    load < share || (load === share && spareSlots > 0 && process.spareSlots > 0);
  const keep = (task: Task, thread: Thread | null): void => {
    if (thread === null) return;
    if (thread.load === share) {
      spareSlots--;
      thread.process.spareSlots--;
    }
    place(task, thread);
  };
  // Visit the tasks in partition order, so that a thread that must give up tasks keeps some from each subtopology.
  const byPartition = tasks.toSorted((a, b) => a.partition - b.partition);
  for (const task of byPartition) if (task.previousOwner !== null && hasRoom(task.previousOwner)) keep(task, task.previousOwner);
  for (const task of byPartition) if (task.holders.length === 0) keep(task, findThreadWithState(task, hasRoom));
  placeOnLeastLoaded(tasks, processes, 1);
}

function assignStandbyTasks(
  tasks: readonly Task[],
  processes: readonly Process[],
  { threadCount, standbys }: { readonly threadCount: number; readonly standbys: number },
): void {
  const stateful = tasks.filter(({ isStateful }) => isStateful);
  const maxLoad = Math.ceil((tasks.length + stateful.length * standbys) / threadCount);
  const hasRoom = ({ load }: Thread): boolean => load < maxLoad;
  for (const process of processes) process.firstWithRoom = 0;
  for (const task of stateful.toSorted((a, b) => a.partition - b.partition)) {
    while (task.holders.length <= standbys) {
      const thread = findThreadWithState(task, hasRoom);
      if (thread === null) break;
      place(task, thread);
    }
  }
  placeOnLeastLoaded(stateful, processes, 1 + standbys);
}

/**
 * Finds a thread with room for the task in a process that has the task's state on disk, but has not been assigned the task yet.
 * It prefers the thread that has the state to that thread's siblings.
 */
function findThreadWithState({ previousOwner, candidates, holders }: Task, hasRoom: (thread: Thread) => boolean): Thread | null {
  for (const { thread } of previousOwner === null ? candidates : [{ thread: previousOwner }, ...candidates]) {
    const { process } = thread;
    if (holders.includes(process)) continue;
    if (hasRoom(thread)) return thread;
    for (let sibling; (sibling = process.threads[process.firstWithRoom]) !== undefined; process.firstWithRoom++) {
      if (hasRoom(sibling)) return sibling;
    }
  }
  return null;
}

/** Assigns each task until `copies` processes have it. There must be at least that many processes. */
function placeOnLeastLoaded(tasks: readonly Task[], processes: readonly Process[], copies: number): void {
  const queues = processes.map((process) => ({
    process,
    threads: new TinyQueue([...process.threads], (a, b) => a.load - b.load || a.index - b.index),
  }));
  const byLoad = new TinyQueue(
    [...queues],
    (a, b) =>
      (a.threads.peek()?.load ?? 0) - (b.threads.peek()?.load ?? 0) ||
      a.process.load / a.process.threads.length - b.process.load / b.process.threads.length ||
      a.process.index - b.process.index,
  );
  for (const task of tasks) {
    const visited: typeof queues = [];
    while (task.holders.length < copies) {
      const queue = expectDefined(byLoad.pop(), 'there are enough processes for all copies of a task');
      visited.push(queue);
      if (task.holders.includes(queue.process)) continue;
      const thread = expectDefined(queue.threads.pop(), 'a process has a thread');
      place(task, thread);
      queue.threads.push(thread);
    }
    for (const queue of visited) byLoad.push(queue);
  }
}

/** The first thread to receive a task runs it as active, and later ones as standby. */
function place({ subtopologyId, partition, holders }: Task, thread: Thread): void {
  addTask(holders.length === 0 ? thread.active : thread.standby, subtopologyId, partition);
  holders.push(thread.process);
  thread.load++;
  thread.process.load++;
}
