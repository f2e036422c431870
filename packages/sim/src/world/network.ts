/**
 * The simulated network: the latency between machines, and which links are blocked.
 *
 * It behaves like TCP: bytes arrive in order, or the connection ends. A blocked link holds data until it reopens, as
 * retransmission would, so it appears as silence rather than as an error.
 */
import type { Prng } from '@jackdaw/base';
import type { EventLoop } from '../kernel/event-loop.ts';

export interface NetworkKnobs {
  readonly meanDelayMs: number;
  /** The probability that a message is delayed by up to `stragglerMs`. */
  readonly stragglers: number;
  readonly stragglerMs: number;
}

/** The upper limit on the mean network latency after all faults have ended. */
const calmDelayMs = 1;

export class Network {
  readonly #loop: EventLoop;
  readonly #prng: Prng;
  readonly #knobs: NetworkKnobs;
  /**
   * The blocked links. Each key consists of the sending host and the receiving host, separated by a ">" character. Each value
   * holds the time when the link was blocked and the number of faults that are blocking it.
   */
  readonly #blocked = new Map<string, { readonly sinceMs: number; holders: number }>();
  /** The extra latency of each slow link, in ms. */
  readonly #slow = new Map<string, number>();
  /** The bandwidth of each connection to a host, in bytes per ms. Hosts without an entry have no limit. */
  readonly bandwidths = new Map<string, number>();
  #isHealed = false;
  #hasStragglers = false;
  #openListeners: (() => void)[] = [];
  #blockListeners: ((from: string, to: string) => void)[] = [];

  constructor(loop: EventLoop, prng: Prng, knobs: NetworkKnobs) {
    this.#loop = loop;
    this.#prng = prng;
    this.#knobs = knobs;
  }

  isBlocked(from: string, to: string): boolean {
    return this.#blocked.size > 0 && this.#blocked.has(`${from}>${to}`);
  }

  /** Whether either direction between two hosts is blocked, so that no response can arrive. */
  isSilent(a: string, b: string): boolean {
    return this.isBlocked(a, b) || this.isBlocked(b, a);
  }

  /** Returns the virtual time at which the link was blocked, or null if it is open. */
  blockedSinceMs(from: string, to: string): number | null {
    return this.#blocked.get(`${from}>${to}`)?.sinceMs ?? null;
  }

  get isHealed(): boolean {
    return this.#isHealed;
  }

  /** Blocks a link until a matching call to {@link open}. */
  block(from: string, to: string): void {
    if (from === to) return;
    const known = this.#blocked.get(`${from}>${to}`);
    if (known !== undefined) {
      known.holders++;
      return;
    }
    this.#blocked.set(`${from}>${to}`, { sinceMs: this.#loop.nowMs, holders: 1 });
    for (const listener of this.#blockListeners) listener(from, to);
  }

  open(from: string, to: string): void {
    const known = this.#blocked.get(`${from}>${to}`);
    if (known === undefined || --known.holders > 0) return;
    this.#blocked.delete(`${from}>${to}`);
    this.#notifyOpen();
  }

  /** Enables random long delays. Called once the cluster has started. */
  allowStragglers(): void {
    this.#hasStragglers = true;
  }

  /** Reopens all links and makes them fast for the rest of the run. */
  heal(): void {
    this.#isHealed = true;
    this.#blocked.clear();
    this.#slow.clear();
    this.bandwidths.clear();
    this.#notifyOpen();
  }

  slow(from: string, to: string, extraMs: number): void {
    if (extraMs === 0) this.#slow.delete(`${from}>${to}`);
    else this.#slow.set(`${from}>${to}`, extraMs);
  }

  /** Returns the link's current extra latency, in ms. */
  slowedByMs(from: string, to: string): number {
    return this.#slow.size > 0 ? (this.#slow.get(`${from}>${to}`) ?? 0) : 0;
  }

  /** Samples the one-way latency between two hosts, in ms. */
  delayMs(from: string, to: string): number {
    if (from === to) return 0.02;
    const { meanDelayMs, stragglers, stragglerMs } = this.#knobs;
    if (this.#isHealed) return Math.min(meanDelayMs, calmDelayMs) * (0.5 + this.#prng.float());
    const extra = this.slowedByMs(from, to);
    if (this.#hasStragglers && stragglers > 0 && this.#prng.chance(stragglers)) return extra + this.#prng.float() * stragglerMs;
    return extra + meanDelayMs * (0.5 + this.#prng.float());
  }

  /** Registers a listener that is called whenever a link reopens. */
  onOpen(listener: () => void): void {
    this.#openListeners.push(listener);
  }

  onBlocked(listener: (from: string, to: string) => void): void {
    this.#blockListeners.push(listener);
  }

  #notifyOpen(): void {
    for (const listener of this.#openListeners) listener();
  }
}
