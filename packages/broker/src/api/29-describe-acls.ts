/**
 * DescribeAcls v1–3: returns the ACLs that match a filter, grouped by resource pattern, from this broker's metadata.
 *
 * Without an authorizer it returns SECURITY_DISABLED, which makes MirrorMaker 2 skip ACL sync and consoles hide their ACL page.
 * Jackdaw's CLI can still list ACLs that were created in advance.
 */
import { apiError, invalidAclFilter, matchesFilter, type AclEntry } from '@jackdaw/metadata';
import { apis, ErrorCode } from '@jackdaw/protocol';
import type { DescribeAclsResponseDraft } from '@jackdaw/protocol';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';

export const describeAclsHandler = defineHandler({
  api: apis.describeAcls,
  access: ({ requires }) => requires(to('DESCRIBE', 'CLUSTER')),
  cost: { pool: 'listings' },
  handle: (broker, filter) => {
    if (!broker.access.isEnabled && !filter.withoutAuthorizer) {
      const error = apiError('SECURITY_DISABLED', 'No Authorizer is configured on the broker');
      return { throttleTimeMs: 0, ...error, resources: [] };
    }
    const invalid = invalidAclFilter(filter);
    if (invalid !== null) return { throttleTimeMs: 0, ...apiError('INVALID_REQUEST', invalid), resources: [] };
    const found = [...broker.image().access.acls.values()].filter((acl) => matchesFilter(acl, filter));
    return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, errorMessage: null, resources: byPattern(found) };
  },
  errorResponse: (_request, rejection) => ({ throttleTimeMs: 0, ...rejection, resources: [] }),
});

function byPattern(acls: readonly AclEntry[]): DescribeAclsResponseDraft['resources'] {
  const resources = new Map<string, AclEntry[]>();
  for (const acl of acls) {
    const key = JSON.stringify([acl.resourceType, acl.patternType, acl.resourceName]);
    const others = resources.get(key);
    if (others === undefined) resources.set(key, [acl]);
    else others.push(acl);
  }
  return Array.from(resources.values(), (entries) => {
    const { resourceType = 0, resourceName = '', patternType = 0 } = entries[0] ?? {};
    const acls = entries.map(({ principal, host, operation, permissionType }) => ({
      principal,
      host,
      operation,
      permissionType,
    }));
    return { resourceType, resourceName, patternType, acls };
  });
}
