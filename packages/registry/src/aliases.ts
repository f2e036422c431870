/**
 * Redirects requests for a subject that is an alias. The caller needs the permission on both the alias and its target, so an
 * alias grants nothing. `/config` and `/mode` address the alias itself.
 */
import { aliasTarget, defaultContext, type RegistryState } from '@jackdaw/schemas';
import { expectAuthorized, ForbiddenError } from './authorization.ts';
import { isTrue, subjectOf, type Call, type Route } from './call.ts';
import type { Caller, RegistryPermission } from './host.ts';
import { nameIn } from './paths.ts';
import { topicScopeOf, type LookupScope } from './topic-context.ts';

/**
 * Applies `useTopicContext=true` and aliases to the call's subject. The result is a complete name, so the context in the path no
 * longer applies.
 */
export function withAliasResolved(state: RegistryState, route: Route, call: Call): Call {
  const scopeFor = (subject: string): LookupScope =>
    isTrue(call, 'useTopicContext') ? topicScopeOf(call.host, subject) : { subject, topicContext: null };
  if (route.path.includes('/subjects/:subject')) {
    const right = 'needs' in route ? route.needs : 'read';
    const subject = resolveAlias(state, scopeFor(subjectOf(call)).subject, { caller: call.caller, right });
    return subject === subjectOf(call) ? call : { ...call, parameters: { ...call.parameters, subject }, context: defaultContext };
  }
  const hint = /^\/schemas\/(ids|guids)\//.test(route.path) ? call.query.get('subject') : null;
  if (hint === null) return call;
  const { subject, topicContext } = scopeFor(nameIn(call.context, hint));
  // The `subject` query parameter only guides the schema lookup, so a caller who may not read that subject is not rejected here:
  // its alias is just not followed. The route authorizes the schema that it finds.
  const target = call.caller.may('read', subject) ? aliasTarget(state, subject) : null;
  if (target === null && topicContext === null) return call;
  const query = new URLSearchParams(call.query);
  query.set('subject', target ?? subject);
  return { ...call, query, topicContext, context: defaultContext };
}

/** Returns the alias's target after authorizing both names, or the subject itself if it is not an alias. */
export function resolveAlias(
  state: RegistryState,
  subject: string,
  { caller, right }: { readonly caller: Caller; readonly right: RegistryPermission },
): string {
  const target = aliasTarget(state, subject);
  if (target === null) return subject;
  expectAuthorized({ caller }, right, subject);
  if (caller.may(right, target)) return target;
  throw new ForbiddenError(right, target, `The user is not authorized to ${right} the subject that ${subject} is an alias for`);
}

/** Lists all aliases with their targets. */
export function* aliasesIn(state: RegistryState): Iterable<{ readonly alias: string; readonly target: string }> {
  for (const alias of state.configs.keys()) {
    const target = alias === null ? null : aliasTarget(state, alias);
    if (alias !== null && target !== null) yield { alias, target };
  }
}
