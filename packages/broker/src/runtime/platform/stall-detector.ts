/**
 * Detects event-loop turns that took too long, and reports what ran in them and where the time went.
 *
 * A timer samples every 40 ms (`LoopWatch`). Between samples, work marks its start and end (`base/turns.ts`). Each mark costs a
 * clock read and a comparison, and only the longest interval between marks is kept. That catches every long turn, whether or
 * not its work is named.
 */
import type { TurnWatch, Work } from '@jackdaw/base';
import type { ThreadTimes } from './thread-time.ts';

/** An event-loop turn that blocked all other work. Its parts add up to `heldMs`. */
export interface Stall {
  /** What ran: an API, an HTTP path, a job, a timer or {@link unnamedWork}. `after …` means that work's promise continuations. */
  readonly work: string;
  /** The start of a timer callback's source code, which identifies the timer in the log. */
  readonly source?: string;
  readonly heldMs: number;
  /** This thread's CPU time, excluding garbage collection. */
  readonly computingMs: number;
  readonly garbageMs: number;
  /** The time spent blocked in synchronous disk calls. */
  readonly diskMs: number;
  /** The time spent without a CPU, because the machine was busy or the process was suspended or swapped out. */
  readonly waitingMs: number;
}

/** The clock readings of one sample. */
export interface LoopTimes extends ThreadTimes {
  readonly nowMs: number;
  /** The loop's cumulative time spent waiting for events. */
  readonly idleMs: number;
}

interface Stretch {
  readonly work: Work | null;
  /** The work that ended just before this interval, used to label it if it is unnamed. */
  readonly after: Work | null;
  readonly durationMs: number;
}

const none: Stretch = { work: null, after: null, durationMs: 0 };

/** A stall whose garbage collection time is not known yet. */
interface PendingStall extends Omit<Stall, 'garbageMs'> {
  readonly sinceMs: number;
  readonly untilMs: number;
}

interface Collection {
  readonly startMs: number;
  readonly durationMs: number;
}

export const unnamedWork = 'unnamed';
const maxSourceLength = 60;
/** A turn of at least this length is a stall. */
export const stallMs = 20;

export class StallDetector implements TurnWatch {
  readonly #nowMs: () => number;
  /** The named work that is running, or null if there is none. */
  #work: Work | null = null;
  /** The task that has resumed after an await, and is charged for the event loop time outside any labelled task. */
  #resumed: Work | null = null;
  /** The most recent named work since the last sample. */
  #ended: Work | null = null;
  #markMs: number;
  #longest = none;
  #last: LoopTimes;
  #diskMs = 0;
  /** The garbage collections of the last two sampling intervals. They are reported shortly after they end. */
  #collections: Collection[] = [];
  #pendingStall: PendingStall | null = null;

  constructor(nowMs: () => number, first: LoopTimes) {
    this.#nowMs = nowMs;
    this.#markMs = first.nowMs;
    this.#last = first;
  }

  get isBetweenWorks(): boolean {
    return this.#work === null;
  }

  begin(work: Work): Work | null {
    const outer = this.#work;
    if (outer === null) {
      this.#mark(this.#resumed);
      this.#resumed = null;
      this.#work = work;
      // A timer callback is labeled with its source code until nested work supplies a better name.
    } else if (typeof outer === 'function') this.#work = work;
    return outer;
  }

  end(outer: Work | null): void {
    if (outer !== null) return;
    this.#mark(this.#work);
    this.#work = null;
  }

  resume(work: string): void {
    if (this.#work === null) this.#mark(this.#resumed);
    this.#resumed = work;
  }

  settle(work: string): void {
    if (this.#work !== null) return;
    this.#mark(this.#resumed ?? work);
    this.#resumed = null;
  }

  /** Records the duration of a synchronous disk call. */
  onDisk(durationMs: number): void {
    this.#diskMs += durationMs;
  }

  onGarbageCollection(startMs: number, durationMs: number): void {
    this.#collections.push({ startMs, durationMs });
  }

  /**
   * Takes a sample. Call it between pieces of work, nominally `intervalMs` after the last one. The returned stall is from the
   * previous interval, because its garbage collection time is known only now.
   */
  sample(times: LoopTimes, intervalMs: number): { readonly lagMs: number; readonly stall: Stall | null } {
    this.#mark(this.#work ?? this.#resumed);
    this.#work = null;
    this.#resumed = null;
    const stall = this.#pendingStall === null ? null : withCollections(this.#pendingStall, this.#collections);
    const last = this.#last;
    const elapsedMs = times.nowMs - last.nowMs;
    const lagMs = Math.max(0, elapsedMs - intervalMs);
    // Estimate the stall from both the timer's lag and the longest interval between marks. That interval may include idle time,
    // so it is capped at the busy time. The timer may be late even if no work ran.
    const heldMs = Math.max(lagMs, Math.min(this.#longest.durationMs, elapsedMs - (times.idleMs - last.idleMs)));
    this.#pendingStall = heldMs < stallMs ? null : this.#pendingStallOf(heldMs, times);
    this.#collections = this.#collections.filter(({ startMs }) => startMs >= last.nowMs);
    this.#longest = none;
    this.#ended = null;
    this.#diskMs = 0;
    this.#last = times;
    return { lagMs: heldMs < stallMs ? lagMs : heldMs, stall };
  }

  #mark(work: Work | null): void {
    const nowMs = this.#nowMs();
    const durationMs = nowMs - this.#markMs;
    if (durationMs > this.#longest.durationMs) this.#longest = { work, after: this.#ended, durationMs };
    this.#ended = work ?? this.#ended;
    this.#markMs = nowMs;
  }

  #pendingStallOf(heldMs: number, times: LoopTimes): PendingStall {
    const { nowMs: sinceMs, cpuMs, queuedMs } = this.#last;
    const computingMs = Math.min(heldMs, times.cpuMs - cpuMs);
    const asleepMs = Math.max(0, heldMs - computingMs - (times.queuedMs - queuedMs));
    const diskMs = Math.min(asleepMs, this.#diskMs);
    const waitingMs = heldMs - computingMs - diskMs;
    return { ...labelOf(this.#longest), heldMs, computingMs, diskMs, waitingMs, sinceMs, untilMs: times.nowMs };
  }
}

/** Splits off the garbage collection time. It is scaled by the stall's CPU share, because a collection can be preempted too. */
function withCollections({ sinceMs, untilMs, ...stall }: PendingStall, collections: readonly Collection[]): Stall {
  const { heldMs, computingMs } = stall;
  let collectedMs = 0;
  for (const { startMs, durationMs } of collections) if (startMs >= sinceMs && startMs < untilMs) collectedMs += durationMs;
  const garbageMs = (computingMs * Math.min(heldMs, collectedMs)) / heldMs;
  return { ...stall, garbageMs, computingMs: computingMs - garbageMs };
}

function labelOf({ work, after }: Stretch): Pick<Stall, 'work' | 'source'> {
  const cause = work ?? after;
  if (cause === null) return { work: unnamedWork };
  const prefix = work === null ? 'after ' : '';
  if (typeof cause === 'string') return { work: prefix + cause };
  return { work: `${prefix}timer`, source: cause.toString().replace(/\s+/g, ' ').slice(0, maxSourceLength) };
}
