/**
 * The client metrics subscriptions of one metadata image, and the subscription that a client gets from them: the union of the
 * metrics of all that match it, with their shortest interval.
 *
 * Matching runs as a task of the pattern scheduler, because clients choose the texts that are matched.
 */
import { limitTable, utf8Encode, type ValidationError } from '@jackdaw/base';
import { compilePattern, maxStepsPerCall, type SubscriptionPattern } from '@jackdaw/coordinator';
import {
  configResourceTypes,
  defaultPushIntervalMs,
  illegalClientPattern,
  parseClientMetricsConfig,
  type ClientSelector,
  type MetadataImage,
} from '@jackdaw/metadata';
import { crc32c } from '@jackdaw/protocol';
import { abortsWithoutMatchingMetrics } from '../../core/workarounds/recognition.ts';
import type { WorkaroundSwitches } from '../../core/workarounds/switches.ts';

export const maxSubscriptions = limitTable.telemetrySubscriptions.value;
/** The limit on the expanded size of all regular expressions in one subscription. */
const maxMatchSize = 1_000;
const allMetrics = '*';

/** A client's value for each selector, or null if it is unknown. */
export type ClientAttributes = Readonly<Record<ClientSelector, string | null>>;

export interface ClientSubscription {
  /**
   * The subscription id. It depends only on the configs and the client instance id, so every broker computes the same id and
   * accepts a push that carries it.
   */
  readonly id: number;
  readonly metrics: readonly string[];
  readonly intervalMs: number;
  /** True if the client gets no metrics because a subscription could crash it. */
  readonly isExcluded: boolean;
}

type Patterns = readonly (readonly [ClientSelector, SubscriptionPattern])[];

interface Subscription {
  readonly metrics: readonly string[];
  readonly intervalMs: number;
  readonly patterns: Patterns;
  readonly checksum: number;
}

export class Subscriptions {
  /** The number of stored subscriptions, including any that are invalid. */
  readonly count: number;
  /** Stored subscriptions that have no effect. Older releases did not validate them. Complete once `compile` has run. */
  readonly problems: string[] = [];
  readonly #pending: (readonly [name: string, overrides: ReadonlyMap<string, string>])[];
  readonly #compiled: Subscription[] = [];

  constructor(image: MetadataImage) {
    const stored = [...image.configs.values()]
      .filter(({ resourceType }) => resourceType === configResourceTypes.clientMetrics)
      .sort((a, b) => (a.resourceName < b.resourceName ? -1 : 1));
    this.count = stored.length;
    this.#pending = stored.slice(0, maxSubscriptions).map(({ resourceName, overrides }) => [resourceName, new Map(overrides)]);
    if (stored.length > maxSubscriptions) {
      const effect = `only the first ${maxSubscriptions} by name apply`;
      this.problems.push(`there are ${stored.length} client metrics subscriptions, but ${effect}: delete the others`);
    }
  }

  /** Compiles one subscription in each step. Several tasks may run this at once. */
  *compile(): Generator<void, void> {
    for (let next = this.#pending.shift(); next !== undefined; next = this.#pending.shift()) {
      const [name, overrides] = next;
      const compiled = compileSubscription(overrides);
      if (typeof compiled !== 'string') this.#compiled.push(compiled);
      else this.problems.push(`client metrics subscription ${name.slice(0, 256)} has no effect; alter or delete it: ${compiled}`);
      yield;
    }
  }

  *resolve(client: ClientAttributes, workarounds: WorkaroundSwitches): Generator<void, ClientSubscription> {
    yield* this.compile();
    const isExcluded =
      abortsWithoutMatchingMetrics(client.client_software_name, client.client_software_version) &&
      workarounds.tryAct('librdkafka-telemetry');
    const metrics = new Set<string>();
    const checksums: number[] = [];
    let intervalMs: number | null = null;
    for (const subscription of isExcluded ? [] : this.#compiled) {
      if (!(yield* matches(subscription.patterns, client))) continue;
      for (const prefix of subscription.metrics) metrics.add(prefix);
      checksums.push(subscription.checksum);
      intervalMs = Math.min(intervalMs ?? Infinity, subscription.intervalMs);
      yield;
    }
    return {
      id: crc32c(utf8Encode(`${client.client_instance_id} ${checksums.join()}`)) | 0,
      metrics: metrics.has(allMetrics) ? [allMetrics] : [...metrics],
      intervalMs: intervalMs ?? defaultPushIntervalMs,
      isExcluded,
    };
  }
}

export function compileMatch(match: ReadonlyMap<ClientSelector, string>): Patterns | ValidationError {
  const patterns: [ClientSelector, SubscriptionPattern][] = [];
  let size = 0;
  for (const [selector, text] of match) {
    const pattern = compilePattern(text);
    if ('error' in pattern) return illegalClientPattern(`${selector}=${text}`, `not valid RE2 syntax: ${pattern.error}`);
    size += pattern.size;
    if (size > maxMatchSize) {
      const reason = `the patterns expand to ${size} steps, but the limit is ${maxMatchSize}; split the subscription`;
      return illegalClientPattern(`${selector}=${text}`, reason);
    }
    patterns.push([selector, pattern]);
  }
  return patterns;
}

function compileSubscription(overrides: ReadonlyMap<string, string>): Subscription | ValidationError {
  const config = parseClientMetricsConfig(overrides);
  if ('errorName' in config) return config.message;
  const patterns = compileMatch(config.match);
  if (typeof patterns === 'string') return patterns;
  const { metrics, intervalMs } = config;
  return { metrics, intervalMs, patterns, checksum: crc32c(utf8Encode(`${intervalMs} ${metrics.join()}`)) };
}

function* matches(patterns: Patterns, client: ClientAttributes): Generator<void, boolean> {
  for (const [selector, pattern] of patterns) {
    const text = client[selector];
    if (text === null) return false;
    const match = pattern.match(text);
    let isMatch: boolean | null = null;
    while (isMatch === null) {
      isMatch = match({ steps: maxStepsPerCall });
      yield;
    }
    if (!isMatch) return false;
  }
  return true;
}
