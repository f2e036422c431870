/** A job whose acquisition lock this worker holds, from the fetch until the leader confirms its acknowledgement. */
import type { AcknowledgeType, AcquiredRecord } from '@jackdaw/client';

export type JobOutcome = Exclude<AcknowledgeType, 'renew'>;

interface Lock {
  /** When the lock was acquired or last renewed. */
  readonly sinceMs: number;
  /** The group's lock duration when the lock was acquired or last renewed. */
  readonly durationMs: number;
}

export class HeldJob {
  readonly acquired: AcquiredRecord;
  lock: Lock;
  /** Null while the handler is running. */
  outcome: JobOutcome | null = null;
  #lostBecause: Error | undefined;
  /** Created on first use, because most handlers never look at their signal. */
  #controller: AbortController | undefined;

  constructor(acquired: AcquiredRecord, lock: Lock) {
    this.acquired = acquired;
    this.lock = lock;
  }

  /** Identifies the record, which may be acquired again while an earlier attempt is still running. */
  get key(): string {
    const { sharePartition, record } = this.acquired;
    return `${sharePartition.topicId}/${record.partition}/${record.offset}`;
  }

  /** Aborted when the lock is lost. */
  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.#lostBecause !== undefined) this.#controller.abort(this.#lostBecause);
    return this.#controller.signal;
  }

  onLockLost(reason: Error): void {
    this.#lostBecause = reason;
    this.#controller?.abort(reason);
  }
}
