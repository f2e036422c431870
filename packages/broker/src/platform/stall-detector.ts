/**
 * Finds the turns of the event loop that took too long, and says what ran in them and where the time went.
 *
 * A timer looks every 20 ms (`LoopWatch`). Between two looks, work leaves marks (`base/turns.ts`): a start and an end cost a
 * look at the clock and a comparison, and only the longest stretch is remembered. A turn cannot end between two marks that are
 * far apart, so no long one is missed, whether its work has a name or not.
 */
import type { TurnWatch, Work } from '@jackdaw/base';
import type { ThreadTimes } from './thread-time.ts';

/** A turn of the event loop in which everybody else had to wait. The parts add up to the whole. */
export interface Stall {
  /** What ran: an API, an HTTP path, a job, a timer. `after …` is what its promises have let go on. {@link unnamedWork}. */
  readonly work: string;
  readonly heldMs: number;
  /** CPU time of this thread, but for the next. */
  readonly computingMs: number;
  readonly garbageMs: number;
  /** Asleep in calls to a disk that did not answer at once. */
  readonly diskMs: number;
  /** The machine was busy with others, or the process was stopped or swapped out. */
  readonly waitingMs: number;
}

/** What the clocks say at one look. */
export interface LoopTimes extends ThreadTimes {
  readonly nowMs: number;
  /** For how long the loop has waited for events, in all. */
  readonly idleMs: number;
}

interface Stretch {
  readonly work: Work | null;
  /** What ended right before, when this has no name. */
  readonly after: Work | null;
  readonly durationMs: number;
}

const none: Stretch = { work: null, after: null, durationMs: 0 };

/** A stall of which nobody knows yet how much was garbage collection. */
interface Suspect extends Omit<Stall, 'garbageMs'> {
  readonly sinceMs: number;
  readonly untilMs: number;
}

interface Collection {
  readonly startMs: number;
  readonly durationMs: number;
}

export const unnamedWork = 'unnamed';
const maxSourceLength = 60;
/** From here on a turn is a stall. */
export const stallMs = 20;

export class StallDetector implements TurnWatch {
  readonly #nowMs: () => number;
  /** What runs now and has a name; null between two named pieces of work. */
  #work: Work | null = null;
  /** Whose unnamed time this is, as far as that is known. */
  #resumed: Work | null = null;
  /** The last named work since the last look. */
  #ended: Work | null = null;
  #markMs: number;
  #longest = none;
  #last: LoopTimes;
  #diskMs = 0;
  /** Of garbage, since the look before the last one: they are told a moment after they end. */
  #collections: Collection[] = [];
  #suspect: Suspect | null = null;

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
      // A timer's callback is only called by its source until something inside says better what it is.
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

  /** A synchronous call to the disk took so long. */
  onDisk(durationMs: number): void {
    this.#diskMs += durationMs;
  }

  onGarbageCollection(startMs: number, durationMs: number): void {
    this.#collections.push({ startMs, durationMs });
  }

  /**
   * To be called between two pieces of work, `intervalMs` after the last look if all is well. Returns the stall that ended before
   * that look: what it spent on garbage is known only now.
   */
  look(times: LoopTimes, intervalMs: number): { readonly lagMs: number; readonly stall: Stall | null } {
    this.#mark(this.#work ?? this.#resumed);
    this.#work = null;
    this.#resumed = null;
    const stall = this.#suspect === null ? null : withCollections(this.#suspect, this.#collections);
    const last = this.#last;
    const elapsedMs = times.nowMs - last.nowMs;
    const lagMs = Math.max(0, elapsedMs - intervalMs);
    // A stretch may have begun with a wait for events, and the loop may have been late without any work.
    const heldMs = Math.max(lagMs, Math.min(this.#longest.durationMs, elapsedMs - (times.idleMs - last.idleMs)));
    this.#suspect = heldMs < stallMs ? null : this.#suspectOf(heldMs, times);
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

  #suspectOf(heldMs: number, times: LoopTimes): Suspect {
    const { nowMs: sinceMs, cpuMs, queuedMs } = this.#last;
    const computingMs = Math.min(heldMs, times.cpuMs - cpuMs);
    const asleepMs = Math.max(0, heldMs - computingMs - (times.queuedMs - queuedMs));
    const diskMs = Math.min(asleepMs, this.#diskMs);
    const waitingMs = heldMs - computingMs - diskMs;
    return { work: nameOf(this.#longest), heldMs, computingMs, diskMs, waitingMs, sinceMs, untilMs: times.nowMs };
  }
}

/** The parts of `stall` are those of its time, and a collection is interrupted like everything else. */
function withCollections({ sinceMs, untilMs, ...stall }: Suspect, collections: readonly Collection[]): Stall {
  const { heldMs, computingMs } = stall;
  let collectedMs = 0;
  for (const { startMs, durationMs } of collections) if (startMs >= sinceMs && startMs < untilMs) collectedMs += durationMs;
  const garbageMs = (computingMs * Math.min(heldMs, collectedMs)) / heldMs;
  return { ...stall, garbageMs, computingMs: computingMs - garbageMs };
}

function nameOf({ work, after }: Stretch): string {
  if (work !== null) return textOf(work);
  return after === null ? unnamedWork : `after ${textOf(after)}`;
}

/** A callback without a better name: the beginning of its source, as in `timer () => this.#beat()`. */
function textOf(work: Work): string {
  return typeof work === 'string' ? work : `timer ${work.toString().replace(/\s+/g, ' ').slice(0, maxSourceLength)}`;
}
