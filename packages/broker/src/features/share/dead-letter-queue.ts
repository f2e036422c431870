/** A share partition's records that wait to be dead-lettered. Each is archived only after its copy has been written (D15). */
import type { Timers } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { DeadLetters } from '@jackdaw/share';
import { sleep } from '../../runtime/time/sleep.ts';
import type { DeadLetterWriter } from './dead-letter-writer.ts';
import { retryBackoffMs } from './persister-errors.ts';
import type { SharePartitionAccess } from './share-partition-context.ts';

export class DeadLetterQueue {
  readonly #partition: SharePartitionAccess;
  readonly #writer: DeadLetterWriter;
  readonly #timers: Timers;
  /** In arrival order. */
  readonly #unwritten: DeadLetters[] = [];
  #isWriting = false;

  constructor(partition: SharePartitionAccess, writer: DeadLetterWriter, timers: Timers) {
    this.#partition = partition;
    this.#writer = writer;
    this.#timers = timers;
  }

  get isIdle(): boolean {
    return !this.#isWriting;
  }

  /** The number of dead-letter records written so far, and the number still pending. */
  get counts(): { readonly written: number; readonly waiting: number } {
    const waiting = this.#unwritten.reduce((sum, { firstOffset, lastOffset }) => sum + lastOffset - firstOffset + 1, 0);
    return { written: this.#writer.written, waiting };
  }

  /** Takes the state's new dead letters, and starts to write them. */
  send(): void {
    for (const range of this.#partition.state()?.takeDeadLetters() ?? []) this.#unwritten.push(range);
    if (this.#unwritten.length > 0 && !this.#isWriting) void this.#writeAll();
  }

  async #writeAll(): Promise<void> {
    this.#isWriting = true;
    while (this.#unwritten.length > 0 && this.#partition.state() !== null) {
      // Ranges are written together, because each round reads the log and rewrites the share state.
      const next = ascendingPrefix(this.#unwritten);
      await this.#writer.write(next, (part) => this.#archive(part));
      // Archive any remaining records, which no longer need to be dead-lettered.
      await this.#archive(next);
      this.#unwritten.splice(0, next.length);
    }
    this.#isWriting = false;
    this.#partition.maybeEnd();
  }

  async #archive(deadLetters: readonly DeadLetters[]): Promise<void> {
    const { state } = this.#partition;
    for (let write = state()?.archive(deadLetters) ?? null; write !== null; write = state()?.archive(deadLetters) ?? null) {
      if ((await this.#partition.write(write)) === ErrorCode.NONE) return;
      await sleep(this.#timers, retryBackoffMs);
    }
  }
}

function ascendingPrefix(ranges: readonly DeadLetters[]): DeadLetters[] {
  const end = ranges.findIndex(({ firstOffset }, i) => i > 0 && firstOffset <= (ranges[i - 1] as DeadLetters).lastOffset);
  return ranges.slice(0, end === -1 ? ranges.length : end);
}
