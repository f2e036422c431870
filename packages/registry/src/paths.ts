/**
 * Parses request paths. Any path may start with a context, as in `/contexts/.sales/subjects/…`, which then applies to
 * unqualified names. A trailing slash is ignored.
 */
import { badRequest, decodedPart } from '@jackdaw/http';
import { anyContext, contextPrefix, defaultContext, normalSubject } from '@jackdaw/schemas';

export interface RequestPath {
  /** The percent-decoded path segments. */
  readonly parts: readonly string[];
  readonly context: string;
}

export type Parameters = Readonly<Record<string, string>>;

export function parsePath(pathname: string): RequestPath {
  const parts = pathname
    .replaceAll(/^\/|\/$/g, '')
    .split('/')
    .map(decodedPart);
  const [first, context, ...rest] = parts;
  if (first !== 'contexts' || context === undefined) return { parts, context: defaultContext };
  return { parts: rest.length === 0 ? [''] : rest, context: contextNamed(context) };
}

/** Qualifies a subject or subject prefix with the context, unless it already has one. */
export function nameIn(context: string, name: string): string {
  return name.startsWith(anyContext) ? name : normalSubject(name.startsWith(':.') ? name : `${contextPrefix(context)}${name}`);
}

/** Normalizes a context name. `sales`, `.sales` and `:.sales:` are equivalent. */
function contextNamed(text: string): string {
  const name = text.replaceAll(/^:|:$/g, '');
  if (name.includes(':')) throw badRequest(`Context name '${text.slice(0, 200)}' cannot contain a colon`);
  return name.startsWith('.') ? name : `.${name}`;
}
