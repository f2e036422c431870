/**
 * Applies the topic config `confluent.schema.validation.context.name`, which places a topic's schemas in one context. Validation,
 * the gateway and the console always apply it. The REST API applies it only with `useTopicContext=true`, which the CLI sends,
 * because a serializer chooses its own context.
 */
import { parseSubject, subjectIn, topicOfSubject } from '@jackdaw/schemas';
import type { RegistryHost } from './host.ts';

/** Where to look up a record's schema id or GUID. */
export interface LookupScope {
  /** A subject, a context prefix, or empty for the default context. */
  readonly subject: string;
  /**
   * The schema context that the topic's config names, or null. A schema id that is not found under `subject` is looked up in this
   * context.
   */
  readonly topicContext: string | null;
}

/** Qualifies `TOPIC-key` or `TOPIC-value` with the topic's context. Any other subject is returned unchanged. */
export function topicScopeOf(host: Pick<RegistryHost, 'contextOfTopic'>, subject: string): LookupScope {
  const topic = topicOfSubject(subject);
  const topicContext = topic === null ? null : host.contextOfTopic(topic);
  return { subject: topicContext === null ? subject : subjectIn(topicContext, parseSubject(subject).name), topicContext };
}
