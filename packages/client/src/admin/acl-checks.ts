/**
 * Finds ACLs that cannot have the effect that their author intends. The CLI and the console reject them. Brokers accept whatever
 * Kafka accepts, because tools and mirrors rely on that.
 */
import { isIP } from 'node:net';
import { invalidTopicName, superUsersOf } from '@jackdaw/metadata';
import { AclOperation, AclResource, operationsOfResource } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import type { Acl } from './acls.ts';
import { BrokerFanOut } from './broker-fan-out.ts';
import { describeConfigs } from './configs.ts';
import { fetchGroupAclWarning } from './principal.ts';
import { listUsers } from './users.ts';

export interface AclProblem {
  readonly problem: string;
  readonly remedy: string;
}

/** Returns why the ACL is almost certainly a mistake, in any cluster, or null. */
export function checkAcl(acl: Acl): AclProblem | null {
  return (
    checkPrincipal(acl.principal) ?? checkResourceName(acl) ?? checkTopicName(acl) ?? checkHost(acl.host) ?? checkOperation(acl)
  );
}

/** Returns why one of the ACLs would have no effect with the cluster's current users and configs. Null if none is known. */
export async function fetchAclObstacle(cluster: Cluster, acls: readonly Acl[]): Promise<string | null> {
  const denied = acls.filter(({ permission }) => permission === 'DENY').map(({ principal }) => principal);
  const obstacle = denied.length === 0 ? null : await fetchDenyObstacle(cluster.probing(), denied).catch(() => null);
  return obstacle ?? (await fetchGroupAclWarning(cluster, acls)) ?? fetchNameObstacle(cluster, acls);
}

/** These names are legal, and a provider or a mapping rule can produce them, so `checkAcl` must not rule them out. */
async function fetchNameObstacle(cluster: Cluster, acls: readonly Acl[]): Promise<string | null> {
  for (const principal of new Set(acls.map((acl) => acl.principal))) {
    const doubt = checkSeparators(principal);
    if (doubt === null) continue;
    const names = principal.startsWith('User:') ? [principal.slice('User:'.length)] : [];
    const users = names.length === 0 ? [] : await listUsers(cluster.probing(), names).catch(() => []);
    if (users.length === 0) return `the principal ${JSON.stringify(principal)} ${doubt}`;
  }
  return null;
}

/** Commas are normal only in a distinguished name, such as a certificate's subject `CN=alice,O=Example`. */
function checkSeparators(principal: string): string | null {
  const isList = principal.includes('=') ? /[,;] *(User|Group):/.test(principal) : /[,;]/.test(principal);
  if (isList) return 'counts as one name, not as a list; create an ACL for each user or group';
  if (!/^User:[^=]*=.*[^\\], +[\w.]+=/.test(principal)) return null;
  return 'matches no certificate, because brokers write a subject without spaces after its commas';
}

/** A cluster without any authorizer rejects the ACL by itself. A managed Kafka service may have one and hide its config. */
async function fetchDenyObstacle(cluster: Cluster, denied: readonly string[]): Promise<string | null> {
  await cluster.fetchMetadata([]);
  const fanOut = new BrokerFanOut(cluster, async (id) => {
    const keys = ['authorizer.class.name', 'super.users'];
    const [described] = await describeConfigs(cluster, [{ type: 'broker', name: String(id) }], { keys });
    if (described?.error !== undefined) throw described.error;
    const [authorizer, superUsers] = keys.map((key) => described?.entries.find(({ name }) => name === key)?.value ?? '');
    return { id, hasAuthorizer: authorizer?.trim() !== '', superUsers: superUsersOf(superUsers ?? null) };
  });
  const brokers = [...(await fanOut.ask(cluster.brokers.keys(), () => undefined)).values()];
  const open = brokers.filter(({ hasAuthorizer }) => !hasAuthorizer).map(({ id }) => id);
  if (open.length === brokers.length) return null;
  if (open.length > 0) return `a DENY has no effect on broker ${open.join(', ')} until authorizer.class.name is set there`;
  const exempt = denied.find((principal) => brokers.some(({ superUsers }) => superUsers.includes(principal)));
  return exempt === undefined ? null : `${exempt} keeps full access until you remove it from super.users on all brokers`;
}

function checkPrincipal(principal: string): AclProblem | null {
  const [, type = '', name = principal] = /^([^:]*):(.*)$/s.exec(principal) ?? [];
  const problem = `the principal ${JSON.stringify(principal)} matches no user`;
  if (type !== 'User' && type !== 'Group') {
    const known = ['User', 'Group'].find((one) => one.toLowerCase() === type.trim().toLowerCase());
    return { problem, remedy: `write ${known === undefined ? `User:${principal}` : `${known}:${name}`}` };
  }
  if (name === '') return { problem, remedy: 'add a name, or write User:* for all users' };
  if (name !== name.trim()) return { problem, remedy: 'remove the spaces around the name' };
  if (name.startsWith(`${type}:`)) return { problem, remedy: `write ${name}` };
  if (!name.endsWith('*') || principal === 'User:*') return null;
  return { problem, remedy: 'principals have no wildcards: name each one, or write User:* for all users' };
}

function checkResourceName({ resourceType, resourceName: name, patternType }: Acl): AclProblem | null {
  const isPrefix = patternType === 'PREFIXED';
  const subject = `the ${isPrefix ? 'prefix' : 'name'} ${JSON.stringify(name)}`;
  if (name !== name.trim()) return { problem: `${subject} begins or ends with a space`, remedy: 'remove the space' };
  if (resourceType !== 'USER' && name.includes(',')) {
    const kind = resourceType.toLowerCase().replaceAll('_', ' ');
    return { problem: `the comma in ${subject} does not make it a list`, remedy: `create an ACL for each ${kind}` };
  }
  // The name of a USER resource is a principal, and a certificate's subject may contain an asterisk.
  if (!name.includes('*') || (name === '*' && !isPrefix) || (resourceType === 'USER' && !name.endsWith('*'))) return null;
  const prefix = name.slice(0, name.indexOf('*'));
  return {
    problem: `the * in ${subject} is not a wildcard`,
    remedy: prefix === '' ? 'use a prefix, or the literal name * for all resources' : `use the prefix ${JSON.stringify(prefix)}`,
  };
}

function checkTopicName({ resourceType, resourceName: name, patternType }: Acl): AclProblem | null {
  // The prefix `.` is no valid name, but it matches valid ones.
  const isDots = patternType === 'PREFIXED' && /^\.\.?$/.test(name);
  const reason = resourceType !== 'TOPIC' || name === '*' || isDots ? null : invalidTopicName(name);
  return reason === null ? null : { problem: `no topic can match. ${reason}`, remedy: 'create an ACL for each topic or prefix' };
}

function checkHost(host: string): AclProblem | null {
  const [address = '', bits, ...rest] = host.split('/');
  if (isIP(host) !== 0 && /^[0.:]+$/.test(host))
    return { problem: `no client has the address ${host}`, remedy: 'use the host * for all addresses' };
  if (host === '*' || (isIP(address) !== 0 && (bits === undefined || /^\d+$/.test(bits)) && rest.length === 0)) return null;
  return {
    problem: `the host ${JSON.stringify(host)} is not an IP address or CIDR range`,
    remedy: 'use an address such as 10.0.0.7 or 10.0.0.0/8, because host names are not resolved',
  };
}

function checkOperation({ operation, resourceType }: Acl): AclProblem | null {
  const supported = operationsOfResource.get(AclResource[resourceType]) ?? [];
  if (operation === 'ALL' || supported.includes(AclOperation[operation])) return null;
  const names = Object.entries(AclOperation).flatMap(([name, code]) => (supported.includes(code) ? [name] : []));
  return { problem: `${operation} does not apply to a ${resourceType} resource`, remedy: `use one of ALL, ${names.join(', ')}` };
}
