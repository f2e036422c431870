/**
 * The authorizer of one broker: the access control lists of its committed metadata, asked for each request.
 *
 * Changes come with the metadata, all of one entry of the quorum's log at once, between two requests. A broker serves clients
 * once it has caught up with the metadata, so there is no moment at which it does not know whom to refuse.
 */
import {
  Authorizer,
  clientHost,
  type AccessDelta,
  type AuthorizerSettings,
  type Decision,
  type Subject,
} from '@jackdaw/metadata';
import { operationsOfResource } from '@jackdaw/protocol';
import { bitsOf, openGuard, type AccessGuard, type Need } from './access-guard.ts';
import type { AuditLog } from './audit-log.ts';
import { principalText, type Principal } from './principal.ts';

/** A connection, or somebody who is asked about before there is one. */
export interface Speaker {
  readonly principal: Principal;
  readonly remoteAddress: string;
}

export class AccessControl {
  readonly #authorizer: Authorizer | null;
  readonly #audit: AuditLog;
  /** Who speaks on a connection, put together once for each login. */
  readonly #subjects = new WeakMap<Speaker, { readonly principal: Principal; readonly subject: Subject }>();
  /** Refusals of what clients have asked for, since the start. */
  denials = 0;
  /** Rises whenever an ACL changes. Anything that caches a decision compares it. */
  aclVersion = 0;

  /** `settings` is null where no authorizer is configured: everybody may do everything. */
  constructor(settings: AuthorizerSettings | null, audit: AuditLog) {
    this.#authorizer = settings === null ? null : new Authorizer(settings);
    this.#audit = audit;
  }

  get isEnabled(): boolean {
    return this.#authorizer !== null;
  }

  get aclCount(): number {
    return this.#authorizer?.aclCount ?? 0;
  }

  publish({ acls }: AccessDelta): void {
    if (acls.size > 0) this.aclVersion++;
    for (const [id, acl] of acls) this.#authorizer?.update(id, acl);
  }

  guardFor(connection: Speaker, apiKey: number | string): AccessGuard {
    return this.#authorizer === null ? openGuard : this.guardOf(this.#subjectOf(connection), apiKey);
  }

  /** For a principal on whose behalf the broker acts without a connection. */
  guardOf(subject: Subject, apiKey: number | string): AccessGuard {
    const authorizer = this.#authorizer;
    if (authorizer === null) return openGuard;
    return {
      isOpen: false,
      allows: (need, resourceName) => {
        const decision = authorizer.decide(subject, need, resourceName);
        const audited = { subject, need, resourceName, apiKey, decision };
        if (decision.isAllowed) this.#audit.onAllowed(audited);
        else {
          this.denials++;
          this.#audit.onDenied(audited);
        }
        return decision.isAllowed;
      },
      wouldAllow: (need, resourceName) => authorizer.decide(subject, need, resourceName).isAllowed,
      allowsSomewhere: (need) => authorizer.isAllowedSomewhere(subject, need),
      operationsOn: (resourceType, resourceName) =>
        bitsOf(
          (operationsOfResource.get(resourceType) ?? []).filter(
            (operation) => authorizer.decide(subject, { operation, resourceType }, resourceName).isAllowed,
          ),
        ),
    };
  }

  /** What would be decided for anybody, for whoever may ask: nothing is logged. */
  explain(subject: Subject, need: Need, resourceName: string): Decision | null {
    return this.#authorizer?.decide(subject, need, resourceName) ?? null;
  }

  #subjectOf(connection: Speaker): Subject {
    const known = this.#subjects.get(connection);
    if (known?.principal === connection.principal) return known.subject;
    const { principal, remoteAddress } = connection;
    const subject = { principal: principalText(principal), host: clientHost(remoteAddress) };
    this.#subjects.set(connection, { principal, subject });
    return subject;
  }
}
