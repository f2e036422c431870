/**
 * Builds the yargs parser from the command manifest.
 *
 * A command's module is loaded by its asynchronous builder once yargs has selected the command. Handlers only report the
 * selection. The command runs after parsing, so that its failures are not mistaken for usage errors.
 */
import yargs, { type Argv } from 'yargs';
import type { ClientOptions, Cluster } from '@jackdaw/client';
import type { Command, CommandEntry } from './command.ts';
import { examplesText } from './examples.ts';
import { UsageError } from './failure.ts';
import type { GlobalArgs } from './global-args.ts';
import { flag, repeated, text } from './input/options.ts';
import { groups, namesOf, singles } from './manifest.ts';
import { outputFormats } from './output/output.ts';

export interface Selection {
  readonly command: Pick<Command, 'run'>;
  readonly args: GlobalArgs;
  readonly hasGracefulShutdown: boolean;
  /** Replaces `Cluster.connect`, which tries each bootstrap server once. */
  readonly connect?: (options: ClientOptions, properties: ReadonlyMap<string, string>) => Promise<Cluster>;
}

/** A usage error reported by yargs. The arguments are examined again later to suggest a correction. */
export class ParseFailure extends UsageError {
  readonly unknownNames: readonly string[];

  constructor(message: string, unknownNames: readonly string[]) {
    super(message);
    this.unknownNames = unknownNames;
  }
}

/**
 * Thrown by a handler to end the parse. After a handler that returns, yargs renders the command's help in case it is needed
 * later, which slows down every start.
 */
class CommandSelected extends Error {
  readonly selection: Selection;

  constructor(selection: Selection) {
    super('a command was selected');
    this.selection = selection;
  }
}

/** Returns the selected command, or undefined if help was printed instead. Throws UsageError. */
export async function parseCommandLine(argv: readonly string[]): Promise<Selection | undefined> {
  const select = (found: Selection): never => {
    expectBooleanValues(argv, parser);
    throw new CommandSelected(found);
  };
  const parser = baseParser(withOperands(withRelativeTimes(argv)));
  for (const group of groups) {
    parser.command([group.name, ...(group.aliases ?? [])], group.describe, (inner) => {
      for (const entry of group.commands) addCommand(inner, { entry, path: `${group.name} ${namesOf(entry)[0]}` }, select);
      return inner.demandCommand(
        1,
        `${group.name} needs a command: ${group.commands.map((one) => one.usage.split(' ')[0]).join(', ')}`,
      );
    });
  }
  for (const entry of singles) addCommand(parser, { entry, path: namesOf(entry)[0] as string }, select);
  parser.demandCommand(1, 'a command is required');
  try {
    await parser.parseAsync();
    return undefined;
  } catch (error) {
    if (error instanceof CommandSelected) return error.selection;
    throw error;
  }
}

/**
 * Rejects a boolean flag with an ambiguous value. yargs reads every value other than `true` as false, so `--dry-run=1` would not
 * be a dry run.
 */
function expectBooleanValues(argv: readonly string[], parser: Argv<GlobalArgs>): void {
  const flags = (parser as unknown as { getOptions(): { boolean: readonly string[] } }).getOptions().boolean;
  for (const word of argv.includes('--') ? argv.slice(0, argv.indexOf('--')) : argv) {
    const [, option = '', name = '', value = ''] = /^(--?([^-=][^=]*))=(.*)$/s.exec(word) ?? [];
    if (!flags.includes(name) || value === 'true' || /^(false|0|no|off)$/i.test(value)) continue;
    throw new UsageError(`${option} takes no value, but was given "${value}"`, `use ${option}, or ${option}=true or =false`);
  }
}

interface PlacedCommand {
  readonly entry: CommandEntry;
  /** The command's full name, such as `topic create`. */
  readonly path: string;
}

function addCommand(parser: Argv<GlobalArgs>, { entry, path }: PlacedCommand, select: (found: Selection) => void): void {
  let loaded: Command | undefined;
  parser.command(
    [entry.usage, ...(entry.aliases ?? [])],
    entry.describe,
    async (inner) => {
      loaded = (await entry.load()).command;
      inner.epilogue(examplesText(path));
      // Naming the default group lists the command's own options before the global ones.
      return loaded.build(inner).group([], 'Options:');
    },
    (args) => {
      if (loaded !== undefined)
        select({ command: loaded, args: plainValues(args), hasGracefulShutdown: entry.hasGracefulShutdown === true });
    },
  );
}

/** Joins a time such as `-1h` to the option before it. Otherwise yargs would read it as the options `-1` and `-h`. */
function withRelativeTimes(argv: readonly string[]): string[] {
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length;
  const isValue = (at: number): boolean =>
    at < end && /^-\d[\d.]*[a-z]/.test(argv[at] ?? '') && /^--[^=]+$/.test(argv[at - 1] ?? '');
  return argv.flatMap((word, at) => (isValue(at) ? [] : [isValue(at + 1) ? `${word}=${argv[at + 1]}` : word]));
}

/** A prefix added to each argument after `--`. Without it, yargs would drop those arguments or parse `-x` as an option. */
const operandMark = '\u0000';

/** Marks the arguments after `--` as positional, even if they start with a dash. */
function withOperands(argv: readonly string[]): string[] {
  const end = argv.indexOf('--');
  return end < 0 ? [...argv] : [...argv.slice(0, end), ...argv.slice(end + 1).map((arg) => operandMark + arg)];
}

function plainValues(args: GlobalArgs): GlobalArgs {
  const plain = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(plain);
    return typeof value === 'string' && value.startsWith(operandMark) ? value.slice(1) : value;
  };
  return Object.fromEntries(Object.entries(args).map(([name, value]) => [name, plain(value)])) as unknown as GlobalArgs;
}

/** Creates a parser with the global options and parsing rules. Also used to list a command's options. */
export function baseParser(argv: readonly string[]): Argv<GlobalArgs> {
  const global = 'Everywhere:';
  const parser = yargs([...argv])
    .scriptName('jackdaw')
    // Force English: all other output is English, and yargs' messages are parsed to explain errors.
    .locale('en')
    .parserConfiguration({
      'dot-notation': false,
      'parse-positional-numbers': false,
      'parse-numbers': false,
      'camel-case-expansion': false,
      'strip-aliased': true,
      'boolean-negation': true,
    })
    .exitProcess(false)
    .strict()
    .showHelpOnFail(false)
    .version(false)
    .help('help', 'Show this help')
    .alias('help', 'h')
    .wrap(Math.min(process.stdout.columns ?? 100, 120))
    .option('bootstrap-server', {
      ...text('bootstrap-server', "The cluster's bootstrap servers, as host:port,…"),
      alias: 'b',
      group: global,
    })
    .option('output', { ...text('output', `One of ${outputFormats.join(', ')}`), alias: 'o', group: global })
    .option('profile', { ...text('profile', 'Name of a properties file in ~/.config/jackdaw'), group: global })
    .option('command-config', {
      ...text('command-config', 'Client properties file (security.protocol, sasl.*, ssl.*)'),
      group: global,
    })
    .option('command-property', { ...repeated('One client property, key=value'), alias: 'X', group: global })
    .option('timeout', {
      ...text('timeout', 'Time limit for the command’s requests, including retries'),
      default: '30s',
      group: global,
    })
    .option('quiet', { ...flag('Suppress informational messages'), alias: 'q', group: global })
    .option('verbose', { ...flag('Verbose output, with stack traces'), alias: 'v', group: global })
    .option('color', {
      type: 'boolean',
      default: true,
      describe: 'Use colors on a terminal; disable with --no-color',
      group: global,
    })
    .option('yes', { ...flag('Confirm in advance; scripts need it to delete data'), alias: 'y', group: global })
    .group('help', global)
    .fail((message: string | undefined, error: Error | undefined) => {
      if (error !== undefined && error !== null) throw error;
      const text = (message ?? 'invalid usage').replaceAll(operandMark, '');
      throw new ParseFailure(text, unknownNames(text));
    });
  return parser as unknown as Argv<GlobalArgs>;
}

function unknownNames(message: string): string[] {
  const match = /^Unknown (?:arguments?|commands?): (.*)$/s.exec(message);
  return match === null ? [] : (match[1] as string).split(', ');
}
