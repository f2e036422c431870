/**
 * The CLI's entry point, which loads only the code that the requested command needs.
 *
 * `jackdaw`, `--help` and `version` are handled from the manifest, without the option parser. Everything else goes through
 * `run.ts`. `main` returns the exit code instead of calling process.exit.
 */
import { maxOf } from '@jackdaw/base';
import { softwareVersion } from '@jackdaw/client/version';
import { bareInvocation, completeCommand } from './invocation.ts';
import { groups, singles } from './manifest.ts';

export async function main(argv: readonly string[]): Promise<number> {
  const first = argv[0];
  if (first === undefined || (argv.length === 1 && ['--help', '-h', 'help'].includes(first))) {
    process.stdout.write(`${rootHelp()}\n`);
    return first === undefined ? 2 : 0;
  }
  if (argv.length === 1 && ['--version', '-V', 'version'].includes(first)) {
    process.stdout.write(`jackdaw ${softwareVersion}\n`);
    return 0;
  }
  // Support `help topic create`, as git and kubectl do.
  if (first === 'help') return main([...argv.slice(1), '--help']);
  if (first === '--get-completions') {
    const { printCompletions } = await import('./completion/candidates.ts');
    return printCompletions(argv.slice(1));
  }
  if (first === 'scripts' && argv[1] === 'run' && argv[2]?.startsWith('-') === false) {
    const { runScript } = await import('./scripts/run-script.ts');
    return runScript(argv[2], argv.slice(3));
  }
  const { run } = await import('./run.ts');
  return run(argv);
}

function rootHelp(): string {
  const rows = [
    ...groups.map((group) => [
      `${group.name} …`,
      `${group.describe}: ${group.commands.map((one) => commandName(one.usage)).join(', ')}`,
    ]),
    ...singles.map((single) => [commandName(single.usage), single.describe]),
  ] as [string, string][];
  const width = maxOf(rows.map(([name]) => name.length));
  return [
    'jackdaw: a Kafka-compatible broker, and a CLI for Jackdaw and Kafka clusters',
    '',
    'usage: jackdaw <command> [options]',
    '',
    ...rows.map(([name, text]) => `  ${name.padEnd(width)}  ${text}`),
    '',
    'Global options: -b host:port,… -o table|wide|json|ndjson|yaml|kafka|name --timeout 30s --help',
    `Get started: ${completeCommand('dev up -n 3', bareInvocation(process.env))}`,
  ].join('\n');
}

function commandName(usage: string): string {
  return usage.split(' ')[0] as string;
}
