/**
 * Incrementally matches the cluster's topics against one subscription pattern.
 *
 * ACLs are checked first, so a client cannot spend the broker's time on topics that it may not describe.
 */
import type { TopicResolver } from '../types.ts';
import { compilePattern, type SubscriptionPattern } from './subscription-pattern.ts';

/** Undefined if the client may describe every topic. */
export type MayRead = ((topic: string) => boolean) | undefined;

interface Scan {
  readonly mayRead: MayRead;
  readonly remaining: string[];
  readonly matched: string[];
}

/** The cost of an ACL check and a cache lookup for one topic, and of compiling one step of a pattern, in matching steps. */
const topicSteps = 10;
const compileSteps = 100;
const bytesPerStep = 200;
const bytesPerTopic = 60;
const matchesNothing: SubscriptionPattern = { size: 0, matches: () => false };

export class PatternMatcher {
  readonly #text: string;
  #pattern: SubscriptionPattern | null = null;
  readonly #cache = new Map<string, boolean>();
  /** A scan that starts after the current one. Restarting instead would never finish while topics keep changing. */
  #requested: { readonly mayRead: MayRead } | null = null;
  #scan: Scan | null = null;
  #result: string[] | null = null;

  constructor(text: string) {
    this.#text = text;
  }

  get isIdle(): boolean {
    return this.#requested === null && this.#scan === null && this.#result === null;
  }

  /** Estimated memory. */
  get sizeBytes(): number {
    return bytesPerStep * (this.#pattern?.size ?? 0) + bytesPerTopic * (this.#cache.size + (this.#scan?.remaining.length ?? 0));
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
  advance(topics: Pick<TopicResolver, 'topicNames'>, budget: { steps: number }): void {
    while (budget.steps > 0) {
      this.#scan ??= this.#startScan(topics, budget);
      if (this.#scan === null) return;
      const { mayRead, remaining, matched } = this.#scan;
      const topic = remaining.pop();
      budget.steps -= topicSteps;
      if (topic === undefined) {
        this.#result = matched.sort();
        this.#scan = null;
      } else if (mayRead?.(topic) !== false && this.#matches(topic, budget)) matched.push(topic);
    }
  }

  #startScan(topics: Pick<TopicResolver, 'topicNames'>, budget: { steps: number }): Scan | null {
    if (this.#requested === null) return null;
    const scan = { mayRead: this.#requested.mayRead, remaining: [...topics.topicNames()], matched: [] };
    this.#requested = null;
    budget.steps -= scan.remaining.length;
    // Clear the cache if most of its topics have been deleted.
    if (this.#cache.size > 2 * scan.remaining.length + 100) this.#cache.clear();
    return scan;
  }

  #matches(topic: string, budget: { steps: number }): boolean {
    const cached = this.#cache.get(topic);
    if (cached !== undefined) return cached;
    if (this.#pattern === null) {
      const compiled = compilePattern(this.#text);
      // Another release may have accepted a pattern that this one does not.
      this.#pattern = 'error' in compiled ? matchesNothing : compiled;
      budget.steps -= compileSteps * this.#pattern.size;
    }
    budget.steps -= this.#pattern.size * topic.length;
    const isMatch = this.#pattern.matches(topic);
    this.#cache.set(topic, isMatch);
    return isMatch;
  }
}
