/**
 * Next-step hints for new users and newly secured clusters, where everything is denied until an ACL allows it.
 */
import { listAcls, type Cluster } from '@jackdaw/client';
import { shellQuote } from '../invocation.ts';
import { allAcls, authorizers, commonSettings } from './authorizer-settings.ts';

/** Returns example commands that create a user and grant it access. `options` holds the connection options to append. */
export function firstStepsLines(administrator: string, options: string, command: (words: string) => string): string[] {
  return [
    `${administrator} is a super user. Other users have no permissions until you create ACLs:`,
    `  ${command(`user create alice${options}`)}`,
    `  ${command(`${allowing('alice')}${options}`)}`,
  ];
}

/** Describes a new user's permissions, and suggests an ACL command if there are none. Null if they cannot be determined. */
export async function describeNewUserAccess(cluster: Cluster, name: string): Promise<string | null> {
  try {
    const settings = commonSettings(await authorizers(cluster));
    if (settings === null) return `${name} has full access, because the cluster has no authorizer`;
    if (settings.superUsers.has(`User:${name}`)) return `${name} is in super.users and has full access`;
    if (settings.allowsWithoutAcl) return `${name} can access any resource that has no ACLs (allow.everyone.if.no.acl.found)`;
    const acls = await listAcls(cluster, {}, allAcls);
    const own = acls.filter(({ principal }) => principal === `User:${name}` || principal === 'User:*');
    const word = principalArg(name);
    if (own.length > 0) return `${own.length} ACL(s) already apply to ${name}: \`jackdaw acl list ${word}\``;
    return `${name} has no permissions yet. To let ${name} write to a topic: \`jackdaw ${allowing(name)}\``;
  } catch {
    // Give no hint if the lookup fails. A principal that can create users may not be authorized to read configs or ACLs.
    return null;
  }
}

function allowing(name: string): string {
  return `acl allow ${principalArg(name)} produce --topic orders`;
}

/**
 * Formats a user name as a `jackdaw acl` argument. Adds `User:` if the name could be mistaken for a principal type or an
 * option.
 */
export function principalArg(name: string): string {
  return /^\w[\w.@-]*$/.test(name) ? name : shellQuote(`User:${name}`);
}
