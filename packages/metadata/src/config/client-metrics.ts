/**
 * Validates and parses the configs of a client metrics subscription (KIP-714), with the error codes of Kafka's
 * `ClientMetricsConfigs`. The broker checks the syntax of the regular expressions, because it has the compiler.
 */
import type { ValidationError } from '@jackdaw/base';
import { clientMetricsConfigKeys } from './group-keys.ts';
import { parseConfigValue, splitList } from './parse-value.ts';
import { validateClientMetricsConfig } from './validate.ts';

const clientSelectors = [
  'client_instance_id',
  'client_id',
  'client_software_name',
  'client_software_version',
  'client_source_address',
  'client_source_port',
] as const;
export type ClientSelector = (typeof clientSelectors)[number];

export const defaultPushIntervalMs = 300_000;
const maxMetricPrefixes = 500;

export interface ClientMetricsConfig {
  readonly metrics: readonly string[];
  readonly intervalMs: number;
  /** A client must match the regular expressions of all selectors. */
  readonly match: ReadonlyMap<ClientSelector, string>;
}

export interface ClientMetricsError {
  readonly errorName: 'INVALID_REQUEST' | 'INVALID_CONFIG';
  readonly message: ValidationError;
}

export function parseClientMetricsConfig(overrides: ReadonlyMap<string, string>): ClientMetricsConfig | ClientMetricsError {
  for (const [name, value] of overrides) {
    const message = validateClientMetricsConfig(name, value);
    if (message !== null)
      return { errorName: isUnknownOrOutOfRange(name, value) ? 'INVALID_REQUEST' : 'INVALID_CONFIG', message };
  }
  const metrics = [...new Set(splitList(overrides.get('metrics') ?? ''))];
  if (metrics.includes('')) return { errorName: 'INVALID_CONFIG', message: "Configuration 'metrics' values must not be empty." };
  if (metrics.length > maxMetricPrefixes) {
    const message = `metrics has ${metrics.length} prefixes, but the limit is ${maxMetricPrefixes}: use shorter prefixes, or *`;
    return { errorName: 'INVALID_CONFIG', message };
  }
  const match = parseClientMatch(overrides.get('match') ?? '');
  if (typeof match === 'string') return { errorName: 'INVALID_CONFIG', message: match };
  return { metrics, intervalMs: Number(overrides.get('interval.ms') ?? defaultPushIntervalMs), match };
}

/** Parses the value of `match`. Kafka ignores all but the last pattern of a selector; here a repeated selector is an error. */
export function parseClientMatch(text: string): ReadonlyMap<ClientSelector, string> | ValidationError {
  const match = new Map<ClientSelector, string>();
  for (const item of new Set(splitList(text))) {
    const [name, pattern = '', ...rest] = item.split('=').map((part) => part.trim());
    const selector = clientSelectors.find((one) => one === name);
    if (pattern === '' || rest.length > 0) {
      return illegalClientPattern(item, String.raw`write selector=pattern, with \x3d for = and \x2c for a comma in the pattern`);
    }
    if (selector === undefined) return illegalClientPattern(item, `the selectors are ${clientSelectors.join(', ')}`);
    if (match.has(selector)) return illegalClientPattern(item, `${selector} appears twice; join the patterns with |`);
    match.set(selector, pattern);
  }
  return match;
}

export function illegalClientPattern(item: string, reason: string): ValidationError {
  return `Illegal client matching pattern: ${item.slice(0, 256)} (${reason})`;
}

function isUnknownOrOutOfRange(name: string, value: string): boolean {
  const key = clientMetricsConfigKeys.get(name);
  return key === undefined || (key.type === 'int' && parseConfigValue({ ...key, rule: null }, value).ok);
}
