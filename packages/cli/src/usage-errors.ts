/**
 * Converts the option parser's failures into usage errors that suggest a correction.
 */
import type { CommandEntry, CommandGroup } from './command.ts';
import { examples } from './examples.ts';
import { MissingName, UsageError } from './failure.ts';
import { nearestOption } from './input/suggest.ts';
import { namesOf } from './manifest.ts';
import { optionSynonyms, suggestCommand } from './near-misses.ts';
import type { ParseFailure } from './parser.ts';
import { commandIn, optionNames } from './typed-command.ts';

export async function explainParseFailure(failure: ParseFailure, argv: readonly string[]): Promise<UsageError> {
  const { group, entry, words } = commandIn(argv);
  if (entry === undefined) return explainCommand(failure, argv);
  const lacks = /^Not enough non-option arguments: got (\d+)/.exec(failure.message);
  if (lacks !== null) return missingOperand({ group, entry }, Number(lacks[1]));
  const required = /^Missing required argument: (\S+)$/.exec(failure.message);
  if (required !== null) return new MissingName(required[1] as string);
  const name = failure.unknownNames[0];
  if (name === undefined) return new UsageError(failure.message, helpHint(words));
  const asOption = argv.find((word) => /^--?[^-]/.test(word) && optionWord(word) === name);
  if (asOption === undefined) {
    const meant = await suggestCommand(argv);
    return new UsageError(`unexpected argument "${name}"`, meant === undefined ? helpHint(words) : didYouMean(meant));
  }
  const known = await optionNames(argv);
  const nearest = known.find((option) => option === optionSynonyms.get(name)) ?? nearestOption(name, known);
  const hint = nearest === undefined ? helpHint(words) : `did you mean --${nearest}?`;
  return new UsageError(`unknown option ${asOption.replace(/=.*/s, '')}`, hint);
}

/** Explains a command line that names no valid command. */
async function explainCommand(failure: ParseFailure, argv: readonly string[]): Promise<UsageError> {
  const { group, words } = commandIn(argv);
  const meant = words.length === 1 && group !== undefined && argv.length === 1 ? undefined : await suggestCommand(argv);
  const hint = meant === undefined ? helpHint(words) : didYouMean(meant);
  if (group === undefined)
    return new UsageError(words[0] === undefined ? failure.message : `unknown command "${words[0]}"`, hint);
  const verbs = group.commands.map((one) => namesOf(one)[0]).join(', ');
  if (words[1] === undefined) return new UsageError(`${group.name} needs a command: ${verbs}`, hint);
  return new UsageError(`${group.name}: unknown command "${words[1]}"`, meant === undefined ? `one of ${verbs}` : hint);
}

function didYouMean(command: string): string {
  return `did you mean \`jackdaw ${command}\`?`;
}

/**
 * The noun that an error message uses for a missing `id` or `name` argument, by command group. Only groups whose own name would
 * be the wrong noun are listed.
 */
const ownersOfIds: ReadonlyMap<string, string> = new Map([
  ['dev', 'broker'],
  ['quorum', 'node'],
  ['security', 'name'],
]);

/** Builds the error for the first required positional argument that is missing. */
function missingOperand(
  { group, entry }: { readonly group: CommandGroup | undefined; readonly entry: CommandEntry },
  given: number,
) {
  const operand = [...entry.usage.matchAll(/<([a-z]+)/g)][given]?.[1]?.replace(/s$/, '') ?? 'argument';
  const isOfGroup = group !== undefined && ['id', 'name'].includes(operand);
  return new MissingName(isOfGroup ? (ownersOfIds.get(group.name) ?? group.name) : operand);
}

/** Returns an example of the invoked command, as a fallback hint. */
export function exampleHint(argv: readonly string[]): string | undefined {
  const { group, entry } = commandIn(argv);
  if (entry === undefined) return undefined;
  const path = [...(group === undefined ? [] : [group.name]), namesOf(entry)[0]].join(' ');
  const example = examples.get(path)?.[0]?.[0];
  return example === undefined ? undefined : `for example \`jackdaw ${example}\``;
}

function optionWord(word: string): string {
  return word.replace(/^--?(no-)?/, '').replace(/=.*/s, '');
}

function helpHint(words: readonly string[]): string {
  const { group, entry } = commandIn(words.slice(0, 2));
  const path =
    entry === undefined || group === undefined
      ? words.slice(0, group === undefined && entry === undefined ? 0 : 1)
      : words.slice(0, 2);
  return path.length === 0 ? '`jackdaw --help` lists the commands' : `see \`jackdaw ${path.join(' ')} --help\``;
}
