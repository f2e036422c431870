/**
 * `jackdaw scripts run NAME ARGUMENT…`: runs the stand-in for one of Kafka's scripts. It bypasses the CLI's parser, because the
 * arguments follow Kafka's rules.
 */
import { exitCodes, UsageError } from '../failure.ts';
import type { GlobalArgs } from '../global-args.ts';
import type { Selection } from '../parser.ts';
import { runSelected } from '../run.ts';
import { readVersion } from '../version.ts';
import { ScriptArgs, type ScriptOptions } from './script-args.ts';
import { connectScript } from './script-connect.ts';
import { scripts } from './script-table.ts';
import type { KafkaScript } from './script.ts';

const standardOptions: ScriptOptions = {
  help: { takes: 'nothing', describe: 'Show this help', aliases: ['h'] },
  version: { takes: 'nothing', describe: "Print Jackdaw's version" },
};

const defaults: GlobalArgs = {
  'bootstrap-server': undefined,
  profile: undefined,
  'command-config': undefined,
  'command-property': undefined,
  output: 'kafka',
  quiet: false,
  verbose: false,
  color: false,
  // The Java client's default.api.timeout.ms.
  timeout: '60s',
  yes: false,
};

export async function runScript(name: string, argv: readonly string[]): Promise<number> {
  const code = await runSelected(argv, () => select(name.replace(/\.sh$/, ''), argv));
  // Kafka's tools have one exit code for all failures.
  return code === exitCodes.done || code === exitCodes.interrupted ? code : exitCodes.failed;
}

async function select(name: string, argv: readonly string[]): Promise<Selection | undefined> {
  const load = scripts.get(name);
  if (load === undefined) throw new UsageError(`there is no script "${name}"`, `one of ${[...scripts.keys()].join(', ')}`);
  const { script } = await load();
  const args = new ScriptArgs(argv, { ...script.options, ...standardOptions });
  if (args.has('help') || args.has('version')) {
    process.stdout.write(`${args.has('help') ? helpText(name, script) : `jackdaw ${readVersion()}`}\n`);
    return undefined;
  }
  return {
    command: { run: (_globals, context) => script.run(args, context) },
    args: { ...defaults, ...script.connection?.(args) },
    hasGracefulShutdown: script.hasGracefulShutdown === true,
    connect: connectScript,
  };
}

function helpText(name: string, { usage, options }: KafkaScript): string {
  const rows = Object.entries({ ...options, ...standardOptions }).flatMap(([option, row]) =>
    'describe' in row ? [`  --${`${option}${row.takes === 'nothing' ? '' : ' VALUE'}`.padEnd(36)} ${row.describe}`] : [],
  );
  return [`usage: ${name} ${usage}`, '', ...rows].join('\n');
}
