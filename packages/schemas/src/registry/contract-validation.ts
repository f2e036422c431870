/**
 * Validates the metadata and rule sets in requests. Unknown fields are ignored, as in Confluent's registry. Misspelled ones are
 * rejected, because they could disable a rule that encrypts data. Rule expressions are not checked.
 */
import { misspellings } from '@jackdaw/base';
import { shortened } from '../shortened.ts';
import type { JsonObject } from './content-fields.ts';
import { isEmpty, mergeMetadata, mergeRuleSets, ruleLists, textOf } from './data-contract.ts';
import { objectOrNull } from './parsed-record.ts';
import { errorCodes, RegistryError } from './registry-error.ts';

/** Returns what is wrong with the value at `path`, or null if it is valid. */
type Check = (value: unknown, path: string) => string | null;

const maxShownLength = 100;
const ruleName = /^[\p{L}_][\p{L}\p{Nd}_-]{0,255}$/u;

/**
 * Accepts a string, or another scalar that converts to one. A number beyond the safe integers is rejected, because parsing has
 * already lost some of its digits.
 */
const text: Check = (value, path) =>
  textOf(value) === null || (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER)
    ? `${path} must be a string`
    : null;
const flag: Check = (value, path) => (typeof value === 'boolean' ? null : `${path} must be true or false`);

const metadata = fields({ tags: mapOf(listOf(text)), properties: mapOf(text), sensitive: listOf(text) });
const ruleSet = fields({
  migrationRules: listOf(rule(['UPGRADE', 'DOWNGRADE', 'UPDOWN'])),
  domainRules: listOf(rule(['WRITE', 'READ', 'WRITEREAD'])),
  encodingRules: listOf(rule(['WRITE', 'READ', 'WRITEREAD'])),
  enableAt: oneOf(['ALL', 'CLIENT', 'GATEWAY', 'SERVER', 'NONE']),
});

/** Returns the request field `name` as canonical metadata, or null if it is absent. Throws if it is invalid. */
export function parseMetadata(name: string, value: unknown): JsonObject | null {
  const problem = isEmpty(value) ? null : metadata(value, name);
  if (problem !== null) throw new RegistryError(errorCodes.invalidSchema, `Invalid metadata: ${problem}`);
  return mergeMetadata(objectOrNull(value));
}

/** Returns the request field `name` as a canonical rule set, or null if it is absent. Throws if it is invalid. */
export function parseRuleSet(name: string, value: unknown): JsonObject | null {
  const problem = isEmpty(value) ? null : (ruleSet(value, name) ?? duplicateName(value as JsonObject));
  if (problem !== null) throw new RegistryError(errorCodes.invalidRuleSet, `Invalid rule set: ${problem}`);
  return mergeRuleSets(objectOrNull(value));
}

function duplicateName(valid: JsonObject): string | null {
  const names = new Set<unknown>();
  for (const { name } of ruleLists.flatMap((list) => (isEmpty(valid[list]) ? [] : (valid[list] as JsonObject[])))) {
    if (names.has(name)) return `two rules have the name ${textOf(name)}; rename one`;
    names.add(name);
  }
  return null;
}

function rule(modes: readonly string[]): Check {
  const shape = fields({
    name: text,
    doc: text,
    kind: oneOf(['TRANSFORM', 'CONDITION']),
    mode: oneOf(modes),
    type: text,
    tags: listOf(text),
    params: mapOf(text),
    expr: text,
    onSuccess: text,
    onFailure: text,
    disabled: flag,
  });
  return (value, path) => {
    const problem = shape(value, path);
    if (problem !== null) return problem;
    const { name, type, mode: given, onSuccess, onFailure } = value as JsonObject;
    if (!ruleName.test(textOf(name) ?? '')) {
      return `${path}.name must have 1 to 256 letters, digits, underscores or hyphens, and start with a letter or an underscore`;
    }
    if (isEmpty(type)) return `${path}.type is required`;
    const mode = textOf(given) || 'WRITEREAD';
    const hasTwoActions = [onSuccess, onFailure].some((action) => textOf(action)?.includes(','));
    if (hasTwoActions && mode !== 'WRITEREAD' && mode !== 'UPDOWN') return `${path} needs WRITEREAD or UPDOWN for two actions`;
    return oneOf(modes)(mode, `${path}.mode`);
  };
}

function oneOf(values: readonly string[]): Check {
  return (value, path) => (values.some((one) => one === value) ? null : `${path} must be one of ${values.join(', ')}`);
}

function listOf(item: Check): Check {
  return (value, path) =>
    Array.isArray(value)
      ? firstProblem((value as unknown[]).entries(), (i, one) => item(one, `${path}[${i}]`))
      : `${path} must be an array`;
}

function mapOf(item: Check): Check {
  return objectOf((name, value, path) => item(value, `${path}.${shortened(name, maxShownLength)}`));
}

function fields(checks: Readonly<Record<string, Check>>): Check {
  const known = new Map(Object.entries(checks));
  const intendedName = misspellings(known.keys());
  return objectOf((name, value, path) => {
    if (isEmpty(value)) return null;
    const check = known.get(name);
    if (check !== undefined) return check(value, `${path}.${name}`);
    const intended = known.has(`${name}s`) ? `${name}s` : intendedName(name);
    return intended === null ? null : `${path} has the unknown field ${name}; did you mean ${intended}?`;
  });
}

function objectOf(check: (name: string, value: unknown, path: string) => string | null): Check {
  return (value, path) => {
    const object = objectOrNull(value);
    return object === null
      ? `${path} must be an object`
      : firstProblem(Object.entries(object), (name, one) => check(name, one, path));
  };
}

function firstProblem<Key>(
  entries: Iterable<readonly [Key, unknown]>,
  check: (key: Key, value: unknown) => string | null,
): string | null {
  for (const [key, value] of entries) {
    const problem = check(key, value);
    if (problem !== null) return problem;
  }
  return null;
}
