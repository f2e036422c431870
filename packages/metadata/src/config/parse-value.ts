/**
 * Parses and validates config values with Kafka's semantics and error messages (`ConfigDef.parseType`, `Range`, `ValidString`,
 * `ValidList`). Used at startup, by CreateTopics and AlterConfigs, and when reading stored overrides.
 */

import { limitTable, nearestName, type ValidationError } from '@jackdaw/base';
import type { ConfigKey, ConfigRule, ConfigTable, ConfigType, ConfigValue } from './config-key.ts';

export type ParsedConfigValue =
  | { readonly ok: true; readonly value: ConfigValue }
  | { readonly ok: false; readonly error: string };

/** The maximum length of any config value. Longer values are rejected before parsing. */
export const maxConfigValueLength = limitTable.configValueLength.value;

const integerLimits: ReadonlyMap<ConfigType, readonly [bigint, bigint]> = new Map([
  ['short', [-(2n ** 15n), 2n ** 15n - 1n]],
  ['int', [-(2n ** 31n), 2n ** 31n - 1n]],
  ['long', [-(2n ** 63n), 2n ** 63n - 1n]],
]);

/** Parses and validates `text`. Null is allowed only for configs that have no default. */
export function parseConfigValue(key: ConfigKey, text: string | null): ParsedConfigValue {
  if (text === null) return key.defaultValue === null ? { ok: true, value: null } : invalid(key, text, 'Value must be non-null');
  if (text.length > maxConfigValueLength)
    return invalid(key, text, `Value must be at most ${maxConfigValueLength} characters long`);
  const parsed = parseByType(key, text.trim());
  if (!parsed.ok) return parsed;
  const validationError = key.rule === null ? null : breaksRule(key, key.rule, parsed.value);
  return validationError === null ? parsed : { ok: false, error: validationError };
}

/** Returns the canonical form of a value, like Kafka's `convertToString`: trimmed, with no spaces around list commas. */
export function canonicalConfigText(key: ConfigKey, text: string): string {
  const trimmed = text.trim();
  if (key.type === 'list') return splitList(trimmed).join(',');
  if (key.type === 'boolean') return trimmed.toLowerCase();
  if (integerLimits.has(key.type)) return parseInteger(trimmed)?.toString() ?? trimmed;
  if (key.type === 'double') return javaDoubleText(trimmed);
  return trimmed;
}

export function splitList(text: string): string[] {
  const trimmed = text.trim();
  return trimmed === '' ? [] : trimmed.split(',').map((item) => item.trim());
}

/** Formats the error for a name that is not in `table`. `what` is the resource type. */
export function unknownName(table: ConfigTable, what: string, name: string): string {
  const nearest = nearestName(name, table.keys());
  const hint = nearest === null ? '' : ` (did you mean ${nearest}?)`;
  return `Unknown ${what} config name: ${name.slice(0, 256)}${hint}`;
}

function parseByType(key: ConfigKey, text: string): ParsedConfigValue {
  switch (key.type) {
    case 'boolean': {
      const lower = text.toLowerCase();
      if (lower === 'true' || lower === 'false') return { ok: true, value: lower === 'true' };
      return invalid(key, text, 'Expected value to be either true or false');
    }
    case 'short':
    case 'int':
    case 'long':
      return parseIntegerValue(key, text);
    case 'double': {
      const value = parseDouble(text);
      return value === null ? invalid(key, text, 'Not a number of type DOUBLE') : { ok: true, value };
    }
    case 'list':
      return { ok: true, value: splitList(text) };
    case 'string':
    case 'password':
    case 'class':
      return { ok: true, value: text };
  }
}

function parseIntegerValue(key: ConfigKey, text: string): ParsedConfigValue {
  const value = parseInteger(text);
  const limits = integerLimits.get(key.type);
  if (value === null || limits === undefined || value < limits[0] || value > limits[1]) {
    return invalid(key, text, `Not a number of type ${key.type.toUpperCase()}`);
  }
  return { ok: true, value: clampToSafe(value) };
}

/** Values beyond 2^53 − 1 effectively mean "unlimited". Clamping preserves that without bigint arithmetic. */
function clampToSafe(value: bigint): number {
  if (value > BigInt(Number.MAX_SAFE_INTEGER)) return Number.MAX_SAFE_INTEGER;
  if (value < BigInt(Number.MIN_SAFE_INTEGER)) return Number.MIN_SAFE_INTEGER;
  return Number(value);
}

function parseInteger(text: string): bigint | null {
  return /^[+-]?\d{1,20}$/.test(text) ? BigInt(text.startsWith('+') ? text.slice(1) : text) : null;
}

function parseDouble(text: string): number | null {
  return /^[+-]?(\d+(?:\.\d*)?|\.\d+)([eE][+-]?\d+)?$/.test(text) ? Number(text) : null;
}

/** Formats a double like Java, which appends ".0" to whole numbers. */
function javaDoubleText(text: string): string {
  const value = parseDouble(text);
  if (value === null) return text;
  return Number.isInteger(value) && Math.abs(value) < 1e7 ? `${value}.0` : text;
}

function breaksRule(key: ConfigKey, rule: ConfigRule, value: ConfigValue): ValidationError | null {
  switch (rule.kind) {
    case 'range':
      return breaksRange(key, rule, value);
    case 'one-of': {
      const fold = (text: string): string => (rule.ignoreCase ? text.toLowerCase() : text);
      if (typeof value === 'string' && rule.values.some((allowed) => fold(allowed) === fold(value))) return null;
      const label = rule.ignoreCase ? ' (case insensitive)' : '';
      return validationError(key, String(value), `String must be one of${label}: ${rule.values.join(', ')}`);
    }
    case 'list-of':
      return breaksListRule(key, rule.values, Array.isArray(value) ? value : []);
    case 'custom': {
      const text = rule.check(value);
      return text === null ? null : validationError(key, displayed(value), text);
    }
  }
}

function breaksRange(key: ConfigKey, rule: ConfigRule & { kind: 'range' }, value: ConfigValue): ValidationError | null {
  if (typeof value !== 'number' || value === rule.also) return null;
  if (rule.also !== null && (value < (rule.min ?? value) || value > (rule.max ?? value))) {
    return validationError(key, String(value), `Value must be between ${rule.min} and ${rule.max} or equal to ${rule.also}`);
  }
  if (rule.min !== null && value < rule.min) return validationError(key, String(value), `Value must be at least ${rule.min}`);
  if (rule.max !== null && value > rule.max) return validationError(key, String(value), `Value must be no more than ${rule.max}`);
  return null;
}

function breaksListRule(key: ConfigKey, allowed: readonly string[], value: readonly string[]): ValidationError | null {
  if (new Set(value).size !== value.length) return `Configuration '${key.name}' values must not be duplicated.`;
  for (const item of value) {
    if (item === '') return `Configuration '${key.name}' values must not be empty.`;
    if (allowed.length > 0 && !allowed.includes(item))
      return validationError(key, item, `String must be one of: ${allowed.join(', ')}`);
  }
  return null;
}

function displayed(value: ConfigValue): string {
  return Array.isArray(value) ? value.join(',') : String(value);
}

function invalid(key: ConfigKey, text: string | null, reason: string): ParsedConfigValue {
  return { ok: false, error: validationError(key, text ?? 'null', reason) };
}

/** Formats Kafka's error message, hiding passwords and truncating long values. */
function validationError(key: ConfigKey, text: string, reason: string): string {
  const shown = key.sensitive ? '[hidden]' : text.length > 256 ? `${text.slice(0, 256)}…` : text;
  return `Invalid value ${shown} for configuration ${key.name}: ${reason}`;
}
