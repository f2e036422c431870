/**
 * The registry's authorization checks. A denial is thrown as a `ForbiddenError` and is audited once, when it fails the request.
 * Its message names only what the caller sent, never a subject found by a lookup.
 */
import { ApiError } from '@jackdaw/http';
import { referredSubject, usesOf, type RegistryState, type SchemaReference, type SchemaVersion } from '@jackdaw/schemas';
import type { Caller, RegistryPermission } from './host.ts';

export class ForbiddenError extends ApiError {
  /** The denied permission, for the audit log. */
  readonly right: RegistryPermission;
  readonly subject: string | null;

  constructor(right: RegistryPermission, subject: string | null, message: string) {
    super(403, 'FORBIDDEN', message);
    this.right = right;
    this.subject = subject;
  }
}

/** A schema that may have references, either from a request or from storage. */
interface Referrer {
  readonly subject: string;
  readonly references: readonly SchemaReference[];
}

export function expectAuthorized(
  { caller }: { readonly caller: Caller },
  right: RegistryPermission,
  subject: string | null,
): void {
  if (caller.may(right, subject)) return;
  const what = subject === null ? 'the global settings' : `subject ${subject}`;
  throw new ForbiddenError(right, subject, `The user is not authorized to ${right} ${what}`);
}

/** Schema ids are shared by all users, so only administrators may choose them. */
export function expectImportAuthorized({ caller }: { readonly caller: Caller }): void {
  if (caller.may('import', null)) return;
  const needed = 'ALTER_CONFIGS on the cluster, or WRITE on the topic _schemas';
  throw new ForbiddenError(
    'import',
    null,
    `The user is not authorized to import schemas: choosing schema ids requires ${needed}`,
  );
}

/** Returns a version of the schema under a subject that the caller may read. Throws if there is none. */
export function readableVersion(state: RegistryState, found: SchemaVersion, caller: Caller): SchemaVersion {
  if (caller.may('read', found.subject)) return found;
  const readable = usesOf(state, found, 'with').find(({ subject }) => caller.may('read', subject));
  if (readable === undefined)
    throw new ForbiddenError('read', found.subject, `The user is not authorized to read schema ${found.id}`);
  return readable;
}

/**
 * Throws unless the caller may read all direct and transitive references, because parse errors and decoded records reveal their
 * contents.
 */
export function expectReadableReferences(state: RegistryState, referrer: Referrer, caller: Caller): void {
  const subject = unreadableReference(state, [referrer], caller);
  if (subject === null) return;
  throw new ForbiddenError('read', subject, 'The schema references a schema that the user is not authorized to read');
}

/** Returns the first directly or transitively referenced subject that the caller may not read, or null. */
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
