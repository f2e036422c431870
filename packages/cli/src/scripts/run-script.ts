/**
 * `jackdaw scripts run NAME ARGUMENT…`: runs the stand-in for one of Kafka's scripts. It bypasses the CLI's parser, because the
 * arguments follow Kafka's rules.
 */
import { softwareVersion } from '@jackdaw/client/version';
import { exitCodes, UsageError } from '../failure.ts';
import type { GlobalArgs } from '../global-args.ts';
import type { Selection } from '../parser.ts';
import { run, runSelected } from '../run.ts';
import { ScriptArgs, type ScriptOptions } from './script-args.ts';
import { connectScript } from './script-connect.ts';
import { alternatives, scripts, scriptsByClass } from './script-table.ts';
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

export async function runScript(file: string, argv: readonly string[]): Promise<number> {
  const name = file.replace(/\.(sh|bat)$/, '');
  const [first = '', ...rest] = argv;
  if (name === 'kafka-run-class' && /^(org\.apache\.)?kafka\./.test(first)) {
    const script = scriptsByClass.get(first.slice(first.lastIndexOf('.') + 1));
    if (script !== undefined) return runScript(script, rest);
  }
  if (name === 'kafka-server-start' && /^[^-]/.test(first))
    return run(['server', 'start', '--kafka-home', process.env['JACKDAW_HOME'] ?? process.cwd(), '--config', ...argv]);
  const code = await runSelected(argv, () => select(name, argv));
  // Kafka's tools have one exit code for all failures.
  return code === exitCodes.done || code === exitCodes.interrupted ? code : exitCodes.failed;
}

async function select(name: string, argv: readonly string[]): Promise<Selection | undefined> {
  const load = scripts.get(name);
  if (load === undefined) throw explainMissing(name, argv);
  const { script } = await load();
  const args = new ScriptArgs(argv, { ...script.options, ...standardOptions });
  if (args.has('help') || args.has('version')) {
    process.stdout.write(`${args.has('help') ? helpText(name, script) : `jackdaw ${softwareVersion}`}\n`);
    return undefined;
  }
  return {
    command: { run: (_globals, context) => script.run(args, context) },
    args: { ...defaults, ...script.connection?.(args) },
    hasGracefulShutdown: script.hasGracefulShutdown === true,
    connect: connectScript,
  };
}

function explainMissing(name: string, [first = '-']: readonly string[]): UsageError {
  const alternative = alternatives.get(name);
  if (alternative !== undefined) return new UsageError(`Jackdaw does not include ${name}`, alternative);
  if (name === 'kafka-server-start')
    return new UsageError('the first argument must be a config file', `${name} server.properties [--override property=value]…`);
  if (name !== 'kafka-run-class')
    return new UsageError(`there is no script "${name}"`, `one of ${[...scripts.keys()].join(', ')}`);
  return first.startsWith('-')
    ? new UsageError('the first argument must be a class', 'for example org.apache.kafka.tools.GetOffsetShell')
    : new UsageError(`cannot load the Java class ${first}`, "run it from Kafka's distribution; Jackdaw has no JVM");
}

function helpText(name: string, { usage, options }: KafkaScript): string {
  const rows = Object.entries({ ...options, ...standardOptions }).flatMap(([option, row]) =>
    'describe' in row ? [`  --${`${option}${row.takes === 'nothing' ? '' : ' VALUE'}`.padEnd(36)} ${row.describe}`] : [],
  );
  return [`usage: ${name} ${usage}`, '', ...rows].join('\n');
}
