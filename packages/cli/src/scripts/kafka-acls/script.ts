/**
 * `kafka-acls`: adds, removes and lists ACLs.
 */
import { createAcls, deleteAcls, fetchGroupAclWarning, KafkaError, listAcls } from '@jackdaw/client';
import { kafkaEntryText, kafkaResourceText } from '../../access/acl-listing.ts';
import type { Context } from '../../command.ts';
import { describeFailure, UsageError } from '../../failure.ts';
import { ask } from '../../input/confirm.ts';
import { adminConnection, connectionOptions } from '../connection-options.ts';
import { expectOneAction, expectWith, expectWithout, warnOfOperands } from '../option-rules.ts';
import type { ScriptArgs } from '../script-args.ts';
import type { KafkaScript } from '../script.ts';
import { kafkaEntryLines, kafkaLines } from './acl-lines.ts';
import {
  checkResources,
  readPatternType,
  readPrincipals,
  readResourceAcls,
  readResources,
  type ResourceAcls,
} from './selection.ts';

export const script: KafkaScript = {
  usage: '--bootstrap-server HOST:PORT --list|--add|--remove [OPTION…]',
  options: {
    ...connectionOptions,
    list: { takes: 'nothing', describe: 'List ACLs' },
    add: { takes: 'nothing', describe: 'Add ACLs' },
    remove: { takes: 'nothing', describe: 'Remove ACLs; without a principal, all ACLs of the resources' },
    topic: { takes: 'value', describe: 'A topic, or * for all' },
    group: { takes: 'value', describe: 'A group, or * for all' },
    'transactional-id': { takes: 'value', describe: 'A transactional id, or * for all' },
    'delegation-token': { takes: 'value', describe: 'A delegation token, or * for all' },
    'user-principal': { takes: 'value', describe: 'A user, for delegation token operations' },
    cluster: { takes: 'nothing', describe: 'The cluster resource' },
    'resource-pattern-type': {
      takes: 'value',
      describe: 'literal (the default) or prefixed; to list or remove, also any or match',
    },
    'allow-principal': { takes: 'value', describe: 'A principal to allow, such as User:alice' },
    'deny-principal': { takes: 'value', describe: 'A principal to deny' },
    'allow-host': { takes: 'value', describe: 'An IP address for --allow-principal; default *' },
    'deny-host': { takes: 'value', describe: 'An IP address for --deny-principal; default *' },
    operation: { takes: 'value', describe: 'Read, Write, Create, Describe, …; default All' },
    producer: { takes: 'nothing', describe: 'The operations that a producer needs' },
    idempotent: { takes: 'nothing', describe: 'With --producer, also IdempotentWrite on the cluster' },
    consumer: { takes: 'nothing', describe: 'The operations that a consumer needs' },
    principal: { takes: 'optional', describe: 'List only the ACLs of this principal' },
    force: { takes: 'nothing', describe: 'Remove without asking' },
    authorizer: connectionOptions.zookeeper,
    'authorizer-properties': connectionOptions.zookeeper,
    'zk-tls-config-file': connectionOptions.zookeeper,
  },
  connection: adminConnection,
  run: async (args, context) => {
    const action = expectOneAction(args, ['list', 'add', 'remove']);
    checkOptions(args);
    warnOfOperands(args, context);
    warnOfUnusedOptions(args, context);
    if (action !== 'list') checkResources(args);
    try {
      if (action === 'list') return await list(args, context);
      for (const one of readResourceAcls(args, (text) => context.out.warn(text)))
        await (action === 'add' ? add(one, context) : remove(one, args.has('force'), context));
    } catch (error) {
      context.out.line(`Error while executing ACL command: ${kafkaMessage(error)}`);
      throw error;
    }
  },
};

function checkOptions(args: ScriptArgs): void {
  expectWithout(args, 'list', ['producer', 'consumer', 'allow-host', 'allow-principal', 'deny-host', 'deny-principal']);
  expectWith(args, 'principal', ['list']);
  expectWith(args, 'idempotent', ['producer']);
  for (const role of ['producer', 'consumer']) {
    expectWithout(args, role, ['operation', 'deny-principal', 'deny-host']);
    expectWith(args, role, ['topic']);
  }
  expectWith(args, 'consumer', ['group']);
  if (!args.has('producer')) expectWithout(args, 'consumer', ['cluster', 'transactional-id']);
  expectWith(args, 'add', ['allow-principal', 'deny-principal']);
  const patternType = readPatternType(args);
  if (args.has('add') && patternType !== 'LITERAL' && patternType !== 'PREFIXED')
    throw new UsageError(`--resource-pattern-type ${patternType} is only a filter`, 'add ACLs with literal or prefixed');
}

/** Kafka accepts these options and silently ignores them. */
function warnOfUnusedOptions(args: ScriptArgs, { out }: Context): void {
  const hasPrincipal = args.has('allow-principal') || args.has('deny-principal');
  if (args.has('operation') && !hasPrincipal) out.warn('ignoring --operation, which needs --allow-principal or --deny-principal');
  for (const kind of ['allow', 'deny']) {
    if (args.has(`${kind}-host`) && !args.has(`${kind}-principal`))
      out.warn(`ignoring --${kind}-host, which needs --${kind}-principal`);
  }
  if (args.has('cluster') && readPatternType(args) !== 'LITERAL')
    out.warn('ignoring --cluster, which needs --resource-pattern-type literal');
}

/** Kafka prints a broker's error with the class of its exception, such as `SecurityDisabledException` for SECURITY_DISABLED. */
function kafkaMessage(error: unknown): string {
  const { code, message } = describeFailure(error);
  if (!(error instanceof KafkaError)) return message;
  const words = code.replace(/_FAILED$/, '').split('_');
  const className = words.map((word) => `${word.charAt(0)}${word.slice(1).toLowerCase()}`).join('');
  return `org.apache.kafka.common.errors.${className}Exception: ${message}`;
}

async function list(args: ScriptArgs, context: Context): Promise<void> {
  const resources = readResources(args);
  const principals = readPrincipals(args, 'principal');
  const cluster = await context.connect();
  const lists = await Promise.all((resources.length === 0 ? [{}] : resources).map((filter) => listAcls(cluster, filter)));
  const acls = [...new Map(lists.flat().map((acl) => [JSON.stringify(acl), acl])).values()];
  const lines =
    principals.length === 0
      ? kafkaLines('Current', acls)
      : principals.flatMap((principal) => [
          `ACLs for principal \`${principal}\``,
          ...kafkaLines(
            'Current',
            acls.filter((acl) => acl.principal === principal),
          ),
        ]);
  for (const line of lines) context.out.line(line);
}

async function add({ resource, acls }: ResourceAcls, context: Context): Promise<void> {
  const cluster = await context.connect();
  const existing = new Set((await listAcls(cluster, resource)).map(kafkaEntryText));
  for (const entry of acls.map(kafkaEntryText).filter((text) => existing.has(text)))
    context.out.line(`Acl (pattern=${kafkaResourceText(resource)}, entry=${entry}) already exists.`);
  const missing = acls.filter((acl) => !existing.has(kafkaEntryText(acl)));
  if (missing.length === 0) return;
  for (const line of kafkaLines('Adding', missing)) context.out.line(line);
  for (const { error } of await createAcls(cluster, missing)) if (error !== undefined) throw error;
  const warning = await fetchGroupAclWarning(cluster, missing);
  if (warning !== null) context.out.warn(warning);
}

async function remove(selected: ResourceAcls, isForced: boolean, context: Context): Promise<void> {
  const { resource, acls } = selected;
  if (isForced || (await isConfirmed(selected, context)))
    await deleteAcls(await context.connect(), acls.length === 0 ? [resource] : acls);
}

async function isConfirmed({ resource, acls }: ResourceAcls, context: Context): Promise<boolean> {
  const filter = `resource filter \`${kafkaResourceText(resource)}\`? (y/n)`;
  const question =
    acls.length === 0
      ? [`Are you sure you want to delete all ACLs for ${filter}`]
      : ['Are you sure you want to remove ACLs: ', ...kafkaEntryLines(acls, ' '), ` from ${filter}`];
  for (const line of question) context.out.line(line);
  if (!context.stdin.isTTY) throw new UsageError('this requires confirmation, but there is no terminal', 'add --force');
  return (await ask(context, '')).toLowerCase() === 'y';
}
