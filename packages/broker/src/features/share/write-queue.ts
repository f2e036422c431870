/**
 * Serializes the state writes of one share partition. One write is in flight at a time, and writes queued in the meantime are
 * merged into the next.
 *
 * This keeps updates in order, and needs few writes even if members acknowledge one record at a time.
 */
import type { SharePartitionKey, SharePersister, ShareWrite } from '@jackdaw/share';
import { ErrorCode } from '@jackdaw/protocol';

interface QueuedWrite {
  readonly write: ShareWrite;
  readonly settle: (errorCode: ErrorCode) => void;
}

export class WriteQueue {
  readonly #persister: SharePersister;
  readonly #key: SharePartitionKey;
  readonly #leaderEpoch: number;
  #waiting: QueuedWrite[] = [];
  #isWriting = false;

  constructor(
    persister: SharePersister,
    { key, leaderEpoch }: { readonly key: SharePartitionKey; readonly leaderEpoch: number },
  ) {
    this.#persister = persister;
    this.#key = key;
    this.#leaderEpoch = leaderEpoch;
  }

  get isIdle(): boolean {
    return !this.#isWriting;
  }

  /** Resolves to the persister's error code. */
  write(write: ShareWrite): Promise<ErrorCode> {
    return new Promise((settle) => {
      this.#waiting.push({ write, settle });
      if (!this.#isWriting) void this.#writeAll();
    });
  }

  async #writeAll(): Promise<void> {
    this.#isWriting = true;
    while (this.#waiting.length > 0) {
      const together = this.#waiting;
      this.#waiting = [];
      const { write: newest } = together.at(-1) as QueuedWrite;
      const batches = together.flatMap(({ write }) => write.batches);
      const lockHolders = together.findLast(({ write }) => write.lockHolders !== undefined)?.write.lockHolders ?? null;
      const errorCode = await this.#send({ ...newest, batches, lockHolders });
      for (const { settle } of together) settle(errorCode);
    }
    this.#isWriting = false;
  }

  async #send(write: ShareWrite): Promise<ErrorCode> {
    try {
      return await this.#persister.write(this.#key, { ...write, leaderEpoch: this.#leaderEpoch });
    } catch {
      return ErrorCode.UNKNOWN_SERVER_ERROR;
    }
  }
}
