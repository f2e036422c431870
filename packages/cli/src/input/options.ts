/**
 * Builders for yargs options, so that all commands parse values consistently.
 *
 * Values are read as strings and converted here, because yargs would turn a topic named 123 into a number and an invalid count
 * into NaN. Repeating a single-valued option is an error.
 */
import { parseDuration, parseInteger, type IntegerRange } from './quantities.ts';
import { MissingName, UsageError } from '../failure.ts';

export interface TextOption {
  readonly type: 'string';
  readonly requiresArg: true;
  readonly describe: string;
}

/** Defines an option that takes one string. */
export function text(name: string, describe: string): TextOption & { readonly coerce: (value: unknown) => string | undefined } {
  return { type: 'string', requiresArg: true, describe, coerce: (value) => single(value, name) };
}

/** Defines an option that takes one integer. */
export function integer(
  name: string,
  describe: string,
  range: IntegerRange = {},
  parse: typeof parseInteger = parseInteger,
): TextOption & { readonly coerce: (value: unknown) => number | undefined } {
  const coerce = (value: unknown): number | undefined => {
    const given = single(value, name);
    return given === undefined ? undefined : parse(given, `--${name}`, range);
  };
  return { type: 'string', requiresArg: true, describe, coerce };
}

/** Defines an option that takes a duration such as 30s, parsed to milliseconds. */
export function duration(
  name: string,
  describe: string,
): TextOption & { readonly coerce: (value: unknown) => number | undefined } {
  const coerce = (value: unknown): number | undefined => {
    const given = single(value, name);
    return given === undefined ? undefined : parseDuration(given, `--${name}`);
  };
  return { type: 'string', requiresArg: true, describe, coerce };
}

/** Defines a repeatable option that takes one value each time. */
export function repeated(describe: string): { type: 'string'; array: true; nargs: 1; requiresArg: true; describe: string } {
  return { type: 'string', array: true, nargs: 1, requiresArg: true, describe };
}

/** Defines a repeatable option that may also be given without a value. */
export function repeatedOrBare(describe: string): { type: 'string'; array: true; describe: string } {
  return { type: 'string', array: true, describe };
}

export function flag(describe: string): { type: 'boolean'; default: false; describe: string } {
  return { type: 'boolean', default: false, describe };
}

function single(value: unknown, name: string): string | undefined {
  if (value === undefined) return undefined;
  if (typeof value === 'string') return value;
  if (Array.isArray(value)) throw new UsageError(`--${name} was given ${value.length} times, but accepts only one value`);
  throw new UsageError(`--${name} needs a value`);
}

/** Collects unique names from positional arguments and from a Kafka-style option. Each value may be a comma-separated list. */
export function namesFrom(positionals: readonly string[] | undefined, option: readonly string[] | undefined): string[] {
  const all = [...(positionals ?? []), ...(option ?? [])].flatMap((name) => name.split(','));
  return [...new Set(all.map((name) => name.trim()).filter((name) => name !== ''))];
}

/** Like {@link namesFrom}, but throws if there are no names. */
export function expectNames(
  kind: string,
  positionals: readonly string[] | undefined,
  option: readonly string[] | undefined,
): string[] {
  const names = namesFrom(positionals, option);
  if (names.length === 0) throw new MissingName(kind);
  return names;
}
