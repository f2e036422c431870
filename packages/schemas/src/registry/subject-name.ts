/**
 * Parses subject names. `:.sales:orders-value` is the subject `orders-value` in the context `.sales`, and an unqualified name
 * is in the default context. Schema ids and references are scoped to a context.
 */
import { registryErrors } from './registry-error.ts';

export const defaultContext = '.';
/** The context that holds the settings for all contexts. It has no subjects. */
export const globalContext = '.__GLOBAL';
/** The wildcard prefix that matches a name in any context. */
export const anyContext = ':*:';

export interface SubjectName {
  /** The context name, which starts with a dot. */
  readonly context: string;
  /** The unqualified subject name. Empty if the name denotes the context itself. */
  readonly name: string;
}

export function parseSubject(subject: string): SubjectName {
  if (!subject.startsWith(':.')) return { context: defaultContext, name: subject };
  const end = subject.indexOf(':', 2);
  if (end < 0) return { context: subject.slice(1), name: '' };
  return { context: subject.slice(1, end), name: subject.slice(end + 1) };
}

/** Returns the prefix of a context's subjects, which is empty for the default context. */
export function contextPrefix(context: string): string {
  return context === defaultContext ? '' : `:${context}:`;
}

export function subjectIn(context: string, name: string): string {
  return `${contextPrefix(context)}${name}`;
}

/** Returns a subject's canonical name, such as `orders` for `:.:orders`. */
export function normalSubject(subject: string): string {
  const { context, name } = parseSubject(subject);
  return subjectIn(context, name);
}

/** Returns the topic of the subject `TOPIC-key` or `TOPIC-value`. Returns null for other names, and for other contexts. */
export function topicOfSubject(subject: string): string | null {
  const { context, name } = parseSubject(subject);
  return context === defaultContext ? (/^(.+)-(?:key|value)$/.exec(name)?.[1] ?? null) : null;
}

/** Resolves a subject referenced from `referrer`. An unqualified name is in the referrer's context. */
export function referredSubject(referrer: string, subject: string): string {
  const own = parseSubject(subject);
  return own.context === defaultContext ? subjectIn(parseSubject(referrer).context, own.name) : normalSubject(subject);
}

/** Whether `subject` is the scope's subject or belongs to the scope's context. A null scope includes all subjects. */
export function isInScope(subject: string, scope: string | null): boolean {
  if (scope === null || scope === subject) return true;
  const { context, name } = parseSubject(scope);
  return name === '' && (context === globalContext || context === parseSubject(subject).context);
}

/** Throws unless schemas can be registered under this subject name. */
export function expectSubject(subject: string): void {
  const { context, name } = parseSubject(subject);
  const isReserved = name === '' || name === '__GLOBAL' || name === '__EMPTY' || context === globalContext;
  if (isReserved || hasControlCharacter(subject)) throw registryErrors.invalidSubject(subject);
}

/** Throws unless the name is a valid scope for settings: a subject or a context. */
export function expectScope(subject: string): void {
  const { name } = parseSubject(subject);
  const isReserved = name === '__GLOBAL' || name === '__EMPTY' || subject.startsWith(anyContext);
  if (isReserved || hasControlCharacter(subject)) throw registryErrors.invalidSubject(subject);
}

function hasControlCharacter(text: string): boolean {
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code < 0x20 || (code >= 0x7f && code < 0xa0)) return true;
  }
  return false;
}
