/**
 * Reads the options that the console producer and consumer share, under their current or deprecated names.
 */
import { readTextFile } from '@jackdaw/client/security';
import type { Context } from '../../command.ts';
import { UsageError } from '../../failure.ts';
import { parseProperties } from '../../input/properties.ts';
import { parsePairs } from '../../input/quantities.ts';
import { findTypoTarget } from '../../input/suggest.ts';
import type { ScriptArgs, ScriptOptions } from '../script-args.ts';
import type { ScriptConnection } from '../script.ts';

/** Maps the current names of options to their deprecated names, in the order in which Kafka's tool warns about them. */
export type Renames = ReadonlyMap<string, string>;

export function deprecatedOptions(renames: Renames): ScriptOptions {
  return Object.fromEntries(
    Array.from(renames, ([name, old]) => [old, { takes: 'value', describe: `The old name of --${name}` }]),
  );
}

/** Returns the name under which an option was given. */
export function givenName(args: ScriptArgs, renames: Renames, name: string): string {
  const old = renames.get(name);
  if (old === undefined || !args.has(old)) return name;
  if (args.has(name)) throw new UsageError(`--${name} and --${old} cannot be combined`, `use only --${name}`);
  return old;
}

/** Prints Kafka's notice for each deprecated option. It belongs on standard output, where Kafka's tool prints it. */
export function printDeprecations({ out }: Context, args: ScriptArgs, renames: Renames, prefix: string): void {
  for (const [name, old] of renames) {
    if (args.has(old))
      out.line(`${prefix} --${old} is deprecated and will be removed in a future version. Use --${name} instead.`);
  }
}

/** `overrides` are client properties that options have set, as name=value. */
export function consoleConnection(args: ScriptArgs, renames: Renames, overrides: readonly string[]): ScriptConnection {
  return {
    'bootstrap-server': args.required('bootstrap-server'),
    'command-config': args.value(givenName(args, renames, 'command-config')),
    'command-property': [...args.values(givenName(args, renames, 'command-property')), ...overrides],
  };
}

/** Returns name=value for each given option that stands for a client property. */
export function propertiesOfOptions(args: ScriptArgs, propertyNames: Readonly<Record<string, string>>): string[] {
  return Object.entries(propertyNames).flatMap(([option, name]) => {
    const value = args.value(option);
    return value === undefined ? [] : [`${name}=${value}`];
  });
}

/** Merges the properties of a reader or formatter: those in the file, and then the name=value pairs. */
export function mergeProperties(file: string | undefined, pairs: readonly string[], option: string): Map<string, string> {
  return new Map([...(file === undefined ? [] : parseProperties(readTextFile(file), file)), ...parsePairs(pairs, option)]);
}

/** Kafka's tools accept any property name, so an unknown one is a warning and not an error. */
export function warnOfUnknown({ out }: Context, names: Iterable<string>, known: readonly string[], option: string): void {
  for (const name of names) {
    if (known.includes(name)) continue;
    const meant = findTypoTarget(name, known);
    out.warn(`${option}: ignoring the unknown property "${name}"${meant === undefined ? '' : `; did you mean ${meant}?`}`);
  }
}

/** Throws unless the option is absent or names one of Kafka's default classes. */
export function expectDefaultClass(args: ScriptArgs, option: string, defaults: readonly string[], alternative: string): void {
  const name = args.value(option);
  if (name !== undefined && !defaults.includes(name))
    throw new UsageError(`--${option}: cannot load the Java class ${name}`, alternative);
}
