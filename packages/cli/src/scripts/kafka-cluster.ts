/**
 * `kafka-cluster`: prints the cluster's id, endpoints and API versions, and unregisters nodes.
 */
import { maxOf } from '@jackdaw/base';
import { describeCluster, unregisterBroker, unregisterController } from '@jackdaw/client';
import { int32Max } from '@jackdaw/protocol';
import type { Context } from '../command.ts';
import { UsageError } from '../failure.ts';
import { parseInteger } from '../input/quantities.ts';
import { inHashOrder } from '../output/java-hash-order.ts';
import { printApiVersions } from './api-versions.ts';
import { connectionOptions } from './connection-options.ts';
import { expectWithout } from './option-rules.ts';
import type { ScriptArgs } from './script-args.ts';
import type { KafkaScript } from './script.ts';

interface Subcommand {
  /** The option that only some subcommands take. */
  readonly option?: string;
  readonly run: (args: ScriptArgs, context: Context) => Promise<void>;
}

const subcommands = new Map<string, Subcommand>([
  ['cluster-id', { run: printClusterId }],
  ['list-endpoints', { option: 'include-fenced-brokers', run: listEndpoints }],
  ['api-versions', { run: (_args, context) => printApiVersions(context) }],
  ['unregister', { option: 'id', run: (args, context) => unregister('Broker', args, context) }],
  ['unregister-controller', { option: 'id', run: (args, context) => unregister('Controller', args, context) }],
]);

export const script: KafkaScript = {
  usage: `${[...subcommands.keys()].join('|')} --bootstrap-server HOST:PORT [OPTION…]`,
  options: {
    'bootstrap-server': { ...connectionOptions['bootstrap-server'], aliases: ['b'] },
    'bootstrap-controller': { ...connectionOptions['bootstrap-controller'], aliases: ['C'] },
    'command-config': { ...connectionOptions['command-config'], aliases: ['c'] },
    config: { takes: 'value', describe: 'The former name of --command-config' },
    id: { takes: 'value', describe: 'The node to unregister', aliases: ['i'] },
    'include-fenced-brokers': { takes: 'nothing', describe: 'List fenced brokers too' },
  },
  connection: (args) => {
    expectWithout(args, 'config', ['command-config']);
    return {
      'bootstrap-server': args.required('bootstrap-server'),
      'command-config': args.value('command-config') ?? args.value('config'),
    };
  },
  run: (args, context) => {
    const name = args.operands.join(' ');
    const subcommand = subcommands.get(name);
    if (subcommand === undefined)
      throw new UsageError(
        name === '' ? 'no command' : `unknown command "${name}"`,
        `one of ${[...subcommands.keys()].join(', ')}`,
      );
    const misplaced = ['id', 'include-fenced-brokers'].find((option) => args.has(option) && option !== subcommand.option);
    if (misplaced !== undefined) throw new UsageError(`${name} does not take --${misplaced}`);
    if (args.has('config'))
      context.out.line(
        'Option --config has been deprecated and will be removed in a future version. Use --command-config instead.',
      );
    return subcommand.run(args, context);
  },
};

async function printClusterId(_args: ScriptArgs, context: Context): Promise<void> {
  context.out.line(`Cluster ID: ${(await describeCluster(await context.connect())).clusterId}`);
}

async function listEndpoints(args: ScriptArgs, context: Context): Promise<void> {
  const { brokers: all } = await describeCluster(await context.connect());
  const brokers = inHashOrder(
    all.filter(({ isFenced }) => !isFenced || args.has('include-fenced-brokers')),
    ({ nodeId }) => nodeId,
  );
  const rackWidths = brokers.flatMap(({ rack }) => rack?.length ?? []);
  const hostWidth = maxOf(brokers.map(({ host }) => host.length));
  const widths = [10, hostWidth, 10, rackWidths.length === 0 ? 10 : maxOf(rackWidths), 10, 15];
  const rows = brokers.map(({ nodeId, host, port, rack, isFenced }) => [
    nodeId,
    host,
    port,
    rack,
    isFenced ? 'fenced' : 'unfenced',
    'broker',
  ]);
  for (const cells of [['ID', 'HOST', 'PORT', 'RACK', 'STATE', 'ENDPOINT_TYPE'], ...rows])
    context.out.line(cells.map((cell, i) => String(cell).padEnd(widths[i] ?? 0)).join(' '));
}

async function unregister(role: 'Broker' | 'Controller', args: ScriptArgs, context: Context): Promise<void> {
  const id = parseInteger(args.required('id'), '--id', { min: 0, max: int32Max });
  await (role === 'Broker' ? unregisterBroker : unregisterController)(await context.connect(), id);
  context.out.line(`${role} ${id} is no longer registered.`);
}
