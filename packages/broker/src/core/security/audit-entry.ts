/** What a component reports to the audit trail, which adds the time and the sequence number. */
import type { AuditChange, AuditOutcome } from '@jackdaw/protocol';
import { applicationOf } from './link-application.ts';
import { principalText, type Principal } from './principal.ts';

export interface AuditActor {
  readonly principal: string | null;
  /** The `sub` claim of the user's access token. */
  readonly tokenSubject?: string | undefined;
  /** The user's groups, such as `Group:sales`, whose permissions allowed the request. */
  readonly grantingGroups?: readonly string[] | undefined;
  readonly address?: string | undefined;
  /** A listener's name, or a component such as `console`. */
  readonly via?: string | undefined;
  readonly clientId?: string | undefined;
}

export interface AuditEntry extends AuditActor {
  readonly action: string;
  readonly resourceType: string;
  readonly resource: string;
  /** The caller must have removed all secrets. */
  readonly changes?: readonly AuditChange[] | undefined;
  readonly outcome: AuditOutcome;
  readonly error?: string | undefined;
}

/** The sender of a request. For a request over HTTP, `listenerName` is the component that serves it. */
export interface RequestSender {
  readonly connection: { readonly principal: Principal; readonly remoteAddress: string; readonly listenerName?: string };
  readonly clientId?: string | undefined;
}

/** `grants` holds the results of `AccessGuard.grantingGroup` for the permissions that the request needed. */
export function actorOf({ connection, clientId }: RequestSender, grants: readonly (string | null)[] = []): AuditActor {
  const { principal, remoteAddress: address, listenerName } = connection;
  return {
    principal: principalText(principal),
    tokenSubject: principal.tokenSubject,
    grantingGroups: [...new Set(grants)].filter((group) => group !== null),
    address,
    via: applicationOf(listenerName ?? '', clientId ?? '') ?? listenerName,
    clientId,
  };
}
