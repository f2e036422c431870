/**
 * Authorization checks of the registry. A denial is thrown as a `ForbiddenError`, and is audited once, when it ends the request.
 * Its message names only what the caller has sent, never the subject that a lookup has found.
 */
import { ApiError } from '@jackdaw/http';
import { referredSubject, usesOf, type RegistryState, type SchemaReference, type SchemaVersion } from '@jackdaw/schemas';
import type { Caller, Right } from './host.ts';

export class ForbiddenError extends ApiError {
  /** What was denied, for the audit log. */
  readonly right: Right;
  readonly subject: string | null;

  constructor(right: Right, subject: string | null, message: string) {
    super(403, 'FORBIDDEN', message);
    this.right = right;
    this.subject = subject;
  }
}

/** The schema of a request, or a stored one. */
interface Referrer {
  readonly subject: string;
  readonly references: readonly SchemaReference[];
}

export function expectMay({ caller }: { readonly caller: Caller }, right: Right, subject: string | null): void {
  if (caller.may(right, subject)) return;
  const what = subject === null ? 'what applies to all' : `subject ${subject}`;
  throw new ForbiddenError(right, subject, `The user may not ${right} ${what}`);
}

/** All users share the schema ids, so only administrators may choose them. */
export function expectMayImport({ caller }: { readonly caller: Caller }): void {
  if (caller.may('import', null)) return;
  const needed = 'ALTER_CONFIGS on the cluster, or WRITE on the topic _schemas';
  throw new ForbiddenError('import', null, `The user may not import schemas: choosing schema ids needs ${needed}`);
}

/** A schema is readable if any of its subjects is. Returns its version under such a subject. */
export function readableVersion(state: RegistryState, found: SchemaVersion, caller: Caller): SchemaVersion {
  if (caller.may('read', found.subject)) return found;
  const readable = usesOf(state, found, 'with').find(({ subject }) => caller.may('read', subject));
  if (readable === undefined) throw new ForbiddenError('read', found.subject, `The user may not read schema ${found.id}`);
  return readable;
}

/** Parse errors and decoded records reveal the schemas that a schema refers to, directly or transitively. */
export function expectReadableReferences(state: RegistryState, referrer: Referrer, caller: Caller): void {
  const subject = unreadableReference(state, [referrer], caller);
  if (subject === null) return;
  throw new ForbiddenError('read', subject, 'The schema refers to a schema that the user may not read');
}

/** The first subject that the schemas refer to, directly or transitively, and that the caller may not read. */
export function unreadableReference(state: RegistryState, referrers: readonly Referrer[], caller: Caller): string | null {
  const pending = [...referrers];
  const visited = new Set<SchemaVersion>();
  for (let referrer = pending.pop(); referrer !== undefined; referrer = pending.pop()) {
    for (const reference of referrer.references) {
      const subject = referredSubject(referrer.subject, reference.subject);
      if (!caller.may('read', subject)) return subject;
      const version = reference.version < 0 ? state.latest(subject) : state.version(subject, reference.version);
      if (version === null || visited.has(version)) continue;
      visited.add(version);
      pending.push({ subject, references: version.content.references });
    }
  }
  return null;
}
