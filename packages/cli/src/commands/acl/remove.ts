/**
 * `jackdaw acl remove`: deletes the matching allow and deny ACLs.
 */
import { deleteAcls, listAcls, type AclFilter } from '@jackdaw/client';
import { allAcls } from '../../access/authorizer-settings.ts';
import { aclListing } from '../../access/acl-listing.ts';
import { operationsOf, principalOf, resourcesOf, withResources } from '../../access/acl-args.ts';
import { defineCommand } from '../../command.ts';
import { CommandError, UsageError } from '../../failure.ts';
import { confirm, describeTarget } from '../../input/confirm.ts';
import { repeated, text } from '../../input/options.ts';

export const command = defineCommand({
  build: (yargs) =>
    withResources(yargs)
      .positional('user', { type: 'string', describe: 'Remove the ACLs of this principal' })
      .positional('operations', { type: 'string', array: true, describe: 'Only these operations' })
      .option('host', repeated('Only ACLs for this IP address or range'))
      .option('permission', text('permission', 'Only allow ACLs, or only deny ACLs')),
  run: async (args, context) => {
    const permission = args.permission?.toUpperCase();
    if (permission !== undefined && permission !== 'ALLOW' && permission !== 'DENY')
      throw new UsageError(`--permission: "${args.permission}" is neither allow nor deny`);
    const resources = resourcesOf(args);
    const operationNames = args.operations ?? [];
    if (args.user === undefined && resources.length === 0)
      throw new UsageError('no ACLs specified: name a user or a resource', 'see `jackdaw acl list`');
    if (operationNames.length > 0 && resources.length === 0)
      throw new UsageError('operations require a resource', 'for example --topic NAME');
    const base: AclFilter = {
      ...(args.user !== undefined && { principal: principalOf(args.user) }),
      ...(permission !== undefined && { permission }),
    };
    const hosts = args.host?.map((host) => ({ host })) ?? [{}];
    const filters = (resources.length === 0 ? [{}] : resources).flatMap((resource): AclFilter[] => {
      const operations =
        operationNames.length === 0 || !('resourceType' in resource) ? [] : operationsOf(operationNames, resource.resourceType);
      const parts = operations.length === 0 ? [{}] : operations.map((operation) => ({ operation }));
      return parts.flatMap((part) => hosts.map((host) => ({ ...base, ...resource, ...part, ...host })));
    });
    const cluster = await context.connect();
    const findAcls = async () => (await Promise.all(filters.map((filter) => listAcls(cluster, filter, allAcls)))).flat();
    const found = await findAcls();
    if (found.length > 0) {
      const warning = `${found.length} ACL(s) at ${describeTarget(context, cluster)} will be deleted`;
      await confirm(context, { warning, answer: 'yes' });
      const confirmed = new Set(found.map((acl) => JSON.stringify(acl)));
      const wasAsked = !context.globals.yes && context.stdin.isTTY;
      if (wasAsked && (await findAcls()).some((acl) => !confirmed.has(JSON.stringify(acl))))
        throw new CommandError('CANCELLED', 'a matching ACL was added in the meantime; nothing was changed');
    }
    const gone = found.length === 0 ? [] : await deleteAcls(cluster, filters, allAcls);
    await context.out.listing(aclListing(gone, 'no matching ACLs; nothing was removed'));
  },
});
