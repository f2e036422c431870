/** Admin functions that ask a Jackdaw broker about the client's principal, and about groups. */
import { apis } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess } from '../errors.ts';

export interface PrincipalDescription {
  /** For example, `User:alice`. */
  readonly principal: string;
  /** Sorted, and without the `Group:` prefix. */
  readonly groups: readonly string[];
  /** Why the broker gives no user any groups. Null if it takes them from tokens. */
  readonly groupAclWarning: string | null;
}

/** Returns the client's identity as a broker sees it. Rejects with an UnsupportedError on Apache Kafka. */
export async function describePrincipal(cluster: Cluster): Promise<PrincipalDescription> {
  const { principal, groups, groupAclWarning } = await requestPrincipal(cluster);
  return { principal, groups, groupAclWarning };
}

function requestPrincipal(cluster: Cluster): Promise<PrincipalDescription & { readonly groupDenyWarning: string | null }> {
  return cluster.retrying(
    async () => {
      const response = await cluster.callAny(apis.describePrincipal, {});
      expectSuccess(response.errorCode);
      return response;
    },
    { what: 'describe the principal' },
  );
}

/** Returns a warning if one of the ACLs is for a group, and has no effect or can be escaped. Null if the broker cannot tell. */
export async function fetchGroupAclWarning(
  cluster: Cluster,
  acls: readonly { readonly principal: string; readonly permission?: string }[],
): Promise<string | null> {
  const groups = acls.filter(({ principal }) => /^group:/i.test(principal));
  const described = groups.length === 0 ? null : await requestPrincipal(cluster).catch(() => null);
  if (described === null) return null;
  if (described.groupAclWarning !== null) return described.groupAclWarning;
  const inexact = groups.find(({ principal }) => !principal.startsWith('Group:') || principal.endsWith('*'));
  if (inexact === undefined) return groups.some(({ permission }) => permission === 'DENY') ? described.groupDenyWarning : null;
  return `${inexact.principal} may have no effect: a group is written as Group:NAME, and matched exactly, without wildcards`;
}
