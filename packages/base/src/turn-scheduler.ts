/**
 * Shares one event loop among requests and long tasks, so that heartbeats and other users are not delayed (decision 0029).
 *
 * Each turn of the event loop has one deadline. Work that does not fit waits in one of three lanes, which run in this order:
 *
 * 1. `request`: synchronous work, such as starting a Kafka request. It needs no queue while the turn has time left.
 * 2. `step`: work that continues in promise callbacks, such as an HTTP request between two waits, or a TLS handshake.
 * 3. `slice`: one time slice of a long task (`Slices`), or one large request. `urgent` slices get every second turn.
 *
 * A lane runs until the deadline. If it starts late, it moves the deadline to get half a turn, so no lane can starve another.
 * Within a lane, users are served round-robin, so more connections gain a user nothing.
 *
 * Work that overruns the deadline cannot be interrupted, and a client needs many turns to connect or to produce. If each of those
 * turns held another overrun, it would wait for all of them. So a long overrun pauses its user in that lane for half as long.
 */
import type { Clock, Scheduler, Timers } from './clock.ts';
import { RoundRobinQueue } from './round-robin-queue.ts';

/** With all lanes busy, a turn takes twice this long, which is within the goal of 20 ms. */
const turnMs = 8;
/**
 * The shorter turn length that applies while clients are connecting, because Node accepts only one connection per event-loop
 * turn.
 */
const acceptingTurnMs = 1;
const maxStepsPerTurn = 64;
const longOverrunMs = 100;
const maxPauseMs = 500;

/** The clock and scheduler of one event loop. `Platform` implements this interface. Without timers, no user is paused. */
export interface EventLoop {
  readonly clock: Clock;
  readonly scheduler: Pick<Scheduler, 'defer'> & Partial<Timers>;
}

export type LaneName = 'request' | 'step' | 'slice' | 'urgent';

export interface TurnWork {
  /** The user, or an object that identifies one of the broker's own tasks. Those tasks are never paused. */
  readonly owner: string | object;
  /** Orders one owner's work within a lane: a higher priority runs first. The default is 0. */
  readonly priority?: number;
  readonly run: () => void;
}

/** One scheduler per event loop. It cannot be a singleton, because the simulator runs many event loops in one process. */
const schedulers = new WeakMap<EventLoop['scheduler'], TurnScheduler>();

export class TurnScheduler {
  readonly #loop: EventLoop;
  readonly #lanes = { request: new Lane(), step: new Lane(), slice: new Lane(), urgent: new Lane() };
  #deadlineMs = Number.NEGATIVE_INFINITY;
  /** The number of deferred callbacks that have yet to run in the current turn or, between turns, in the next one. */
  #callbacks = 0;
  /** The lane is the last one that has run in this turn, or `none` if the turn is only for requests. */
  #turn: { readonly lengthMs: number; lane: LaneName | 'none' } | null = null;
  /** The step or slice that the previous callback started. */
  #running: { readonly lane: Lane; readonly owner: TurnWork['owner']; readonly startMs: number } | null = null;
  #wasUrgent = false;
  #hasAccepted = false;
  /** Until this time, steps and slices skip every turn that follows an accepted connection. */
  #acceptFirstUntilMs = Number.NEGATIVE_INFINITY;
  #hasRenewedDeadline = false;

  /** Returns the event loop's one scheduler. */
  static of(loop: EventLoop): TurnScheduler {
    let scheduler = schedulers.get(loop.scheduler);
    if (scheduler === undefined) schedulers.set(loop.scheduler, (scheduler = new TurnScheduler(loop)));
    return scheduler;
  }

  private constructor({ clock, scheduler }: EventLoop) {
    this.#loop = { clock, scheduler };
  }

  /**
   * Returns the time by which work that starts now should yield.
   *
   * Observing every event-loop turn would be too costly, so an idle loop keeps an outdated deadline, which this method renews. It
   * does so at most once per turn, and not right after work has overrun the deadline. Without these restrictions, a chain of
   * tasks with one long step each would never yield.
   */
  deadlineAt(nowMs: number): number {
    if (this.#hasRenewedDeadline || this.#turn !== null || nowMs < this.#deadlineMs + turnMs) return this.#deadlineMs;
    this.#hasRenewedDeadline = true;
    this.#loop.scheduler.defer(() => {
      this.#hasRenewedDeadline = false;
    });
    this.#deadlineMs = nowMs + turnMs;
    return this.#deadlineMs;
  }

  /**
   * Returns true if a request may start now; this fast path allocates nothing. Otherwise queues the request and calls `resume`
   * when it may start. A request that `isLong` may take a whole event-loop turn, so it always waits, in the `slice` lane.
   */
  mayBegin(owner: string, resume: () => void, isLong = false): boolean {
    const { request } = this.#lanes;
    if (!isLong && request.size === 0 && !request.isPaused(owner) && this.#nowMs() < this.#deadlineMs) return true;
    this.enqueue(isLong ? 'slice' : 'request', { owner, run: resume });
    return false;
  }

  /** Reports that a request has held the event loop since `startMs`. The scheduler times steps and slices itself. */
  charge(owner: string, startMs: number): void {
    this.#pauseIfLong(this.#lanes.request, owner, this.#nowMs() - startMs);
  }

  /**
   * Queues work in a lane. Lanes need no size limit, because all work belongs to a connection or a task, and those are limited.
   */
  enqueue(lane: LaneName, work: TurnWork): void {
    this.#lanes[lane].add(work);
    this.#scheduleTurn();
  }

  /** Reports that a port has accepted a connection. */
  onAccepted(): void {
    this.#hasAccepted = true;
  }

  /**
   * Schedules the next turn: one deferred callback for each step, one for a slice, and a last one that ends the turn. Separate
   * callbacks let the scheduler time each step, because the step's promise callbacks run before the next deferred callback.
   */
  #scheduleTurn(): void {
    const { request, step } = this.#lanes;
    const starts = Math.min(step.size, maxStepsPerTurn) + (this.#hasSlices ? 1 : 0);
    if (this.#turn !== null || starts + request.size === 0) return;
    for (; this.#callbacks <= starts; this.#callbacks++) this.#loop.scheduler.defer(this.#onCallback);
  }

  readonly #onCallback = (): void => {
    this.#callbacks--;
    try {
      const running = this.#running;
      this.#running = null;
      if (running !== null) this.#pauseIfLong(running.lane, running.owner, this.#nowMs() - running.startMs);
      if (this.#turn === null) this.#beginTurn();
      if (this.#callbacks > 0) this.#startStepOrSlice();
    } finally {
      if (this.#callbacks === 0) this.#endTurn();
    }
  };

  #beginTurn(): void {
    const nowMs = this.#nowMs();
    const lengthMs = this.#hasAccepted ? acceptingTurnMs : turnMs;
    const isForRequests = this.#hasAccepted && nowMs < this.#acceptFirstUntilMs;
    this.#hasAccepted = false;
    this.#turn = { lengthMs, lane: isForRequests ? 'none' : 'request' };
    this.#deadlineMs = nowMs + lengthMs;
    const { request } = this.#lanes;
    do request.shift()?.run();
    while (request.size > 0 && this.#nowMs() < this.#deadlineMs);
  }

  /**
   * Gives connecting clients as much time as the turn's steps and slices have overrun it by, up to one turn. Otherwise the last
   * client of a burst would wait for one overrun per connection ahead of it.
   */
  #endTurn(): void {
    if (this.#turn?.lane === 'step' || this.#turn?.lane === 'slice') {
      const nowMs = this.#nowMs();
      this.#acceptFirstUntilMs = nowMs + Math.min(nowMs - this.#deadlineMs, turnMs);
    }
    this.#turn = null;
    this.#scheduleTurn();
  }

  #startStepOrSlice(): void {
    const turn = this.#turn;
    if (turn === null || turn.lane === 'slice' || turn.lane === 'none') return;
    const { step, slice, urgent } = this.#lanes;
    const startMs = this.#nowMs();
    const isTimeLeft = turn.lane === 'request' || startMs < this.#deadlineMs;
    const isStep = step.size > 0 && isTimeLeft && (this.#callbacks > 1 || !this.#hasSlices);
    if (!isStep && !this.#hasSlices) return;
    if (!isStep) this.#wasUrgent = slice.size === 0 || (urgent.size > 0 && !this.#wasUrgent);
    if (!isStep || turn.lane === 'request') this.#deadlineMs = Math.max(this.#deadlineMs, startMs + turn.lengthMs / 2);
    turn.lane = isStep ? 'step' : 'slice';
    const lane = isStep ? step : this.#wasUrgent ? urgent : slice;
    const work = lane.shift();
    if (work === undefined) return;
    if (lane !== urgent) this.#running = { lane, owner: work.owner, startMs };
    work.run();
  }

  #pauseIfLong(lane: Lane, owner: TurnWork['owner'], spentMs: number): void {
    const { scheduler } = this.#loop;
    // Steps pause their owner after a much shorter overrun. A new HTTP request runs several steps with its address as the owner,
    // and each of them queues behind the steps of all other clients of the same proxy.
    const maxMs = lane === this.#lanes.step ? turnMs : longOverrunMs;
    if (spentMs <= maxMs || typeof owner !== 'string' || lane.isPaused(owner) || scheduler.setTimer === undefined) return;
    lane.pause(owner);
    scheduler.setTimer(Math.min(spentMs / 2, maxPauseMs), () => {
      lane.resume(owner);
      this.#scheduleTurn();
    });
  }

  get #hasSlices(): boolean {
    return this.#lanes.slice.size + this.#lanes.urgent.size > 0;
  }

  #nowMs(): number {
    return this.#loop.clock.monotonicMs();
  }
}

/** The waiting work of one lane. */
class Lane {
  readonly #ready = new RoundRobinQueue<TurnWork['owner'], TurnWork>();
  readonly #paused = new Map<TurnWork['owner'], TurnWork[]>();

  /** Does not count the work of paused users. */
  get size(): number {
    return this.#ready.size;
  }

  isPaused(owner: string): boolean {
    return this.#paused.size > 0 && this.#paused.has(owner);
  }

  add(work: TurnWork): void {
    const { owner, priority = 0 } = work;
    const held = this.#paused.get(owner);
    if (held !== undefined) held.push(work);
    else if (priority === 0) this.#ready.push(owner, work);
    else this.#ready.insert(owner, work, (other) => (other.priority ?? 0) < priority);
  }

  shift(): TurnWork | undefined {
    return this.#ready.shift();
  }

  pause(owner: string): void {
    const held: TurnWork[] = [];
    for (let work = this.#ready.shiftKey(owner); work !== undefined; work = this.#ready.shiftKey(owner)) held.push(work);
    this.#paused.set(owner, held);
  }

  resume(owner: string): void {
    const held = this.#paused.get(owner) ?? [];
    this.#paused.delete(owner);
    for (const work of held) this.add(work);
  }
}
