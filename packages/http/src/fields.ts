/**
 * Reads and validates body fields and query parameters. Errors state the invalid value and what is expected.
 */
import { typoFinder } from '@jackdaw/base';
import { badRequest } from './problem.ts';

export type Fields = Readonly<Record<string, unknown>>;

export function fieldsOf(value: unknown, what = 'the body'): Fields {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Fields;
  throw badRequest(`${what} must be a JSON object`);
}

/** Rejects fields other than `names`, which would otherwise be dropped without notice. `advice` is appended to the error. */
export function expectOnly(fields: Fields, names: readonly string[], advice = ''): void {
  const unknown = Object.keys(fields).find((name) => !names.includes(name));
  if (unknown === undefined) return;
  const known = names.length === 0 ? 'this request has no fields' : `the fields are ${names.join(', ')}`;
  throw badRequest(`unknown field ${JSON.stringify(unknown.slice(0, 80))}; ${known}${advice}`);
}

/**
 * Rejects unknown fields or parameters that cannot be ignored without changing what the client meant:
 * - a likely misspelling of one of `names` that the request lacks;
 * - a request for a dry run;
 * - any name in `unsupported`.
 *
 * Other unknown names are ignored, because clients send back whole responses and proxies add their own parameters.
 */
export function expectNoMisuse(
  given: Fields,
  names: readonly string[],
  { unsupported = [], what = 'field' }: { readonly unsupported?: readonly string[]; readonly what?: string } = {},
): void {
  const unknown = Object.keys(given).filter((name) => given[name] !== null && !names.includes(name));
  if (unknown.length === 0) return;
  const typo = typoFinder(names.filter((name) => given[name] === undefined))(unknown);
  if (typo !== null) throw badRequest(`unknown ${what} ${shown(typo.name)}; did you mean ${typo.intended}?`);
  const name = unknown.find((one) => (unsupported.includes(one) ? given[one] !== '' : isDryRun(one, given[one])));
  if (name === undefined) return;
  throw badRequest(`unknown ${what} ${shown(name)}; this request takes ${names.length === 0 ? 'none' : names.join(', ')}`);
}

/** Rejects a write whose query parameters or fields ask for a dry run. Ignoring that would carry the write out. */
export function expectNoDryRun(given: Iterable<readonly [name: string, value: unknown]>, remedy: string): void {
  for (const [name, value] of given) {
    if (value !== null && isDryRun(name, value)) throw badRequest(`${name} is not supported here; ${remedy}`);
  }
}

function isDryRun(name: string, value: unknown): boolean {
  return /^(?:validate_?only|dry[_-]?run)$/i.test(name) && ![false, 0, 'false', 'False', '0'].includes(value as string);
}

export function textOf(fields: Fields, name: string): string {
  const value = fields[name];
  if (typeof value === 'string' && value !== '') return value;
  throw badRequest(`${name} is ${shown(value)}; it must be a non-empty string`);
}

/** Like {@link textOf}, but the error never repeats the value. */
export function secretOf(fields: Fields, name: string): string {
  const value = fields[name];
  if (value === undefined || typeof value === 'string') return textOf(fields, name);
  throw badRequest(`${name} has the wrong type; it must be a non-empty string`);
}

export function optionalText(fields: Fields, name: string): string | undefined {
  return fields[name] === undefined ? undefined : textOf(fields, name);
}

export interface Range {
  readonly min: number;
  readonly max: number;
}

export function wholeOf(fields: Fields, name: string, { min, max }: Range): number {
  const value = fields[name];
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= min && value <= max) return value;
  throw badRequest(`${name} is ${shown(value)}; it must be a whole number from ${min} to ${max}`);
}

export function optionalWhole(fields: Fields, name: string, range: Range): number | undefined {
  return fields[name] === undefined ? undefined : wholeOf(fields, name, range);
}

export function wholesOf(fields: Fields, name: string, range: Range): number[] {
  const value = fields[name];
  if (!Array.isArray(value)) throw badRequest(`${name} is ${shown(value)}; it must be a list such as [1,2,3]`);
  return value.map((one: unknown) => wholeOf({ [name]: one }, name, range));
}

/** Reads a map of strings, such as configs. A missing field yields an empty map. */
export function textsOf(fields: Fields, name: string): Map<string, string> {
  const value = fields[name];
  if (value === undefined) return new Map();
  const entries = Object.entries(fieldsOf(value, name));
  return new Map(entries.map(([key, text]) => [key, typeof text === 'string' ? text : wrongText(`${name}.${key}`, text)]));
}

function wrongText(name: string, value: unknown): never {
  throw badRequest(`${name} is ${shown(value)}; it must be a string`);
}

/** Rejects different values for one of these query parameters, because only the first would apply. */
export function expectSingleValues(query: URLSearchParams, names: Iterable<string>): void {
  for (const name of names) {
    const [first, ...others] = query.getAll(name);
    const other = others.find((value) => value !== first);
    if (other === undefined) continue;
    throw badRequest(`the query parameter ${shown(name)} is both ${shown(first)} and ${shown(other)}; it takes one value`);
  }
}

export function isOn(query: URLSearchParams, name: string): boolean {
  const value = query.get(name);
  return value !== null && value !== '0' && value !== 'false';
}

export function wholeIn(
  query: URLSearchParams,
  name: string,
  { min, max, fallback }: Range & { readonly fallback: number },
): number {
  const text = query.get(name);
  if (text === null || text === '') return fallback;
  const value = Number(text);
  if (/^\d+$/.test(text) && value >= min && value <= max) return value;
  throw badRequest(`${name}=${text.slice(0, 40)}: it must be a whole number from ${min} to ${max}`);
}

function shown(value: unknown): string {
  return value === undefined ? 'missing' : (JSON.stringify(value) ?? 'nothing').slice(0, 80);
}
