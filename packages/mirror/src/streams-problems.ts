/**
 * Finds the Kafka Streams applications of which a mirror copies only the offsets or only the state. Either one computes wrong
 * results here without an error. The mirror's status and its preview report them.
 */
import { abridged } from '@jackdaw/base';
import type { Cluster } from '@jackdaw/client';
import { internalTopicsByGroup, type GroupTypes } from './streams-topics.ts';

/** An internal topic at the source. `localName` is null if the mirror does not copy it. */
export interface StreamsTopic {
  readonly name: string;
  readonly localName: string | null;
}

export interface StreamsSelection {
  readonly topics: readonly string[];
  readonly groups: GroupTypes;
  readonly isGroupSelected: (groupId: string) => boolean;
  /** Whether the group has offsets in a topic that the mirror copies. */
  readonly hasCopiedOffsets: (groupId: string) => boolean;
  readonly localNameOf: (topic: string) => string | null;
}

export interface StreamsProblem {
  readonly kind: 'streams-state' | 'streams-offsets';
  readonly groupId: string;
  readonly message: string;
}

export async function findStreamsProblems(source: Cluster, selection: StreamsSelection): Promise<StreamsProblem[]> {
  const problems: StreamsProblem[] = [];
  for (const [groupId, { names, isConfirmed }] of await internalTopicsByGroup(source, selection.topics, selection.groups)) {
    if (isConfirmed === false) continue;
    const topics = names.map((name) => ({ name, localName: selection.localNameOf(name) }));
    const lost = lostTopics(topics);
    if (selection.isGroupSelected(groupId)) {
      if (lost.length === 0 || !selection.hasCopiedOffsets(groupId)) continue;
      problems.push({ kind: 'streams-state', groupId, message: lostStateMessage(groupId, lost) });
    } else if (lost.length < topics.length) {
      const subject =
        isConfirmed === null ? `group ${groupId}, if it is a Kafka Streams application,` : `Kafka Streams application ${groupId}`;
      const message = `${subject} would process its input again on top of its state`;
      problems.push({ kind: 'streams-offsets', groupId, message: `${message}: the mirror does not select its group` });
    }
  }
  return problems;
}

/** Returns the topics that this cluster will not have under the name that the application uses. */
export function lostTopics(topics: readonly StreamsTopic[]): StreamsTopic[] {
  return topics.filter(({ name, localName }) => localName !== name);
}

export function lostStateMessage(groupId: string, lost: readonly StreamsTopic[]): string {
  const names = abridged(lost.map(({ name, localName }) => (localName === null ? name : `${name} (${localName} here)`)));
  const cause = `the mirror ${isRenamed(lost) ? 'renames' : 'does not select'} its internal topics ${names}`;
  return `Kafka Streams application ${groupId} would resume without its state: ${cause}`;
}

export function isRenamed(lost: readonly StreamsTopic[]): boolean {
  return lost.some(({ localName }) => localName !== null);
}
