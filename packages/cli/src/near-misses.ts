/**
 * Suggests the intended command for an invalid one, such as `topics`, `list topics`, `get topic orders` or `kafka-topics
 * --list`.
 *
 * A command consists of a noun and a verb. Both are matched in either order, by name, by other tools' synonyms, and allowing
 * for typos. Action options in the style of Kafka's tools count as verbs. The remaining arguments are appended. Only command
 * lines that parse are suggested, so a suggestion can be run as printed.
 *
 * A destructive command is suggested only if the user named both its noun and its verb. A synonym or a missing noun leads to
 * the command's help instead, and a typo to no suggestion, because `undelete` is only two letters away from `delete`.
 */
import { shellQuote, withoutSecret } from './invocation.ts';
import type { CommandGroup } from './command.ts';
import { examples } from './examples.ts';
import { destructiveOptions, nearestName } from './input/suggest.ts';
import { groups, namesOf, singles } from './manifest.ts';
import { parseCommandLine } from './parser.ts';
import { commandIn, optionNames } from './typed-command.ts';

/** Maps noun synonyms, and the names of Kafka's tools without `kafka-` and `.sh`, to a command group or a command. */
const nounSynonyms: ReadonlyMap<string, string> = new Map([
  ...['reassignment', 'reassign-partition'].map((word) => [word, 'partition'] as const),
  ...['consumer-group', 'consumergroup', 'offset', 'lag'].map((word) => [word, 'group'] as const),
  ...['node', 'server'].map((word) => [word, 'broker'] as const),
  ...['voter', 'controller', 'metadata-quorum'].map((word) => [word, 'quorum'] as const),
  ...['producer', 'console-producer', 'write', 'send', 'publish'].map((word) => [word, 'produce'] as const),
  ...['consumer', 'console-consumer', 'read', 'tail', 'cat', 'message', 'record'].map((word) => [word, 'consume'] as const),
  ...['feature', 'broker-api-version'].map((word) => [word, 'cluster features'] as const),
  ...['disk', 'log-dir'].map((word) => [word, 'broker disks'] as const),
  ['config', 'topic config'],
  ['dump-log', 'log dump'],
  ['delete-record', 'topic trim'],
  ['leader-election', 'partition elect'],
  ['storage', 'server format'],
  ['server-start', 'server start'],
  ['server-stop', 'dev down'],
  ['permission', 'acl'],
  ['certificate', 'security'],
  ['ping', 'doctor'],
]);

/** Groups of synonymous verbs, each in order of preference. */
const verbSynonyms: readonly (readonly string[])[] = [
  ['list', 'ls', 'show', 'get', 'all', 'verify'],
  ['describe', 'info', 'show', 'get', 'list', 'inspect', 'view', 'details', 'lag'],
  ['create', 'add', 'new', 'make', 'allow', 'grant', 'issue', 'init', 'set'],
  ['delete', 'remove', 'rm', 'del', 'drop', 'destroy', 'revoke', 'abort'],
  ['alter', 'update', 'edit', 'change', 'modify', 'set', 'config'],
  ['add-partitions', 'alter-config', 'alter'],
  ['reset-offsets', 'reset', 'seek', 'rewind'],
  ['trim', 'purge', 'empty', 'truncate', 'clear', 'delete-records'],
  ['move', 'reassign', 'migrate', 'execute'],
  ['drain', 'evacuate', 'decommission'],
  ['down', 'stop', 'halt', 'shutdown'],
];
/** The verb groups that apply when the noun is given explicitly, as in `broker status`. */
const verbSynonymsWithNoun: readonly (readonly string[])[] = [...verbSynonyms, ['status', 'health', 'describe', 'info', 'list']];

/** Maps the options of rpk, kcat and older Kafka tools, and other likely guesses, to those of this CLI. */
export const optionSynonyms: ReadonlyMap<string, string> = new Map([
  ...['brokers', 'broker-list', 'bootstrap', 'bootstrap-servers'].map((name) => [name, 'bootstrap-server'] as const),
  ...['consumer.config', 'producer.config'].map((name) => [name, 'command-config'] as const),
  ...['consumer-property', 'producer-property'].map((name) => [name, 'command-property'] as const),
  ['replicas', 'replication-factor'],
  ['topic-config', 'config'],
  ['num', 'max-messages'],
  ['whitelist', 'include'],
  ...['filter', 'where'].map((name) => [name, 'match'] as const),
]);

/** The option that takes a file, for commands to which other tools pass the file as the last argument. */
const fileOptions: ReadonlyMap<string, string> = new Map([
  ...['start', 'format', 'check-config', 'print-config'].map((verb) => [`server ${verb}`, '-c'] as const),
  ['produce', '--file'],
]);

/**
 * The most differences at which a word still counts as a typo. With more, it is more likely a command that this CLI lacks:
 * `profile` is not a typo of `produce`.
 */
const maxTypos = 2;

/** Matches the options of Kafka's tools that correspond to subcommands in this CLI. */
const verbOption = /^--(list|create|delete|describe|alter|add|remove|reset-offsets|execute|verify)$/;
/** Matches options that take no value. Any other option is assumed to be followed by its value. */
const flagOption = /^(-[qvyhwe]|--(no|if|all|exclude|under|unavailable|at)-.*)$/;
const flagOptions: ReadonlySet<string> = new Set(
  ['all', 'quiet', 'verbose', 'yes', 'help', 'watch', 'exit', 'force', 'from-beginning', 'execute', 'members', 'state'].map(
    (name) => `--${name}`,
  ),
);

interface Suggestion {
  readonly path: string;
  readonly operands: readonly string[];
  /** A penalty used to rank suggestions; lower is better. A typo match costs more than a synonym. */
  readonly distance: number;
  readonly hasTypo: boolean;
}

/** Translates a kafka-configs command line for a topic or group, for example into `topic config set orders retention.ms=1`. */
function configCommand(argv: readonly string[]): string[] | undefined {
  if (!/^(kafka-)?configs?(\.sh|\.bat)?$/.test(argv[0] ?? '')) return undefined;
  const valueOf = (option: string): string | undefined => (argv.includes(option) ? argv[argv.indexOf(option) + 1] : undefined);
  const things = ['topic', 'group'];
  const thing = things.find((one) => argv.includes(`--${one}`) || [one, `${one}s`].includes(valueOf('--entity-type') ?? ''));
  const name = valueOf(`--${thing}`) ?? valueOf('--entity-name');
  if (thing === undefined || name === undefined) return undefined;
  const added = valueOf('--add-config');
  if (added !== undefined) return [thing, 'config', 'set', name, ...added.split(/,(?=[a-z.]+=)/)];
  const deleted = valueOf('--delete-config');
  if (deleted !== undefined) return [thing, 'config', 'unset', name, ...deleted.split(',')];
  return [thing, 'config', 'get', name];
}

/** Returns the most likely intended arguments, or undefined if no command is close. */
export async function suggestCommand(argv: readonly string[]): Promise<string | undefined> {
  const ofConfigs = configCommand(argv);
  if (ofConfigs !== undefined) return formatCommand(ofConfigs);
  const { words, options } = splitArguments(argv);
  const candidates = candidatesFor(withClusterConfig(words)).toSorted((a, b) => a.distance - b.distance);
  const likely = candidates.filter(({ distance }) => distance <= (candidates[0]?.distance ?? 0) + 1);
  // Try first with all options, then without those that the command does not support.
  for (const optionsFor of [(): typeof options => options, knownOptions]) {
    for (const candidate of [...likely, ...likely.flatMap(withFileOption)]) {
      const command = candidate.path.split(' ');
      const typed = [...command, ...candidate.operands, ...(await optionsFor(command, options)).flat()];
      if (!(await isValidCommand(typed))) continue;
      if (candidate.distance > 0 && isDestructive(typed)) return helpFor(candidate);
      // Never turn a dry run into the real thing.
      return argv.some(isDryRun) && !typed.some(isDryRun) ? undefined : formatCommand(typed);
    }
  }
  const [first] = likely;
  if (first === undefined) return undefined;
  const example = examples.get(first.path)?.[0]?.[0] ?? first.path;
  return isDestructive(example.split(' ')) ? helpFor(first) : example;
}

function isDestructive(argv: readonly string[]): boolean {
  const options = argv.flatMap((word) => /^--([^=]+)/.exec(word)?.[1] ?? []);
  return commandIn(argv).entry?.isDestructive === true || options.some((name) => destructiveOptions.has(name));
}

function helpFor({ path, hasTypo }: Suggestion): string | undefined {
  return hasTypo ? undefined : `${path} --help`;
}

/**
 * Rewrites `cluster config …` as `broker config … default`, because the cluster-wide configs are the brokers' default configs.
 */
function withClusterConfig(words: readonly string[]): readonly string[] {
  const [noun, verb, action = 'get', ...entries] = words;
  if (noun !== 'cluster' || !/^configs?$/.test(verb ?? '')) return words;
  // rpk takes the key and the value as two arguments.
  const isPair = action === 'set' && entries.length === 2 && !entries.join('').includes('=');
  return [
    'broker',
    'config',
    ['set', 'unset'].includes(action) ? action : 'get',
    'default',
    ...(isPair ? [entries.join('=')] : entries),
  ];
}

function withFileOption(suggestion: Suggestion): Suggestion[] {
  const { path, operands } = suggestion;
  const [option, file] = [fileOptions.get(path), operands.at(-1)];
  if (option === undefined || file === undefined || !/[./\\]/.test(file)) return [];
  return [{ ...suggestion, operands: [...operands.slice(0, -1), option, file] }];
}

function isDryRun(word: string): boolean {
  return /^--(dry-run|validate-only)\b/.test(word);
}

function formatCommand(words: readonly string[]): string {
  return words.map((word) => shellQuote(withoutSecret(word))).join(' ');
}

/** An option followed by its value, if it has one. */
type Option = readonly string[];

async function knownOptions(command: readonly string[], options: readonly Option[]): Promise<readonly Option[]> {
  const known = await optionNames(command);
  return options.flatMap(([option = '', ...value]) => {
    const name = option.replace(/^--?|=.*/gs, '');
    // Always keep -b and -X. Without them, the suggested command would act on another cluster.
    if (known.includes(name) || /^-[bX]/.test(option)) return [[option, ...value]];
    const synonym = optionSynonyms.get(name);
    return synonym !== undefined && known.includes(synonym) ? [[option.replace(/^[^=]*/, `--${synonym}`), ...value]] : [];
  });
}

function isValidCommand(argv: readonly string[]): Promise<boolean> {
  return parseCommandLine(argv).then(
    (selection) => selection !== undefined,
    () => false,
  );
}

/**
 * Splits a command line into positional arguments and options. An action option such as `--list` becomes the second positional.
 */
function splitArguments(argv: readonly string[]): { readonly words: readonly string[]; readonly options: readonly Option[] } {
  const words: string[] = [];
  const options: Option[] = [];
  let verb: string | undefined;
  for (let at = 0; at < argv.length; at++) {
    const word = argv[at] as string;
    if (word === '--') {
      options.push(argv.slice(at));
      break;
    }
    if (!word.startsWith('-')) words.push(word);
    else if (verb === undefined && verbOption.test(word)) verb = word.slice(2);
    else {
      const next = argv[at + 1];
      const hasValue = !word.includes('=') && !isFlag(word) && next !== undefined && !next.startsWith('--');
      options.push(hasValue ? [word, next] : [word]);
      if (hasValue) at++;
    }
  }
  return { words: verb === undefined ? words : [...words.slice(0, 1), verb, ...words.slice(1)], options };
}

function isFlag(option: string): boolean {
  return flagOption.test(option) || flagOptions.has(option);
}

function candidatesFor(words: readonly string[]): Suggestion[] {
  const [first, second, ...others] = words;
  if (first === undefined) return [];
  const behind = second === undefined ? [] : [second, ...others];
  // Map `backup restore` to the top-level `restore` command, which matching the verbs of the `backup` group would never find.
  if (first === 'backup' && second === 'restore') return [{ path: 'restore', operands: others, distance: 0, hasTypo: false }];
  const inOrder = matchNoun(first).flatMap((thing) => commandsFor(thing, behind));
  // If the first word is exactly a command group, treat the second as its verb. Trying the words in another order would suggest
  // an unrelated command.
  if (groups.some(({ name }) => name === first)) return inOrder;
  const swapped = second === undefined ? [] : matchNoun(second).flatMap((thing) => commandsFor(thing, [first, ...others]));
  // For a verb without a noun, prefer the topic command, and fall back to other groups that have the verb.
  const byVerb = groups.flatMap((group) => {
    const more = group.name === 'topic' ? 2 : 4;
    return matchVerb(group, first, verbSynonyms).map(({ name, distance, hasTypo }) => {
      return { path: `${group.name} ${name}`, operands: behind, distance: distance + more, hasTypo };
    });
  });
  return [...inOrder, ...swapped, ...byVerb];
}

interface NameMatch {
  readonly name: string;
  readonly distance: number;
  readonly hasTypo: boolean;
}

/** Returns the groups and commands that match a noun by name, alias, synonym or typo. */
function matchNoun(typed: string): NameMatch[] {
  const word = typed.toLowerCase().replace(/^kafka-|\.(sh|bat)$/g, '');
  const known = new Map([
    ...nounSynonyms,
    ...groups.flatMap(({ name, aliases = [] }) => [name, ...aliases].map((one) => [one, name] as const)),
    ...singles.map((entry) => [namesOf(entry)[0] as string, namesOf(entry)[0] as string] as const),
  ]);
  const exact = known.get(word) ?? known.get(word.replace(/s$/, ''));
  if (exact !== undefined) return [{ name: exact, distance: 0, hasTypo: false }];
  const near = nearestName(word, known.keys(), maxTypos);
  return near === undefined ? [] : [{ name: known.get(near) as string, distance: 3, hasTypo: true }];
}

/** Returns the candidate commands for a noun, given the arguments that accompany it. */
function commandsFor({ name, distance, hasTypo }: NameMatch, words: readonly string[]): Suggestion[] {
  const group = groups.find((one) => one.name === name);
  if (group === undefined) return [{ path: name, operands: words, distance, hasTypo }];
  const [word, ...operands] = words;
  const list = group.commands.map((entry) => namesOf(entry)[0] as string);
  const usual = ['list', 'status', 'info'].find((one) => list.includes(one)) ?? list[0];
  if (word === undefined) return [{ path: `${name} ${usual}`, operands: [], distance, hasTypo }];
  const known = matchVerb(group, word, verbSynonymsWithNoun);
  if (known.length > 0)
    return known.map((verb) => ({
      path: `${name} ${verb.name}`,
      operands,
      distance: distance + verb.distance,
      hasTypo: hasTypo || verb.hasTypo,
    }));
  // In a command like `topic orders`, the second argument names a resource to describe.
  return list.includes('describe') && operands.length === 0
    ? [{ path: `${name} describe`, operands: words, distance: distance + 4, hasTypo }]
    : [];
}

/** Returns the group's commands that match a verb by name, synonym or typo. */
function matchVerb(group: CommandGroup, word: string, synonyms: readonly (readonly string[])[]): NameMatch[] {
  const known = new Map(
    group.commands.flatMap((entry) => namesOf(entry).map((one) => [one, namesOf(entry)[0] as string] as const)),
  );
  const exact = known.get(word);
  const others = synonyms
    .filter((words) => words.includes(word))
    .flatMap((words) => words.flatMap((one) => known.get(one) ?? []));
  const found = new Set([...(exact === undefined ? [] : [exact]), ...others]);
  if (found.size > 0) return [...found].map((name) => ({ name, distance: name === exact ? 0 : 1, hasTypo: false }));
  const near = nearestName(word, known.keys(), maxTypos);
  return near === undefined ? [] : [{ name: known.get(near) as string, distance: 3, hasTypo: true }];
}
