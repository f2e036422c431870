/**
 * The fields of a config: how they are read from a CONFIG record, and from a request that changes them.
 */
import { typoFinder } from '@jackdaw/base';
import { shortened } from '../shortened.ts';
import type { JsonObject } from './content-fields.ts';
import { parseMetadata, parseRuleSet } from './contract-validation.ts';
import { objectOrNull } from './parsed-record.ts';
import { errorCodes, RegistryError, registryErrors } from './registry-error.ts';

export const compatibilityLevels = [
  'NONE',
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE',
] as const;
export type CompatibilityLevel = (typeof compatibilityLevels)[number];

const compatibilityPolicies = ['STRICT', 'LENIENT'] as const;

export interface Config {
  /** The subject that requests for this subject are redirected to. */
  readonly alias?: string;
  /** Whether schemas are normalized even if the request does not ask for it. */
  readonly normalize?: boolean;
  /**
   * `validateFields` and `validateRules` enable optional checks in Confluent's registry. Jackdaw does not implement them, and
   * accepts only false.
   */
  readonly validateFields?: false;
  readonly validateRules?: false;
  /** If false, new Avro schemas are parsed as leniently as stored ones. */
  readonly validateNewSchemas?: boolean;
  readonly compatibilityLevel: CompatibilityLevel;
  /** LENIENT lets a JSON Schema add and remove optional properties, whatever its content model. */
  readonly compatibilityPolicy?: (typeof compatibilityPolicies)[number];
  /** A metadata property. A new schema is checked only against the versions that have the same value for it. */
  readonly compatibilityGroup?: string;
  readonly defaultMetadata?: JsonObject;
  readonly overrideMetadata?: JsonObject;
  readonly defaultRuleSet?: JsonObject;
  readonly overrideRuleSet?: JsonObject;
}

/** The body of a config update. An omitted field is unchanged, and null clears the field. */
export type ConfigChange = JsonObject;

interface ConfigField {
  /** Returns the value in a record, or null if it is malformed or unsupported. */
  readonly read: (value: unknown) => unknown;
  /** Returns the value to store for a request's value. Throws if that is invalid. */
  readonly parse: (name: string, value: unknown) => unknown;
}

const flag = simple('true or false', (value) => [true, false].find((one) => value === one || value === String(one)) ?? null);
const text = simple('a string', (value) => (typeof value === 'string' && value !== '' ? value : null));
const alwaysOff = simple('false, because this check is not supported', (value) => (value === false ? value : null));
const metadata: ConfigField = { read: objectOrNull, parse: parseMetadata };
const ruleSet: ConfigField = { read: objectOrNull, parse: parseRuleSet };

/** All fields of a CONFIG record, in Confluent's order. */
const configFields: ReadonlyMap<string, ConfigField> = new Map([
  ['alias', text],
  ['aliasForDeks', simple('empty, because there is no registry of encryption keys', () => null)],
  ['normalize', flag],
  ['validateFields', alwaysOff],
  ['validateNewSchemas', flag],
  ['validateRules', alwaysOff],
  ['compatibilityLevel', { read: (value) => memberOf(compatibilityLevels, value) ?? 'BACKWARD', parse: parseLevel }],
  ['compatibilityPolicy', simple('STRICT or LENIENT', (value) => memberOf(compatibilityPolicies, value))],
  ['compatibilityGroup', text],
  ['defaultMetadata', metadata],
  ['overrideMetadata', metadata],
  ['defaultRuleSet', ruleSet],
  ['overrideRuleSet', ruleSet],
]);

const findTypo = typoFinder(['compatibility', ...configFields.keys()]);

/** Returns the settings of a CONFIG record that take effect. */
export function configIn(record: JsonObject): Config {
  const config: Record<string, unknown> = {};
  for (const [name, { read }] of configFields) {
    const value = read(record[name]);
    if (value !== null) config[name] = value;
  }
  return config as unknown as Config;
}

/** Applies a change to a CONFIG record's fields. Throws if the change has a misspelled, unsupported or invalid field. */
export function changedConfig(record: JsonObject, { compatibility, ...change }: ConfigChange): JsonObject {
  // Check all field names for typos, including fields with an empty value. An empty value is meant to clear a setting, so
  // ignoring the field would not be harmless.
  const typo = findTypo(Object.keys(change));
  if (typo !== null) throw registryErrors.notPermitted(`Unknown setting ${typo.name}; did you mean ${typo.intended}?`);
  // Requests call the compatibility level `compatibility`, and responses call it `compatibilityLevel`. Accept both, because a
  // client that edits a response and sends it back has both names.
  const level =
    compatibility === undefined ? change['compatibilityLevel'] : (compatibility ?? change['compatibilityLevel'] ?? null);
  const changed = { ...record };
  for (const [name, value] of Object.entries({ ...change, compatibilityLevel: level })) {
    const field = configFields.get(name);
    if (field !== undefined && value !== undefined) changed[name] = value === null ? null : field.parse(name, value);
  }
  return Object.fromEntries(
    [...configFields.keys()].flatMap((name) => ((changed[name] ?? null) === null ? [] : [[name, changed[name]]])),
  );
}

/** A field with a scalar value. An empty string clears it. */
function simple(expected: string, read: ConfigField['read']): ConfigField {
  const parse = (name: string, value: unknown): unknown => {
    const parsed = read(value);
    if (parsed !== null || value === '') return parsed;
    const shown = typeof value === 'object' ? 'not a scalar' : shortened(JSON.stringify(value), 100);
    throw registryErrors.notPermitted(`${name} is ${shown}; it must be ${expected}`);
  };
  return { read, parse };
}

function parseLevel(_name: string, value: unknown): CompatibilityLevel {
  const level = memberOf(compatibilityLevels, value);
  if (level !== null) return level;
  const values = 'none, backward, forward, full, backward_transitive, forward_transitive, and full_transitive';
  throw new RegistryError(errorCodes.invalidCompatibility, `Invalid compatibility level. Valid values are ${values}`);
}

function memberOf<Name extends string>(names: readonly Name[], value: unknown): Name | null {
  return typeof value === 'string' ? (names.find((name) => name === value.toUpperCase()) ?? null) : null;
}
