/**
 * Writes the responses to a stream of records, in record order.
 *
 * The number of in-flight records is limited, and the request is read only as room becomes available. A client that reads no
 * responses for a minute is disconnected.
 */
import type { ServerResponse } from 'node:http';
import type { RequestScope } from '@jackdaw/http';

/** The memory limit for a request's unacknowledged records. It includes their overhead, so it also limits their number. */
const maxPendingBytes = 4 * 1024 * 1024;
/**
 * The limit on response bytes that the client has not read yet. It fits the responses to 20,000 records, for clients that read
 * only after sending everything.
 */
const maxUnreadBytes = 4 * 1024 * 1024;
const stuckMs = 60_000;
/** The memory that Node allocates for each pending socket write. */
const writeOverheadBytes = 256;

export interface PendingResponse {
  /** Released once the client has read the response. */
  readonly reservedBytes: number;
  /** Whether the record's outcome is known. */
  readonly isComplete: boolean;
  /** Called once, when the response is written. */
  toText(): string;
}

export class OrderedResponses {
  readonly #response: ServerResponse;
  readonly #scope: RequestScope;
  readonly #pending: PendingResponse[] = [];
  #pendingBytes = 0;
  #isWriteScheduled = false;
  #onWritten: (() => void) | null = null;
  #onRoom: (() => void) | null = null;

  constructor(scope: RequestScope) {
    this.#response = scope.response;
    this.#scope = scope;
    scope.response.on('drain', () => this.#maybeResume());
    scope.onAbort(() => this.#maybeResume());
  }

  get hasRoom(): boolean {
    const isUnread = this.#response.writableLength > maxUnreadBytes;
    return (this.#pendingBytes < maxPendingBytes && !isUnread) || this.#scope.signal.aborted;
  }

  /**
   * Reserves memory that was not available at once. It first waits until this stream's pending records have completed and
   * released theirs. Throws status 503 if there is still none in time.
   */
  async reserveSoon(bytes: number): Promise<void> {
    await this.whenWritten();
    await this.#scope.reserveSoon(bytes);
  }

  /** Queues a response. If it is not complete yet, the caller must call `onCompleted` once it is. */
  add(pending: PendingResponse): void {
    this.#pending.push(pending);
    this.#pendingBytes += pending.reservedBytes;
    if (pending.isComplete) this.onCompleted();
  }

  onCompleted(): void {
    if (this.#isWriteScheduled) return;
    // A broker acknowledges many records at once, and their responses share one write.
    this.#isWriteScheduled = true;
    queueMicrotask(() => this.#writeCompleted());
  }

  /** Resolves when there is room for another record, or the request is aborted. */
  async whenRoom(): Promise<void> {
    if (this.hasRoom) return;
    const timer = this.#scope.timers.setTimer(stuckMs, () => this.#response.destroy());
    await new Promise<void>((resolve) => {
      this.#onRoom = resolve;
    });
    timer.cancel();
  }

  /** Resolves when all responses have been written. */
  async whenWritten(): Promise<void> {
    if (this.#pending.length > 0) await new Promise<void>((resolve) => (this.#onWritten = resolve));
  }

  #writeCompleted(): void {
    this.#isWriteScheduled = false;
    const firstIncomplete = this.#pending.findIndex(({ isComplete }) => !isComplete);
    const completed = this.#pending.splice(0, firstIncomplete < 0 ? this.#pending.length : firstIncomplete);
    if (completed.length === 0) return;
    const reservedBytes = completed.reduce((sum, pending) => sum + pending.reservedBytes, 0);
    const bytes = Buffer.from(completed.map((pending) => pending.toText()).join(''));
    const unreadBytes = Math.min(reservedBytes, bytes.length + writeOverheadBytes);
    this.#pendingBytes -= reservedBytes;
    this.#scope.release(reservedBytes - unreadBytes);
    // A write after the end would be an uncaught error.
    if (!this.#response.destroyed && !this.#response.writableEnded) {
      this.#response.write(bytes, () => this.#scope.release(unreadBytes));
    }
    if (this.#pending.length === 0) this.#onWritten?.();
    this.#maybeResume();
  }

  #maybeResume(): void {
    if (this.#onRoom === null || !this.hasRoom) return;
    const resume = this.#onRoom;
    this.#onRoom = null;
    resume();
  }
}
