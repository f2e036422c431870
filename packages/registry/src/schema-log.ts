/**
 * Keeps the state of the registry up to date with its topic. A read sees everything that was committed before it. Writes are
 * decided one after another, each on the state after the one before, and are committed together.
 *
 * One loop does both, so the state cannot change during a decision: read the rest of the topic → answer the reads → decide,
 * append and replay each write → wait until they are committed → answer the writes.
 */
import { Slices } from '@jackdaw/base';
import { errorCodes, RegistryError, registryErrors, type Decision, type RegistryState, type Steps } from '@jackdaw/schemas';
import type { RegistryHost } from './host.ts';

/** This broker does not lead the topic, so the write has to go to another one. */
export class NotLeaderError extends Error {
  override readonly name = 'NotLeaderError';
}

export type Decide<Answer> = (state: RegistryState) => Decision<Answer> | Steps<Decision<Answer>>;

interface Write {
  readonly decide: Decide<unknown>;
  readonly resolve: (decision: never) => void;
  readonly reject: (error: Error) => void;
  attempts: number;
}

interface Appended {
  readonly write: Write;
  readonly decision: Decision<unknown>;
  readonly committed: Promise<void>;
}

interface Read {
  readonly ask: (state: RegistryState) => void;
  readonly reject: (error: Error) => void;
}

interface Sizes {
  readonly subjects: number;
  readonly schemas: number;
}

/** Requests that wait for the loop. */
const maxWaiting = 10_000;
/** At the clock, while the topic is read. */
const recordsBetweenLooks = 4;
const maxWritesTogether = 100;
/** After this time, the writes that are decided are committed and answered before the next one is decided. */
const maxTogetherMs = 20;
/** Of all comparisons for one request. */
const maxDecisionMs = 5000;
/** By default a topic accepts batches of 1 MiB. */
const maxRecordBytes = 1_000_000;
/** An attempt fails when somebody else has written to the topic since it was read. */
const maxAttempts = 5;

export class SchemaLog {
  readonly #host: RegistryHost;
  readonly #newState: () => RegistryState;
  #state: RegistryState;
  #next = 0;
  #isRunning = false;
  /** Whether the state has records that are not committed yet. */
  #isAhead = false;
  #sizes: Sizes | null = null;
  #reads: Read[] = [];
  #writes: Write[] = [];

  constructor(host: RegistryHost, newState: () => RegistryState) {
    this.#host = host;
    this.#newState = newState;
    this.#state = newState();
  }

  /** The state as of the last read, for facts that never change, such as ids. Null while some of it is not committed. */
  get known(): RegistryState | null {
    return this.#isAhead ? null : this.#state;
  }

  /** Of the last state that was whole and committed; null before the first one. */
  get sizes(): Sizes | null {
    return this.#sizes;
  }

  /** Calls `question` with a state that has everything committed before this call. The state changes after it returns. */
  read<Answer>(question: (state: RegistryState) => Answer): Promise<Answer> {
    return new Promise<Answer>((resolve, reject) => {
      // Asked at once; what it throws becomes the rejection.
      const ask = (state: RegistryState): void => resolve((async () => question(state))());
      this.#add(this.#reads, { ask, reject });
    });
  }

  /**
   * Resolves when the decision is committed. Rejects with a {@link NotLeaderError} when there is something to write and another
   * broker leads.
   */
  write<Answer>(decide: Decide<Answer>): Promise<Decision<Answer>> {
    return new Promise<Decision<Answer>>((resolve, reject) => this.#add(this.#writes, { decide, resolve, reject, attempts: 0 }));
  }

  /** Finishes the work of a request that changes nothing. Others have their turn between its steps. */
  async finish<Result>(steps: Steps<Result>, owner?: string): Promise<Result> {
    const slices = new Slices('a comparison of schemas', this.#host, { owner });
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      if (slices.spentMs > maxDecisionMs) {
        throw new RegistryError(errorCodes.timeout, `The comparison takes more than ${maxDecisionMs} ms`);
      }
      if (slices.isOver) await new Promise<void>(slices.next);
    }
  }

  #add<Waiting extends Read | Write>(queue: Waiting[], waiting: Waiting): void {
    if (this.#reads.length + this.#writes.length >= maxWaiting) {
      waiting.reject(new RegistryError(errorCodes.timeout, `More than ${maxWaiting} requests wait for the registry`));
      return;
    }
    queue.push(waiting);
    if (!this.#isRunning) void this.#run();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#reads.length + this.#writes.length > 0) {
      const reads = this.#reads;
      const writes = this.#writes.splice(0, maxWritesTogether);
      this.#reads = [];
      try {
        await this.#catchUp();
      } catch (error) {
        for (const { reject } of [...reads, ...writes]) reject(storeError(error));
        continue;
      }
      this.#noteSizes();
      for (const { ask } of reads) ask(this.#state);
      if (writes.length > 0) await this.#writeWhenReady(writes);
    }
    this.#isRunning = false;
  }

  async #catchUp(): Promise<void> {
    const slices = new Slices('schemas of the registry', this.#host);
    let reading = this.#host.read(this.#next);
    for (;;) {
      const read = await reading;
      if (read === null) {
        if (this.#next === 0) throw new Error('it has no start');
        this.#startOver();
        reading = this.#host.read(0);
        continue;
      }
      if (!read.isEnd) {
        // The next records are on their way while these are replayed. That may fail before somebody waits for it.
        reading = this.#host.read(read.next);
        reading.catch(() => undefined);
      }
      let count = 0;
      for (const record of read.records) {
        if (count++ % recordsBetweenLooks === 0 && slices.isOver) await new Promise<void>(slices.next);
        this.#state.replay(record);
      }
      this.#next = read.next;
      if (read.isEnd) return;
    }
  }

  async #writeWhenReady(writes: readonly Write[]): Promise<void> {
    try {
      // This broker may have become the leader just now, and does not know yet whether another registry writes.
      await this.#host.prepareWrite();
    } catch (error) {
      for (const { reject } of writes) reject(error as Error);
      return;
    }
    await this.#writeAll(writes);
  }

  async #writeAll(writes: readonly Write[]): Promise<void> {
    const appended: Appended[] = [];
    const endMs = this.#host.clock.monotonicMs() + maxTogetherMs;
    for (const [i, write] of writes.entries()) {
      const isMoved = !(await this.#append(write, appended));
      if (!isMoved && this.#host.clock.monotonicMs() < endMs) continue;
      this.#writes.unshift(...writes.slice(isMoved ? i : i + 1));
      break;
    }
    try {
      await Promise.all(appended.map(({ committed }) => committed));
      this.#isAhead = false;
      this.#noteSizes();
      for (const { write, decision } of appended) write.resolve(decision as never);
    } catch (error) {
      // The state has records that may not have been committed, so it is read again from the topic.
      this.#startOver();
      for (const { write } of appended) write.reject(storeError(error));
    }
  }

  /** False: somebody else has written to the topic since it was read, and the write has to be decided again. */
  async #append(write: Write, appended: Appended[]): Promise<boolean> {
    try {
      const decision = await this.#decide(write.decide);
      const { records } = decision;
      const reason = records.length === 0 ? null : this.#host.whyReadOnly();
      if (reason !== null) throw registryErrors.notPermitted(reason);
      const committed = records.length === 0 ? Promise.resolve() : this.#host.append(records, this.#next);
      if (committed === null) {
        if (this.#host.leadership() !== 'here') throw new NotLeaderError('another broker leads _schemas');
        if (++write.attempts < maxAttempts) return false;
        throw new RegistryError(
          errorCodes.store,
          `Other writers have changed the topic _schemas during ${maxAttempts} attempts; try again`,
        );
      }
      // It may reject before somebody waits for it.
      committed.catch(() => undefined);
      appended.push({ write, decision, committed });
      this.#isAhead ||= records.length > 0;
      this.#next += records.length;
      for (const record of records) this.#state.replay(record);
    } catch (error) {
      write.reject(error as Error);
    }
    return true;
  }

  async #decide(decide: Decide<unknown>): Promise<Decision<unknown>> {
    const decided = decide(this.#state);
    const decision = 'next' in decided ? await this.finish(decided) : decided;
    for (const { value } of decision.records) {
      if (value !== null && Buffer.byteLength(value) > maxRecordBytes) {
        throw new RegistryError(errorCodes.schemaTooLarge, 'Register operation failed because schema is too large');
      }
    }
    return decision;
  }

  #noteSizes(): void {
    this.#sizes = { subjects: this.#state.subjectCount, schemas: this.#state.contents.size };
  }

  #startOver(): void {
    this.#state = this.#newState();
    this.#next = 0;
    this.#isAhead = false;
  }
}

function storeError(error: unknown): Error {
  const message = error instanceof Error ? error.message : String(error);
  return Object.assign(new RegistryError(errorCodes.store, `The topic _schemas cannot be reached: ${message}`), { cause: error });
}
