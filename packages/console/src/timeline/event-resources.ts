/** Finds the topic or group that a timeline event is about. Brokers exchange events as text, so the name comes from there. */
import type { TimelineEvent } from '../contract.ts';

interface EventResource {
  readonly type: 'TOPIC' | 'GROUP';
  readonly name: string;
}

/** A group id may contain the separator that ends it, so the result has every possible reading. */
export function resourcesOf({ kind, text }: Pick<TimelineEvent, 'kind' | 'text'>): EventResource[] {
  if (kind !== 'topic-created' && kind !== 'topic-deleted' && kind !== 'config-changed') return [];
  const topic = /^topic ([^ :]+)/.exec(text)?.[1];
  if (topic !== undefined) return [{ type: 'TOPIC', name: topic }];
  if (!text.startsWith('group ')) return [];
  return Array.from(text.matchAll(/: /g), ({ index }) => ({ type: 'GROUP', name: text.slice('group '.length, index) }));
}
