/**
 * Runs work for as long as this broker leads a partition. A task belongs to one leader epoch: it is aborted when the epoch ends,
 * even if this broker stays the leader, and a new task starts from what the log and the metadata say.
 */
import type { PartitionLeader } from '@jackdaw/replication';
import type { Partition, PartitionListener } from '../../core/replica/partition.ts';

export interface Leadership {
  readonly replica: Partition;
  readonly leader: PartitionLeader;
}

export interface LeaderTask {
  /** Called when the high watermark or the visible end advances. */
  onHighWatermark?(): void;
  onLogStart?(): void;
  /** Called synchronously when the task must stop. Pending work must check for that after every await. */
  abort(): void;
}

/** Ties a task to a current leadership. Returns a function that detaches a task that ends early, without aborting it. */
export function runWhileLeader({ replica, leader }: Leadership, task: LeaderTask): () => void {
  const detach = (): void => replica.unlisten(listener);
  const listener: PartitionListener = {
    onHighWatermark: () => task.onHighWatermark?.(),
    onLogStart: () => task.onLogStart?.(),
    onRoleChanged: () => {
      if (replica.leader === leader) return;
      detach();
      task.abort();
    },
  };
  replica.listen(listener);
  return detach;
}

export interface LeaderTasksOptions<Key, Task> {
  /** Returns null if the topic needs no task. If the key changes, the topic's tasks are aborted and started again. */
  readonly keyOf: (topicName: string) => Key | null;
  readonly start: (leadership: Leadership, key: Key) => Task;
}

/** Keeps one task running for each partition that this broker leads, in the topics that use a feature. */
export class LeaderTasks<Key, Task extends LeaderTask> {
  readonly #options: LeaderTasksOptions<Key, Task>;
  readonly #running = new Map<Partition, { readonly key: Key; readonly task: Task; readonly detach: () => void }>();
  #isClosed = false;

  constructor(options: LeaderTasksOptions<Key, Task>) {
    this.#options = options;
  }

  /** Returns null unless the partition has a task on this broker. */
  get(replica: Partition): Task | null {
    return this.#running.get(replica)?.task ?? null;
  }

  *entries(): Generator<readonly [Partition, Task]> {
    for (const [replica, { task }] of this.#running) yield [replica, task];
  }

  /** Starts or aborts the partition's task. The broker calls this after each change of its role or its topic's config. */
  refresh(replica: Partition): void {
    const { leader } = replica;
    const key = leader === null || this.#isClosed ? null : this.#options.keyOf(replica.topicName);
    if (this.#running.get(replica)?.key === key) return;
    this.#abort(replica);
    if (leader === null || key === null) return;
    const task = this.#options.start({ replica, leader }, key);
    const detach = runWhileLeader(
      { replica, leader },
      {
        onHighWatermark: () => task.onHighWatermark?.(),
        onLogStart: () => task.onLogStart?.(),
        abort: () => this.#abort(replica),
      },
    );
    this.#running.set(replica, { key, task, detach });
  }

  /** Refreshes the partitions that have a task. A feature calls this when its keys change for a reason of its own. */
  refreshRunning(): void {
    for (const replica of [...this.#running.keys()]) this.refresh(replica);
  }

  close(): void {
    this.#isClosed = true;
    this.refreshRunning();
  }

  #abort(replica: Partition): void {
    const running = this.#running.get(replica);
    if (running === undefined) return;
    this.#running.delete(replica);
    running.detach();
    running.task.abort();
  }
}
