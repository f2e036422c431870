/** What depends on a topic: merges the brokers' lists, and words them for the CLI and the console. */
import { topicDependentKinds, type DescribeTopicUsageResponse, type TopicDependentKind } from '@jackdaw/protocol';

export interface TopicDependent {
  readonly kind: TopicDependentKind;
  /** The name of a queue, a group or a topic. Null for the kinds `hidden`, `omitted` and `unknown`. */
  readonly name: string | null;
}

const descriptions: Readonly<Record<TopicDependentKind, (name: string) => string>> = {
  queue: (name) => `queue ${name}`,
  group: (name) => `group ${name} (unread records)`,
  streams: (name) => `Streams application ${name}`,
  'group-dead-letters': (name) => `share group ${name} (dead letters)`,
  schedule: (name) => `topic ${name} (scheduled records)`,
  'schedule-dead-letters': (name) => `topic ${name} (dead letters)`,
  'retry-source': (name) => `retry topic ${name}`,
  'retry-target': (name) => `the consumers of ${name} (retries)`,
  redrives: (name) => `dead-letter topic ${name} (redrive log)`,
  hidden: () => 'a group or topic that you may not describe',
  omitted: () => 'others that are not listed',
  unknown: () => 'possibly something that a broker cannot report yet',
};

/** Returns a phrase that can follow "needed by". The caller must escape it, because a group id can be any text. */
export function describeDependent({ kind, name }: TopicDependent): string {
  return descriptions[kind](`"${name ?? ''}"`);
}

/** Returns each dependent once, with the unnamed ones last. A kind of a later release counts as `omitted`. */
export function mergeDependents(parts: DescribeTopicUsageResponse['topics']): TopicDependent[] {
  const merged = new Map<string, TopicDependent>();
  for (const listed of parts.flatMap(({ dependents }) => dependents)) {
    const kind = topicDependentKinds[listed.kind] ?? 'omitted';
    const name = kind === 'omitted' ? null : listed.name;
    merged.set(name === null ? `unnamed ${kind}` : `named ${kind} ${name}`, { kind, name });
  }
  return [...merged].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, dependent]) => dependent);
}
