/**
 * A broker's effective configuration: dynamic configs from the metadata log on top of the static configuration. Precedence
 * follows Kafka's `DynamicBrokerConfig`: per-broker override, cluster default, static value, built-in default. A key's update
 * mode determines which layers may set it.
 *
 * The broker creates one view at startup and calls `replaceDynamic` whenever a BROKER resource changes in the metadata image.
 */

import { assert, expectDefined } from '@jackdaw/base';
import {
  brokerConfigKeys,
  type BooleanKey,
  type BrokerKey,
  type ListKey,
  type NumberKey,
  type StringKey,
} from './broker-keys.ts';
import { guardProblem, missingGuard } from './guard-keys.ts';
import { brokerKeyNamed } from './listener-keys.ts';
import type { ConfigKey, ConfigValue } from './config-key.ts';
import { parseConfigValue } from './parse-value.ts';

export type ConfigMap = ReadonlyMap<string, string>;

/** The layers above the defaults, highest priority first. */
export interface ConfigLayers {
  /** This broker's overrides (the BROKER resource named by its id). */
  readonly dynamicBroker: ConfigMap;
  /** The cluster-wide defaults (the BROKER resource with an empty name). */
  readonly dynamicDefault: ConfigMap;
  /** Flags, environment variables and the config file, merged at startup. */
  readonly staticBroker: ConfigMap;
}

/** Resolves config provider references such as `${file:/path:key}`. */
export type ReferenceResolver = (
  text: string,
) => { readonly ok: true; readonly value: string } | { readonly ok: false; readonly error: string };

/** Injected because resolvers read files and environment variables. By default, references are left unresolved. */
export interface References {
  /** Resolves references in dynamically set secrets. */
  readonly inDynamic: ReferenceResolver;
  /** Resolves references in the options of a JAAS file. */
  readonly inLoginFile: ReferenceResolver;
}

const asWritten: ReferenceResolver = (value) => ({ ok: true, value });

export class ConfigView {
  readonly references: References;
  #layers: ConfigLayers;
  /** A cache of parsed values, cleared whenever a layer changes. Its size is bounded by the number of config keys. */
  readonly #parsed = new Map<string, ConfigValue>();

  /** `staticBroker` must contain only explicitly set configs that have already been validated. */
  constructor(staticBroker: ConfigMap, references: References = { inDynamic: asWritten, inLoginFile: asWritten }) {
    this.references = references;
    this.#layers = { dynamicBroker: new Map(), dynamicDefault: new Map(), staticBroker };
  }

  get layers(): ConfigLayers {
    return this.#layers;
  }

  /**
   * Replaces the dynamic layers. Skips configs that are invalid or not allowed in their layer, and returns a warning for each.
   */
  replaceDynamic(layers: { readonly dynamicBroker: ConfigMap; readonly dynamicDefault: ConfigMap }): string[] {
    const warnings: string[] = [];
    const keep = (layer: ConfigMap, isAllowed: (key: ConfigKey) => boolean): ConfigMap =>
      new Map(
        [...layer].flatMap(([name, written]) => {
          const text = this.#resolved(name, written, warnings);
          return text !== null && isUsable({ name, text, isAllowed, warnings }) ? [[name, text]] : [];
        }),
      );
    this.#layers = {
      dynamicBroker: keep(layers.dynamicBroker, (key) => key.updateMode !== 'read-only'),
      dynamicDefault: keep(layers.dynamicDefault, (key) => key.updateMode === 'cluster-wide'),
      staticBroker: this.#layers.staticBroker,
    };
    this.#parsed.clear();
    return warnings;
  }

  /** Resolves references only in sensitive configs, so that a client can never read the resolved value back. */
  #resolved(name: string, text: string, warnings: string[]): string | null {
    if (brokerKeyNamed(name)?.sensitive !== true) return text;
    const resolved = this.references.inDynamic(text);
    if (resolved.ok) return resolved.value;
    warnings.push(`dynamic configuration ${name} is ignored: ${resolved.error}`);
    return null;
  }

  /** Returns the effective value as it was written, or null if the config has none. */
  text(name: BrokerKey): string | null {
    return this.textByName(name);
  }

  /** Like `text`, for a name that is known only at runtime. The config must be declared or explicitly set. */
  textByName(name: string): string | null {
    const { dynamicBroker, dynamicDefault, staticBroker } = this.#layers;
    const set = dynamicBroker.get(name) ?? dynamicDefault.get(name) ?? staticBroker.get(name);
    return set ?? keyNamed(name).defaultValue;
  }

  /** Whether any layer sets the config, even if to its default value. */
  isSet(name: BrokerKey): boolean {
    return this.isSetByName(name);
  }

  /** Like `isSet`, for a name that is known only at runtime. */
  isSetByName(name: string): boolean {
    const { dynamicBroker, dynamicDefault, staticBroker } = this.#layers;
    return dynamicBroker.has(name) || dynamicDefault.has(name) || staticBroker.has(name);
  }

  /**
   * Returns the configured value of a limit. Returns null if the config is unset or negative, in which case the limit's automatic
   * value applies.
   */
  readonly limitSetting = (name: string): number | null => {
    if (!this.isSetByName(name)) return null;
    const value = this.number(name as NumberKey);
    return value < 0 ? null : value;
  };

  value(name: BrokerKey): ConfigValue {
    const known = this.#parsed.get(name);
    if (known !== undefined) return known;
    const parsed = parseConfigValue(keyNamed(name), this.text(name));
    assert(parsed.ok, `the configuration holds a value that was never validated: ${name}`);
    this.#parsed.set(name, parsed.value);
    return parsed.value;
  }

  /** Returns the value of a numeric config that is never null. */
  number(name: NumberKey): number {
    const value = this.value(name);
    assert(typeof value === 'number', `${name} has no numeric value`);
    return value;
  }

  boolean(name: BooleanKey): boolean {
    const value = this.value(name);
    assert(typeof value === 'boolean', `${name} is not a boolean`);
    return value;
  }

  string(name: StringKey): string | null {
    const value = this.value(name);
    assert(value === null || typeof value === 'string', `${name} is not a string`);
    return value;
  }

  list(name: ListKey): readonly string[] {
    const value = this.value(name);
    assert(value === null || Array.isArray(value), `${name} is not a list`);
    const items: readonly string[] = value ?? [];
    return items;
  }
}

function keyNamed(name: string): ConfigKey {
  return expectDefined(brokerConfigKeys.get(name), `no broker configuration is called ${name}`);
}

interface DynamicEntry {
  readonly name: string;
  readonly text: string;
  readonly isAllowed: (key: ConfigKey) => boolean;
  readonly warnings: string[];
}

function isUsable(entry: DynamicEntry): boolean {
  const key = brokerKeyNamed(entry.name);
  if (key === undefined || !entry.isAllowed(key)) {
    entry.warnings.push(`dynamic configuration ${entry.name} is ignored: it cannot be changed at this level`);
    return false;
  }
  const guard = missingGuard(entry.name, entry.text);
  if (guard !== null) {
    entry.warnings.push(`dynamic configuration ${entry.name} is ignored: ${guardProblem(guard, entry.text)}`);
    return false;
  }
  const parsed = parseConfigValue(key, entry.text);
  if (!parsed.ok) entry.warnings.push(`dynamic configuration ${entry.name} is ignored: ${parsed.error}`);
  return parsed.ok;
}
