/**
 * The due offsets of this broker's replicas of delayed topics, on its disks (`delayed-end.ts` says what they are for).
 *
 * One write serves all partitions that have moved since the last. Each log directory has all of them, under the ids of their
 * topics: so a log may move to another disk, and a topic that is created again begins anew. Only a delay makes the file.
 */
import type { Offset, Timer, Timers } from '@jackdaw/base';
import type { LogManager } from '@jackdaw/log';

export interface PartitionId {
  readonly topicId: string;
  readonly partition: number;
}

export interface DueOffsetsOptions {
  readonly logManager: Pick<LogManager, 'dueOffsetsCheckpoint' | 'checkpointDueOffsets'>;
  readonly timers: Timers;
}

/** Between two writes: records may fall due in every millisecond, and the disks have others to sync. */
const pauseMs = 20;
/** After a write that no disk has taken. */
const retryMs = 1_000;

export class DueOffsets {
  readonly #options: DueOffsetsOptions;
  readonly #offsets: Map<string, Offset>;
  /** Who waits for the next write. */
  #waiting = new Map<string, (offset: Offset) => void>();
  #isBusy = false;
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(options: DueOffsetsOptions) {
    this.#options = options;
    this.#offsets = options.logManager.dueOffsetsCheckpoint();
  }

  /** What the disks said at the start, or what was set since. */
  get(id: PartitionId): Offset | null {
    return this.#offsets.get(keyOf(id)) ?? null;
  }

  /** `onStored` is called when the offset is durable, unless another has been set before its write began. */
  set(id: PartitionId, offset: Offset, onStored: (offset: Offset) => void): void {
    this.#offsets.set(keyOf(id), offset);
    this.#waiting.set(keyOf(id), onStored);
    this.#maybeWrite();
  }

  /** It leaves the disks with the next write. */
  delete(id: PartitionId): void {
    if (this.#offsets.delete(keyOf(id))) this.#waiting.delete(keyOf(id));
  }

  /** Forgets the partitions that went while the broker was away. */
  keepOnly(ids: Iterable<PartitionId>): void {
    if (this.#offsets.size === 0) return;
    const kept = new Set(Array.from(ids, keyOf));
    for (const key of this.#offsets.keys()) if (!kept.has(key)) this.#offsets.delete(key);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #maybeWrite(): void {
    if (this.#isBusy || this.#isClosed || this.#waiting.size === 0) return;
    this.#isBusy = true;
    void this.#write();
  }

  async #write(): Promise<void> {
    const { logManager, timers } = this.#options;
    const offsets = new Map(this.#offsets);
    const waiting = this.#waiting;
    this.#waiting = new Map();
    const isStored = await logManager.checkpointDueOffsets(offsets);
    if (this.#isClosed) return;
    for (const [key, onStored] of waiting) {
      if (isStored) onStored(offsets.get(key) ?? 0);
      else if (!this.#waiting.has(key)) this.#waiting.set(key, onStored);
    }
    this.#timer = timers.setTimer(isStored ? pauseMs : retryMs, () => {
      this.#isBusy = false;
      this.#maybeWrite();
    });
  }
}

function keyOf({ topicId, partition }: PartitionId): string {
  return `${topicId}-${partition}`;
}
