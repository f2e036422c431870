/**
 * Resolves the topic names and patterns that members subscribe to.
 */
import type { TopicResolver } from '../types.ts';
import type { ConsumerGroup, ConsumerExtension } from './group.ts';
import type { MemberProfile } from './member.ts';

export function isSubscribedTo(group: ConsumerGroup, profile: MemberProfile, topic: string): boolean {
  return profile.topicNames.has(topic) || matchedTopics(group.extension, profile).has(topic);
}

const noTopics: ReadonlySet<string> = new Set();

type Patterned = Pick<ConsumerExtension, 'patterns'>;
type Subscription = Pick<MemberProfile, 'topicNames' | 'topicPattern'>;

function matchedTopics({ patterns }: Patterned, { topicPattern }: Subscription): ReadonlySet<string> {
  return topicPattern === null ? noTopics : (patterns.get(topicPattern)?.topics ?? noTopics);
}

/** Returns a key that is equal for equal subscriptions. Clients may subscribe to invalid topic names, so the names are quoted. */
export function subscriptionKey({ topicNames, topicPattern }: Subscription): string {
  return JSON.stringify([topicPattern ?? '', ...topicNames]);
}

/** Resolves subscriptions to the ids of existing topics. Members with the same subscription share one set. */
export class SubscribedIds {
  readonly #group: Patterned;
  readonly #topics: TopicResolver;
  readonly #known = new Map<string, ReadonlySet<string>>();

  constructor(group: Patterned, topics: TopicResolver) {
    this.#group = group;
    this.#topics = topics;
  }

  of(profile: Subscription): ReadonlySet<string> {
    const key = subscriptionKey(profile);
    let ids = this.#known.get(key);
    if (ids === undefined) {
      const names = [...profile.topicNames, ...matchedTopics(this.#group, profile)];
      ids = new Set(names.map((name) => this.#topics.topicIdOf(name)).filter((id) => id !== null));
      this.#known.set(key, ids);
    }
    return ids;
  }
}
