/**
 * Runs all work on the regular expressions of clients: subscriptions, the gateway's `topic_pattern` and ListTransactions.
 *
 * A task is a generator whose steps take a few milliseconds. Tasks run in time slices, which are shared round-robin between
 * users, so a user gains no time by using more connections, groups or patterns.
 */
import { FairSemaphore, Slices, type Denial, type EventLoop, type Ledger, type Permit } from '@jackdaw/base';

/** The most tasks that one user may have running. Each holds a compiled pattern in memory, so further tasks are queued. */
const maxRunningPerUser = 256;
const maxRunning = 4_096;

export const tooManyPatternsMessage =
  'more regular expressions are waiting to be matched than max.connections allows; retry later or use simpler ones';

export type PatternOutcome<T> = { readonly kind: 'done'; readonly value: T } | { readonly kind: 'cancelled' | 'rejected' };

export interface PatternTaskOptions {
  readonly owner: string;
  /** Checked before each step. */
  readonly isCancelled?: () => boolean;
}

export class PatternScheduler {
  readonly #loop: EventLoop;
  readonly #slots: FairSemaphore;
  readonly #backgroundKeys = new Set<string>();

  /**
   * The wait queue is as long as the broker's connection limit. Every connection can thus have a task waiting, and only clients
   * that disconnect and leave tasks behind can fill the queue.
   */
  constructor(loop: EventLoop, connections: Pick<Ledger, 'capacity'>) {
    this.#loop = loop;
    this.#slots = new FairSemaphore(maxRunning, {
      maxPerOwner: maxRunningPerUser,
      reserve: maxRunningPerUser,
      get maxWaiting() {
        return connections.capacity;
      },
    });
  }

  /** Runs `steps` to the end. */
  async run<T>(steps: Iterator<void, T>, { owner, isCancelled }: PatternTaskOptions): Promise<PatternOutcome<T>> {
    const permit = await new Promise<Permit | Denial>((resolve) => this.#slots.acquire({ owner, amount: 1 }, resolve));
    if (typeof permit === 'string') return { kind: 'rejected' };
    // A separate owner, so that the user's fetches do not queue behind these slices.
    const slices = new Slices('regular expressions', this.#loop, { owner: `patterns of ${owner}` });
    try {
      for (;;) {
        if (slices.isOver) await new Promise<void>(slices.next);
        if (isCancelled?.() === true) return { kind: 'cancelled' };
        const result = steps.next();
        if (result.done === true) return { kind: 'done', value: result.value };
      }
    } finally {
      permit.release();
    }
  }

  /**
   * Starts a task that no client waits for, unless one with this key is running or half of the slots are in use. The other half
   * is left to requests.
   */
  runInBackground(steps: Iterator<void, void>, owner: string, key: string): void {
    const { ledger } = this.#slots;
    const held = ledger.usedBy(owner);
    const isBusy = held > 0 && (held >= maxRunningPerUser / 2 || ledger.used >= maxRunning / 2);
    if (isBusy || this.#backgroundKeys.has(key)) return;
    this.#backgroundKeys.add(key);
    void this.run(steps, { owner }).finally(() => this.#backgroundKeys.delete(key));
  }
}
