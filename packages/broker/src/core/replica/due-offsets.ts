/**
 * Persists the due offsets of this broker's replicas of delayed topics (see `delivery-delay.ts`).
 *
 * One write covers all partitions that changed since the last. Every log directory stores all offsets, keyed by topic id, so
 * that a log can move between disks and a recreated topic starts fresh. The file exists only if some topic has a delay.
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

/** The minimum interval between writes. Records may become due every millisecond, and the disks have other data to sync. */
const minWriteIntervalMs = 20;
/** The backoff after a write that failed on all disks. */
const retryMs = 1_000;

export class DueOffsets {
  readonly #options: DueOffsetsOptions;
  readonly #offsets: Map<string, Offset>;
  /** The callbacks that are waiting for the next write. */
  #waiting = new Map<string, (offset: Offset) => void>();
  #isBusy = false;
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(options: DueOffsetsOptions) {
    this.#options = options;
    this.#offsets = options.logManager.dueOffsetsCheckpoint();
  }

  /** Returns the latest due offset, as set or as loaded at startup. */
  get(id: PartitionId): Offset | null {
    return this.#offsets.get(keyOf(id)) ?? null;
  }

  /** Sets a due offset. `onStored` is called once it is durable, unless it is superseded before its write starts. */
  set(id: PartitionId, offset: Offset, onStored: (offset: Offset) => void): void {
    this.#offsets.set(keyOf(id), offset);
    this.#waiting.set(keyOf(id), onStored);
    this.#maybeWrite();
  }

  /** Removes a partition's offset. The next write removes it from disk. */
  delete(id: PartitionId): void {
    if (this.#offsets.delete(keyOf(id))) this.#waiting.delete(keyOf(id));
  }

  /** Drops the offsets of partitions that were removed while the broker was down. */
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
    this.#timer = timers.setTimer(isStored ? minWriteIntervalMs : retryMs, () => {
      this.#isBusy = false;
      this.#maybeWrite();
    });
  }
}

function keyOf({ topicId, partition }: PartitionId): string {
  return `${topicId}-${partition}`;
}
