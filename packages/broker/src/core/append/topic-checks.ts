/** Chooses each topic's append checks, and caches them until the topic's config changes. */
import type { TopicConfig } from '@jackdaw/metadata';
import type { AppendCheck, AppendOrigin } from './append-check.ts';

/**
 * Returns a topic's append checks. The choice must not depend on the topic's name: it is cached per config object, and topics
 * without overrides share one.
 */
export type ChooseChecks = (topicName: string, config: TopicConfig, origin: AppendOrigin['kind']) => readonly AppendCheck[];

export class TopicChecks {
  readonly #choose: ChooseChecks;
  /** A config change replaces the `TopicConfig` object, which drops its entry. */
  readonly #byConfig = new WeakMap<TopicConfig, Record<AppendOrigin['kind'], readonly AppendCheck[]>>();

  constructor(choose: ChooseChecks) {
    this.#choose = choose;
  }

  of(topicName: string, config: TopicConfig, origin: AppendOrigin): readonly AppendCheck[] {
    let checks = this.#byConfig.get(config);
    if (checks === undefined) {
      checks = { client: this.#choose(topicName, config, 'client'), broker: this.#choose(topicName, config, 'broker') };
      this.#byConfig.set(config, checks);
    }
    return checks[origin.kind];
  }
}
