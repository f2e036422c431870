/**
 * Writes the responses to a stream of records, in record order.
 *
 * The number of in-flight records is limited, and the request is read only as room becomes available. A client that reads no
 * responses for a minute is disconnected.
 */
import type { ServerResponse } from 'node:http';
import type { RequestScope } from '@jackdaw/http';

/** The maximum number of unacknowledged records per request. */
const maxPending = 1_000;
const maxPendingBytes = 4 * 1024 * 1024;
/**
 * The limit on response bytes that the client has not read yet. It fits the responses to 20,000 records, for clients that read
 * only after sending everything.
 */
const maxUnreadBytes = 4 * 1024 * 1024;
const stuckMs = 60_000;
/** The memory that Node allocates for each pending socket write. */
const writeOverheadBytes = 256;

export class OrderedResponses {
  readonly #response: ServerResponse;
  readonly #scope: RequestScope;
  #pending = 0;
  #pendingBytes = 0;
  #last: Promise<void> = Promise.resolve();
  #onRoom: (() => void) | null = null;

  constructor(scope: RequestScope) {
    this.#response = scope.response;
    this.#scope = scope;
    scope.response.on('drain', () => this.#maybeResume());
    scope.onAbort(() => this.#maybeResume());
  }

  /**
   * Reserves memory for the next record. If none is available, first waits until this stream's pending records have completed and
   * released theirs. Throws status 503 if there is still none in time.
   */
  async reserve(bytes: number): Promise<void> {
    if (this.#scope.tryReserve(bytes)) return;
    await this.whenWritten();
    await this.#scope.reserveSoon(bytes);
  }

  /** Queues a response, whose promise must not reject. `reservedBytes` are released once the client has read it. */
  add(result: Promise<string>, reservedBytes: number): void {
    this.#pending++;
    this.#pendingBytes += reservedBytes;
    this.#last = this.#last.then(async () => {
      const text = await result;
      this.#pending--;
      this.#pendingBytes -= reservedBytes;
      const unreadBytes = Math.min(reservedBytes, text.length + writeOverheadBytes);
      this.#scope.release(reservedBytes - unreadBytes);
      // A write after the end would be an uncaught error.
      if (!this.#response.destroyed && !this.#response.writableEnded) {
        this.#response.write(text, () => this.#scope.release(unreadBytes));
      }
      this.#maybeResume();
    });
  }

  /** Resolves when there is room for another record, or the request is aborted. */
  async whenRoom(): Promise<void> {
    if (this.#hasRoom()) return;
    const timer = this.#scope.timers.setTimer(stuckMs, () => this.#response.destroy());
    await new Promise<void>((resolve) => {
      this.#onRoom = resolve;
    });
    timer.cancel();
  }

  /** Resolves when all responses have been written. */
  async whenWritten(): Promise<void> {
    await this.#last;
  }

  #hasRoom(): boolean {
    if (this.#scope.signal.aborted) return true;
    const isUnread = this.#response.writableLength > maxUnreadBytes;
    return this.#pending < maxPending && this.#pendingBytes < maxPendingBytes && !isUnread;
  }

  #maybeResume(): void {
    if (this.#onRoom === null || !this.#hasRoom()) return;
    const resume = this.#onRoom;
    this.#onRoom = null;
    resume();
  }
}
