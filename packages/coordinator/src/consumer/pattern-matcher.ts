/**
 * Incrementally matches the cluster's topics against one subscription pattern.
 *
 * ACLs are checked first, so a client cannot spend the broker's time on topics that it may not describe.
 */
import type { TopicResolver, TryGrow } from '../types.ts';
import type { PendingMatch, StepBudget } from './pattern-program.ts';
import { compilePattern, type SubscriptionPattern } from './subscription-pattern.ts';

/** The matching budget of one uninterrupted call, which takes a few milliseconds. */
export const maxStepsPerCall = 100_000;

/** Checks whether the client may describe a topic. Undefined if the client may describe every topic. */
export type MayRead = ((topic: string) => boolean) | undefined;

interface Scan {
  readonly mayRead: MayRead;
  readonly remaining: string[];
  readonly matched: string[];
  /** The interrupted match against the last topic in `remaining`, which the next call resumes. Null if there is none. */
  pending: PendingMatch | null;
}

/**
 * Costs that are charged to the matching budget, in steps. `topicSteps` is for one topic's ACL check and cache lookup, and
 * `compileSteps` is for compiling one unit of a pattern's size.
 */
const topicSteps = 50;
const compileSteps = 100;
const bytesPerTopic = 60;
const matchesNothing: SubscriptionPattern = { size: 0, sizeBytes: 0, match: () => () => false };

export class PatternMatcher {
  readonly #text: string;
  #pattern: SubscriptionPattern | null;
  readonly #cache = new Map<string, boolean>();
  /**
   * A requested scan, which starts once the current scan has finished. If each request restarted the scan, none would finish
   * while topics keep changing.
   */
  #requested: { readonly mayRead: MayRead } | null = null;
  #scan: Scan | null = null;
  #result: string[] | null = null;
  #reservedTopics = 0;

  /** Without `compiled`, the pattern is compiled when it is first needed. */
  constructor(text: string, compiled: SubscriptionPattern | null = null) {
    this.#pattern = compiled;
    this.#text = text;
  }

  get isIdle(): boolean {
    return !this.isScanning && this.#result === null;
  }

  get isScanning(): boolean {
    return this.#requested !== null || this.#scan !== null;
  }

  /** Estimated memory. */
  get sizeBytes(): number {
    return (this.#pattern?.sizeBytes ?? 0) + bytesPerTopic * Math.max(this.#cache.size, this.#reservedTopics);
  }

  /** Reserves the memory for a scan of this many topics. Returns null, or the error message from `tryGrow`. */
  tryReserve(topics: number, tryGrow: TryGrow | undefined): string | null {
    const bytes = bytesPerTopic * (topics - this.#reservedTopics);
    const message = bytes > 0 ? (tryGrow?.(bytes) ?? null) : null;
    if (message === null) this.#reservedTopics = topics;
    return message;
  }

  requestScan(mayRead: MayRead): void {
    this.#requested = { mayRead };
  }

  /** Returns and clears the sorted matches of the last finished scan, or null if there are none to collect. */
  takeResult(): string[] | null {
    const result = this.#result;
    this.#result = null;
    return result;
  }

  /** Works until all requested scans are finished or `budget` is used up. */
  advance(topics: Pick<TopicResolver, 'topicNames'>, budget: StepBudget): void {
    while (budget.steps > 0) {
      this.#scan ??= this.#startScan(topics, budget);
      if (this.#scan === null) return;
      const { mayRead, remaining, matched } = this.#scan;
      const topic = remaining.at(-1);
      if (topic === undefined) {
        this.#result = matched.sort();
        this.#scan = null;
        continue;
      }
      const isMatch = mayRead?.(topic) !== false && this.#matches(this.#scan, topic, budget);
      if (isMatch === null) return;
      if (isMatch) matched.push(topic);
      remaining.pop();
      this.#scan.pending = null;
      budget.steps -= topicSteps;
    }
  }

  #startScan(topics: Pick<TopicResolver, 'topicNames'>, budget: StepBudget): Scan | null {
    if (this.#requested === null) return null;
    const scan = { mayRead: this.#requested.mayRead, remaining: [...topics.topicNames()], matched: [], pending: null };
    this.#requested = null;
    budget.steps -= scan.remaining.length;
    // Clear the cache if most of its topics have been deleted.
    if (this.#cache.size > 2 * scan.remaining.length + 100) this.#cache.clear();
    return scan;
  }

  /** Returns whether the topic matches the pattern, or null if the budget ran out before the match finished. */
  #matches(scan: Scan, topic: string, budget: StepBudget): boolean | null {
    const cached = this.#cache.get(topic);
    if (cached !== undefined) return cached;
    if (this.#pattern === null) {
      const compiled = compilePattern(this.#text);
      // A stored pattern may have been accepted by another release, but fail to compile in this one. It then matches no topics.
      this.#pattern = 'error' in compiled ? matchesNothing : compiled;
      budget.steps -= compileSteps * Math.max(this.#pattern.size, this.#text.length);
    }
    scan.pending ??= this.#pattern.match(topic);
    const isMatch = scan.pending(budget);
    if (isMatch !== null) this.#cache.set(topic, isMatch);
    return isMatch;
  }
}
