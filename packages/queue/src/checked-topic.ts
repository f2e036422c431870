/** A topic to which jobs are added. It is checked before its first use, and again now and then in case it has been replaced. */
import type { Clock } from '@jackdaw/base';
import type { TopicMetadata } from '@jackdaw/client';

const recheckIntervalMs = 10_000;

export class CheckedTopic {
  readonly #clock: Clock;
  readonly #find: () => Promise<TopicMetadata>;
  #found: Promise<TopicMetadata> | undefined;
  #recheckAtMs = 0;

  /** `find` looks the topic up, and throws if it is not usable. */
  constructor(clock: Clock, find: () => Promise<TopicMetadata>) {
    this.#clock = clock;
    this.#find = find;
  }

  /** Concurrent callers share one lookup. A failure is not cached. */
  get(): Promise<TopicMetadata> {
    if (this.#found !== undefined && this.#clock.monotonicMs() < this.#recheckAtMs) return this.#found;
    this.#recheckAtMs = Infinity;
    this.#found = this.#find();
    this.#found.then(
      () => (this.#recheckAtMs = this.#clock.monotonicMs() + recheckIntervalMs),
      () => (this.#recheckAtMs = 0),
    );
    return this.#found;
  }
}
