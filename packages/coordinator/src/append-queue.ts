/**
 * Tracks in-flight appends. No change becomes visible, and no response is sent, until its records are committed.
 *
 * Results are applied in append order, even if they arrive out of order, so an older commit never overwrites a newer one. A
 * client waits at most `commitTimeoutMs`, but its append stays queued and still takes effect if it commits later. This
 * corresponds to the deferred events of Kafka's CoordinatorRuntime.
 */
import { sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { Deadline, Deadlines } from './deadlines.ts';
import type { Append, CoordinatorRecord, TransactionPart } from './types.ts';

export interface Write {
  readonly records: readonly CoordinatorRecord[];
  /** The transaction that the records belong to, if any. */
  readonly transaction?: TransactionPart;
  /** Called as soon as the log rejects the append, before anything else is submitted. `onFailed` follows in append order. */
  readonly onRejected?: () => void;
  /** Called when the records are committed, to apply them to the state. */
  readonly onCommitted: () => void;
  /** Called when the append has failed for good, to discard its pending state. */
  readonly onFailed: () => void;
  /**
   * Called exactly once, with NONE, the append's error or REQUEST_TIMED_OUT. Except after a timeout, it is called after
   * `onCommitted` or `onFailed`.
   */
  readonly onDone: (errorCode: ErrorCode) => void;
}

interface Pending {
  readonly write: Write;
  readonly timeout: Deadline;
  /** The append's error code, or null while it is in flight. */
  result: ErrorCode | null;
  isCompleted: boolean;
  /** A barrier appends nothing and takes the result of the preceding append. */
  isBarrier: boolean;
}

function nothing(): void {}

export class AppendQueue {
  readonly #append: Append;
  readonly #deadlines: Deadlines;
  readonly #timeoutMs: number;
  #pending: Pending[] = [];
  #isDraining = false;
  #isClosed = false;

  constructor(options: { readonly append: Append; readonly deadlines: Deadlines; readonly timeoutMs: number }) {
    this.#append = options.append;
    this.#deadlines = options.deadlines;
    this.#timeoutMs = options.timeoutMs;
  }

  get size(): number {
    return this.#pending.length;
  }

  /** Whether a failed append is still queued behind appends that have no result yet. */
  get hasFailedAppends(): boolean {
    return this.#pending.some(({ result }) => result !== null && result !== ErrorCode.NONE);
  }

  submit(write: Write): void {
    const pending = this.#enqueue(write);
    const onResult = (errorCode: ErrorCode): void => {
      if (this.#isClosed) return;
      if (pending.result === null && errorCode !== ErrorCode.NONE) write.onRejected?.();
      pending.result ??= errorCode;
      this.#drain();
    };
    if (write.transaction === undefined) this.#append(write.records, onResult);
    else this.#append(write.records, onResult, write.transaction);
  }

  /** Calls back once all appends submitted so far have completed, with the last one's result or REQUEST_TIMED_OUT. */
  afterPending(callback: (errorCode: ErrorCode) => void): void {
    if (this.#pending.length === 0) {
      callback(ErrorCode.NONE);
      return;
    }
    sometimes('groups: response waits for pending appends');
    this.#enqueue({ records: [], onCommitted: nothing, onFailed: nothing, onDone: callback }).isBarrier = true;
  }

  /** Fails all pending appends with this error and ignores later results. Called when the coordinator resigns. */
  close(errorCode: ErrorCode): void {
    this.#isClosed = true;
    const pending = this.#pending;
    if (pending.length > 0) sometimes('groups: coordinator resigned with appends open');
    this.#pending = [];
    for (const each of pending) this.#complete(each, errorCode);
  }

  #enqueue(write: Write): Pending {
    const timeout = this.#deadlines.create(() => {
      sometimes('groups: append timed out');
      this.#complete(pending, ErrorCode.REQUEST_TIMED_OUT);
    });
    const pending: Pending = { write, timeout, result: null, isCompleted: false, isBarrier: false };
    timeout.arm(this.#timeoutMs);
    this.#pending.push(pending);
    return pending;
  }

  #drain(): void {
    // Do not re-enter. A callback may submit an append that completes synchronously, and the loop that is already running will
    // process it.
    if (this.#isDraining) return;
    this.#isDraining = true;
    let done = 0;
    let result: ErrorCode | null = null;
    try {
      for (;;) {
        const first = this.#pending[done];
        if (first === undefined) break;
        if (!first.isBarrier) result = first.result;
        if (result === null) break;
        done++;
        if (result === ErrorCode.NONE) first.write.onCommitted();
        else first.write.onFailed();
        this.#complete(first, result);
      }
    } finally {
      // Remove the processed entries even if a callback throws, so that later appends still take effect.
      this.#pending.splice(0, done);
      this.#isDraining = false;
    }
  }

  #complete(pending: Pending, errorCode: ErrorCode): void {
    if (pending.isCompleted) return;
    pending.isCompleted = true;
    pending.timeout.cancel();
    pending.write.onDone(errorCode);
  }
}
