/**
 * Canonicalizes, merges and compares a schema's metadata and rule set, which Confluent calls a data contract. The registry only
 * stores the rules, and clients execute them.
 *
 * Stored values may come from any registry, so these functions skip whatever is malformed. `contract-validation.ts` checks
 * requests.
 */
import type { JsonObject } from './content-fields.ts';
import { objectOrNull } from './parsed-record.ts';

export interface DataContract {
  readonly metadata: JsonObject | null;
  readonly ruleSet: JsonObject | null;
}

/** The metadata property that holds the version number. It makes otherwise equal versions distinct. */
export const versionProperty = 'confluent:version';
export const ruleLists = ['migrationRules', 'domainRules', 'encodingRules'] as const;

/** Merges metadata into canonical form. Later layers override earlier ones, name by name. Null if all layers are absent. */
export function mergeMetadata(...layers: readonly (JsonObject | null | undefined)[]): JsonObject | null {
  const present = layers.filter((layer) => layer !== null && layer !== undefined);
  if (present.length === 0) return null;
  const maps = (name: string): unknown[] => present.map((layer) => layer[name]);
  return withoutEmpty({
    tags: sortedMap(maps('tags'), sortedSet),
    properties: sortedMap(maps('properties'), textOf),
    sensitive: sortedSet(present.flatMap((layer) => listOf(layer['sensitive']))),
  });
}

/** Merges rule sets into canonical form. A later rule replaces an earlier one of the same name. Null if all layers are absent. */
export function mergeRuleSets(...layers: readonly (JsonObject | null | undefined)[]): JsonObject | null {
  const present = layers.filter((layer) => layer !== null && layer !== undefined);
  if (present.length === 0) return null;
  const merged = (list: string): JsonObject[] =>
    present.reduce((earlier: JsonObject[], layer) => {
      const rules = rulesIn(layer[list]).map(canonicalRule);
      const names = new Set(rules.map(({ name }) => name));
      return [...earlier.filter(({ name }) => !names.has(name)), ...rules];
    }, []);
  return withoutEmpty({
    ...Object.fromEntries(ruleLists.map((list) => [list, merged(list)])),
    enableAt: present.map(({ enableAt }) => textOf(enableAt)).findLast((value) => value !== null && value !== ''),
  });
}

export function propertyOf(metadata: JsonObject | null, name: string): string | null {
  const properties = objectOrNull(metadata?.['properties']) ?? {};
  return Object.hasOwn(properties, name) ? textOf(properties[name]) : null;
}

/** Returns the metadata with its version property set, or removed if `version` is null. */
export function withVersionProperty(metadata: JsonObject | null, version: number | null): JsonObject | null {
  return mergeMetadata(metadata, { properties: { [versionProperty]: version } });
}

export function hasRuleOfType(ruleSet: JsonObject | null, type: string): boolean {
  return ruleLists.some((list) => rulesIn(ruleSet?.[list]).some((rule) => rule['type'] === type));
}

/** Returns the `StoredSchema` field that names the enabled rules of a serializer. Migration rules are for readers. */
export function writeRulesField(ruleSet: JsonObject | null | undefined): {
  readonly writeRules?: readonly { readonly name: string; readonly type: string }[];
} {
  if (ruleSet?.['enableAt'] === 'NONE') return {};
  const writeRules = [...rulesIn(ruleSet?.['domainRules']), ...rulesIn(ruleSet?.['encodingRules'])]
    .filter(({ mode, disabled }) => mode !== 'READ' && disabled !== true)
    .map(({ name, type }) => ({ name: textOf(name) ?? '', type: textOf(type) ?? '' }));
  return writeRules.length === 0 ? {} : { writeRules };
}

const metadataKeys = new WeakMap<JsonObject, string>();
const ruleSetKeys = new WeakMap<JsonObject, string>();

/** Compares metadata regardless of order and of the version property. Absent metadata equals empty metadata. */
export function isSameMetadata(a: JsonObject | null, b: JsonObject | null): boolean {
  const canonical = (metadata: JsonObject): unknown => withVersionProperty(metadata, null);
  return a === b || keyOf(a, metadataKeys, canonical) === keyOf(b, metadataKeys, canonical);
}

/** Compares rule sets regardless of spelling. The order of the rules matters. An absent rule set equals an empty one. */
export function isSameRuleSet(a: JsonObject | null, b: JsonObject | null): boolean {
  return a === b || keyOf(a, ruleSetKeys, mergeRuleSets) === keyOf(b, ruleSetKeys, mergeRuleSets);
}

function keyOf(value: JsonObject | null, cache: WeakMap<JsonObject, string>, canonical: (value: JsonObject) => unknown): string {
  if (value === null) return '{}';
  let key = cache.get(value);
  if (key === undefined) cache.set(value, (key = JSON.stringify(canonical(value))));
  return key;
}

function canonicalRule(rule: JsonObject): JsonObject {
  return withoutEmpty({
    name: textOf(rule['name']),
    doc: textOf(rule['doc']),
    kind: textOf(rule['kind']) || 'TRANSFORM',
    mode: textOf(rule['mode']) || 'WRITEREAD',
    type: textOf(rule['type']),
    tags: sortedSet(rule['tags']),
    params: sortedMap([rule['params']], textOf),
    expr: textOf(rule['expr']),
    onSuccess: textOf(rule['onSuccess']),
    onFailure: textOf(rule['onFailure']),
    disabled: rule['disabled'] === true,
  });
}

function rulesIn(list: unknown): JsonObject[] {
  return listOf(list)
    .map(objectOrNull)
    .filter((rule) => rule !== null);
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? (value as unknown[]) : [];
}

/** Converts a scalar to a string, as Confluent's JSON parser does. Returns null for other values. */
export function textOf(value: unknown): string | null {
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean' ? String(value) : null;
}

function sortedSet(values: unknown): string[] {
  return [...new Set(listOf(values).map(textOf))].filter((value) => value !== null).sort();
}

/** Merges maps and sorts them by name. An entry whose value converts to null is removed. */
function sortedMap(maps: readonly unknown[], convert: (value: unknown) => unknown): JsonObject {
  const merged = new Map(maps.flatMap((map) => Object.entries(objectOrNull(map) ?? {})));
  const entries = [...merged.keys()].sort().map((name) => [name, convert(merged.get(name))] as const);
  return Object.fromEntries(entries.filter(([, value]) => value !== null));
}

/** Whether a value means "not set". Clients send all of these for unused fields. */
export function isEmpty(value: unknown): boolean {
  return value === undefined || value === null || value === '' || (typeof value === 'object' && Object.keys(value).length === 0);
}

function withoutEmpty(fields: JsonObject): JsonObject {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => !isEmpty(value)));
}
