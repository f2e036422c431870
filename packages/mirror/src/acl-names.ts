/**
 * Translates the source's ACLs for a mirror that adds a prefix to topic names. Without that, a DENY rule would not cover the copy
 * of its topic, and an ALLOW rule would apply to an unrelated local topic.
 */
import { listAcls, type Acl, type Cluster } from '@jackdaw/client';

/** Returns the ACLs that the target cluster should have. */
export async function aclsToCopy(source: Cluster, prefix: string): Promise<Acl[]> {
  return (await listAcls(source)).map((acl) => withPrefix(acl, prefix));
}

function withPrefix(acl: Acl, prefix: string): Acl {
  if (prefix === '' || acl.resourceType !== 'TOPIC') return acl;
  const isWildcard = acl.patternType === 'LITERAL' && acl.resourceName === '*';
  return isWildcard
    ? { ...acl, patternType: 'PREFIXED', resourceName: prefix }
    : { ...acl, resourceName: prefix + acl.resourceName };
}
