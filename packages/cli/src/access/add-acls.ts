/**
 * The shared implementation of `jackdaw acl allow` and `jackdaw acl deny`, which differ only in the permission type.
 */
import { checkAcl, createAcls, fetchAclObstacle, type Acl } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { defineCommand, type Command } from '../command.ts';
import { CommandError, exitCodes, UsageError } from '../failure.ts';
import { repeated } from '../input/options.ts';
import { printOutcomes } from '../outcomes.ts';
import { kafkaLines } from './acl-listing.ts';
import { allAcls, fetchEnforcementWarning } from './authorizer-settings.ts';
import { expectResources, operationsOf, principalOf, resourceText, withResources, toKebabCase } from './acl-args.ts';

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
        .option('host', repeated('Apply only to this IP address or range, such as 10.0.0.0/8'))
        .option('for-later', { type: 'boolean', describe: 'Store the ACLs even if the brokers cannot enforce them yet' }),
    run: async (args, context) => {
      const operationNames = args.operations ?? [];
      if (operationNames.length === 0)
        throw new UsageError('no operation specified', 'for example produce, consume, read or all');
      const principal = principalOf(args.user);
      const hosts = args.host ?? ['*'];
      const acls = expectResources(args).flatMap((resource) =>
        operationsOf(operationNames, resource.resourceType).flatMap((operation) =>
          hosts.map((host): Acl => ({ ...resource, principal, host, operation, permission })),
        ),
      );
      for (const acl of acls) expectNoMistake(acl, args['resource-pattern-type'] !== undefined);
      const isForLater = args['for-later'] === true;
      const cluster = await context.connect();
      const obstacle = await fetchAclObstacle(cluster, acls);
      if (obstacle !== null && !isForLater) throw noEffect(obstacle);
      // Without an authorizer, an ALLOW already holds, but a DENY would only seem to.
      const outcomes = await createAcls(cluster, acls, permission === 'ALLOW' || isForLater ? allAcls : {});
      if (outcomes.some(({ error }) => error?.code === ErrorCode.SECURITY_DISABLED) && permission === 'DENY' && !isForLater)
        throw noEffect('a DENY has no effect until authorizer.class.name=StandardAuthorizer is set on the brokers');
      if (context.out.format === 'kafka') for (const line of kafkaLines('Adding', acls)) context.out.line(line);
      const named = outcomes.map((outcome, i) => ({ ...outcome, name: shortText(acls[i] as Acl) }));
      const code = await printOutcomes(context.out, named, {
        done: permission === 'ALLOW' ? 'allowed' : 'denied',
        kafkaFailed: (_name, message) => `Error while executing ACL command: ${message}`,
      });
      if (code === exitCodes.failed) return code;
      for (const warning of [await fetchEnforcementWarning(cluster), obstacle]) if (warning !== null) context.out.warn(warning);
      return code;
    },
  });
}

/** Any name is valid for a group or a transactional id, so an explicit pattern type confirms an unusual one. */
function expectNoMistake(acl: Acl, hasPatternType: boolean): void {
  const isConfirmed = hasPatternType && acl.resourceType !== 'TOPIC';
  const mistake = checkAcl(isConfirmed ? { ...acl, resourceName: '*', patternType: 'LITERAL' } : acl);
  if (mistake !== null) throw new UsageError(mistake.problem, mistake.remedy);
}

function noEffect(reason: string): CommandError {
  return new CommandError('ACL_NOT_ENFORCED', reason, {
    hint: 'nothing was stored; to prepare the ACLs anyway, add --for-later',
  });
}

function shortText(acl: Acl): string {
  const from = acl.host === '*' ? '' : ` from ${acl.host}`;
  return `${acl.principal} ${toKebabCase(acl.operation)} ${resourceText(acl)}${from}`;
}
