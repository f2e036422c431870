/**
 * Identifies the command and its options from a possibly invalid command line, for completion and error explanations.
 */
import yargs from 'yargs';
import type { CommandEntry, CommandGroup } from './command.ts';
import { groups, namesOf, singles } from './manifest.ts';
import { baseParser } from './parser.ts';

/** Returns the long option names of the command in `argv`, including the global options. */
export async function optionNames(argv: readonly string[]): Promise<string[]> {
  const entry = findEntry(argv);
  const parser = baseParser([]);
  if (entry !== undefined) (await entry.load()).command.build(parser);
  const help = await parser.getHelp();
  return [...new Set([...help.matchAll(/--([a-z][a-z0-9-]*)/g)].map((match) => match[1] as string))];
}

/** Returns the manifest entry that the arguments name, if any. */
export function findEntry(argv: readonly string[]): CommandEntry | undefined {
  return commandIn(argv).entry;
}

interface Typed {
  readonly words: readonly string[];
  readonly group: CommandGroup | undefined;
  readonly entry: CommandEntry | undefined;
}

/** Resolves the positional arguments as far as possible: to a group, a command, or neither. */
export function commandIn(argv: readonly string[]): Typed {
  const words = yargs([...argv])
    .help(false)
    .version(false)
    .parserConfiguration({ 'parse-positional-numbers': false })
    .parseSync()
    ._.map(String);
  const group = groups.find(({ name, aliases = [] }) => [name, ...aliases].includes(words[0] ?? ''));
  const entry =
    group === undefined
      ? singles.find((one) => namesOf(one).includes(words[0] ?? ''))
      : group.commands.find((one) => namesOf(one).includes(words[1] ?? ''));
  return { words, group, entry };
}
