/**
 * `jackdaw acl list`: lists ACLs, optionally filtered by user or resource.
 */
import { listAcls, type AclFilter } from '@jackdaw/client';
import { allAcls, fetchEnforcementWarning } from '../../access/authorizer-settings.ts';
import { aclListing } from '../../access/acl-listing.ts';
import { principalOf, resourcesOf, withResources } from '../../access/acl-args.ts';
import { defineCommand } from '../../command.ts';

export const command = defineCommand({
  build: (yargs) => withResources(yargs).positional('user', { type: 'string', describe: 'Only ACLs for this principal' }),
  run: async (args, context) => {
    const principal = args.user === undefined ? {} : { principal: principalOf(args.user) };
    // MATCH returns every ACL that applies to the resource, including prefixed and wildcard ACLs.
    const filters: AclFilter[] = resourcesOf(args).map((resource) => ({
      ...resource,
      ...principal,
      patternType:
        resource.patternType === 'PREFIXED' || args['resource-pattern-type'] !== undefined ? resource.patternType : 'MATCH',
    }));
    const cluster = await context.connect();
    const lists = await Promise.all(
      (filters.length === 0 ? [principal] : filters).map((filter) => listAcls(cluster, filter, allAcls)),
    );
    const warning = await fetchEnforcementWarning(cluster);
    const isFiltered = filters.length > 0 || args.user !== undefined || warning !== null;
    const whenEmpty = isFiltered
      ? 'no matching ACLs'
      : 'no ACLs: only super.users have access, unless allow.everyone.if.no.acl.found=true';
    const unique = new Map(lists.flat().map((acl) => [JSON.stringify(acl), acl]));
    await context.out.listing(aclListing([...unique.values()], whenEmpty));
    if (warning !== null) context.out.warn(warning);
  },
});
