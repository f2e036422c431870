/** Finds the topics that belong together because they form a queue, a schedule or the retries of a topic. */
import { queueKindOf, queueNames, queueRoleKey, redriveLogOf } from '@jackdaw/protocol';

/** The configs of each topic of a cluster or a restore point, by the topic's name. Only the overrides matter. */
export type TopicCatalog = ReadonlyMap<string, ReadonlyMap<string, string | null>>;

export interface Companions {
  /** The topic itself and its companions, sorted by name. */
  readonly topics: readonly string[];
  /** The queues among those topics. Each has a share group with the same name. */
  readonly queues: readonly string[];
}

/** The configs with which a schedule or retry topic names another topic. */
const referringKeys = ['jackdaw.retry.to', 'jackdaw.retry.dead.letter.topic', 'jackdaw.schedule.dead.letter.topic'];

/**
 * Returns the topics of the catalog that belong together with `topic`, directly or through another of them:
 * - a queue's job topic, schedule topic, dead-letter topic and redrive log;
 * - a retry topic, its target and its dead-letter topic;
 * - a schedule topic and its dead-letter topic;
 * - any dead-letter topic and its redrive log.
 *
 * The targets of an ordinary schedule topic are not included, because each record names its own.
 */
export function companionsOf(topic: string, catalog: TopicCatalog): Companions {
  const links = new Map<string, string[]>();
  for (const name of catalog.keys()) {
    for (const other of topicsNamedBy(name, catalog)) {
      links.getOrInsert(name, []).push(other);
      links.getOrInsert(other, []).push(name);
    }
  }
  const found = new Set([topic]);
  // The iteration also visits the names that it adds.
  for (const name of found) for (const other of links.get(name) ?? []) found.add(other);
  const topics = [...found].sort();
  return { topics, queues: topics.filter((name) => isQueue(name, catalog)) };
}

/** Returns the topics of the catalog that `topic` itself needs. Unlike `companionsOf`, this follows each link one way, once. */
export function topicsNamedBy(topic: string, catalog: TopicCatalog): string[] {
  const { scheduleTopic, deadLetterTopic } = queueNames(topic);
  const names = [
    ...referringKeys.map((key) => catalog.get(topic)?.get(key)?.trim() ?? ''),
    ...(isQueue(topic, catalog) ? [scheduleTopic, deadLetterTopic] : []),
    redriveLogOf(topic),
  ];
  return [...new Set(names)].filter((name) => catalog.has(name));
}

function isQueue(topic: string, catalog: TopicCatalog): boolean {
  return queueKindOf(topic, { role: catalog.get(topic)?.get(queueRoleKey) }) === 'queue';
}
