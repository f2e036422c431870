/**
 * The shared implementation of `jackdaw acl allow` and `jackdaw acl deny`, which differ only in the permission type.
 */
import { createAcls, fetchGroupAclWarning, type Acl } from '@jackdaw/client';
import { defineCommand, type Command } from '../command.ts';
import { exitCodes, UsageError } from '../failure.ts';
import { repeated } from '../input/options.ts';
import { printOutcomes } from '../outcomes.ts';
import { kafkaLines } from './acl-listing.ts';
import { allAcls, fetchEnforcementWarning } from './authorizer-settings.ts';
import { expectResources, hostsOf, operationsOf, principalOf, resourceText, withResources, toKebabCase } from './acl-args.ts';

export function addingCommand(permission: 'ALLOW' | 'DENY'): Command {
  return defineCommand({
    build: (yargs) =>
      withResources(yargs)
        .positional('user', {
          type: 'string',
          demandOption: true,
          describe: 'The principal, such as alice or Group:sales; "*" matches all users',
        })
        .positional('operations', {
          type: 'string',
          array: true,
          describe: 'produce, consume, or read, write, create, delete, alter, describe, …, all',
        })
        .option('host', repeated('Apply only to this IP address or range, such as 10.0.0.0/8')),
    run: async (args, context) => {
      const operationNames = args.operations ?? [];
      if (operationNames.length === 0)
        throw new UsageError('no operation specified', 'for example produce, consume, read or all');
      const principal = principalOf(args.user);
      const hosts = hostsOf(args.host);
      const acls = expectResources(args).flatMap((resource) =>
        operationsOf(operationNames, resource.resourceType).flatMap((operation) =>
          hosts.map((host): Acl => ({ ...resource, principal, host, operation, permission })),
        ),
      );
      const cluster = await context.connect();
      const outcomes = await createAcls(cluster, acls, allAcls);
      if (context.out.format === 'kafka') for (const line of kafkaLines('Adding', acls)) context.out.line(line);
      const named = outcomes.map((outcome, i) => ({ ...outcome, name: shortText(acls[i] as Acl) }));
      const code = await printOutcomes(context.out, named, {
        done: permission === 'ALLOW' ? 'allowed' : 'denied',
        kafkaFailed: (_name, message) => `Error while executing ACL command: ${message}`,
      });
      if (code === exitCodes.failed) return code;
      const denied = permission === 'DENY' ? principal : undefined;
      const warnings = await Promise.all([fetchEnforcementWarning(cluster, denied), fetchGroupAclWarning(cluster, acls)]);
      for (const warning of warnings) if (warning !== null) context.out.warn(warning);
      return code;
    },
  });
}

function shortText(acl: Acl): string {
  const from = acl.host === '*' ? '' : ` from ${acl.host}`;
  return `${acl.principal} ${toKebabCase(acl.operation)} ${resourceText(acl)}${from}`;
}
