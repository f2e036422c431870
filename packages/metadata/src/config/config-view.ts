/**
 * A broker's effective configuration: dynamic configs from the metadata log on top of the static configuration. Precedence
 * follows Kafka's `DynamicBrokerConfig`: per-broker override, cluster default, static value, built-in default. A key's update
 * mode determines which layers may set it.
 *
 * The broker creates one view at startup and calls `replaceDynamic` whenever a BROKER resource changes in the metadata image.
 */

import { assert, expectDefined } from '@jackdaw/base';
import { minIsrKey } from '@jackdaw/protocol';
import {
  brokerConfigKeys,
  type BooleanKey,
  type BrokerKey,
  type ListKey,
  type NumberKey,
  type StringKey,
} from './broker-keys.ts';
import { inheritances, retainingValueFor } from './inherited-values.ts';
import { brokerKeyNamed } from './listener-keys.ts';
import type { ConfigKey, ConfigValue } from './config-key.ts';
import { parseConfigValue, splitList } from './parse-value.ts';
import { perAddressKeys } from './per-address-limits.ts';
import { isStoredStaticConfig, withRememberedValues } from './remembered-keys.ts';
import { staticMinIsrConfig, withStoredMinIsr } from './static-min-isr.ts';
import { validateBrokerConfigChange, type BrokerConfigChange } from './validate-broker.ts';

export type ConfigMap = ReadonlyMap<string, string>;

/** The layers above the defaults, highest priority first. */
export interface ConfigLayers {
  /** This broker's overrides (the BROKER resource named by its id). */
  readonly dynamicBroker: ConfigMap;
  /** The cluster-wide defaults (the BROKER resource with an empty name). */
  readonly dynamicDefault: ConfigMap;
  /** Flags, environment variables and the config file, merged at startup, with the cluster's stored values in their place. */
  readonly staticBroker: ConfigMap;
}

/** A stored dynamic config that the broker cannot apply. An earlier release may have accepted it. */
export interface IgnoredConfig extends BrokerConfigChange {
  readonly value: string;
  /** Safe to show to clients: it contains no secret, and nothing about the broker's files. */
  readonly reason: string;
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

const scopes = ['broker', 'cluster'] as const;
const unresolvedReason = "A config provider reference cannot be resolved; the broker's log has the cause";
const noAddressReason = 'max.connections.per.ip can be 0 only if max.connections.per.ip.overrides is set';

export class ConfigView {
  readonly references: References;
  readonly #ownStaticConfig: ConfigMap;
  #layers: ConfigLayers;
  #ignored: IgnoredConfig[] = [];
  /** A cache of parsed values, cleared whenever a layer changes. Its size is bounded by the number of config keys. */
  readonly #parsed = new Map<string, ConfigValue>();

  /** `staticBroker` must contain only explicitly set configs that have already been validated. */
  constructor(staticBroker: ConfigMap, references: References = { inDynamic: asWritten, inLoginFile: asWritten }) {
    this.references = references;
    this.#ownStaticConfig = staticBroker;
    this.#layers = { dynamicBroker: new Map(), dynamicDefault: new Map(), staticBroker };
  }

  get layers(): ConfigLayers {
    return this.#layers;
  }

  /** The static configs as this node has loaded them, without the cluster's stored values. */
  get ownStaticConfig(): ConfigMap {
    return this.#ownStaticConfig;
  }

  /** The stored configs that `replaceDynamic` has left out of the layers. */
  get ignored(): readonly IgnoredConfig[] {
    return this.#ignored;
  }

  /** Replaces the dynamic layers. Ignores the configs that the broker cannot apply, and returns a warning for each. */
  replaceDynamic(stored: { readonly dynamicBroker: ConfigMap; readonly dynamicDefault: ConfigMap }): string[] {
    const warnings: string[] = [];
    const applied = { broker: new Map<string, string>(), cluster: new Map<string, string>() };
    const remembered = withRememberedValues(this.#ownStaticConfig, stored.dynamicDefault);
    const staticBroker = withStoredMinIsr(remembered, stored.dynamicDefault.get(staticMinIsrConfig));
    this.#layers = { dynamicBroker: applied.broker, dynamicDefault: applied.cluster, staticBroker };
    this.#ignored = [];
    this.#parsed.clear();
    const ignore = (config: IgnoredConfig, loggedReason = config.reason): void => {
      const { scope, name, value } = config;
      const replacement = retainingValueFor(inheritances.get(name)?.key.name ?? '', value);
      if (replacement === null || brokerConfigKeys.get(name)?.updateMode === 'read-only') applied[scope].delete(name);
      else applied[scope].set(name, replacement);
      this.#ignored.push(config);
      warnings.push(`dynamic configuration ${name} is ignored: ${loggedReason}`);
    };
    for (const scope of scopes) {
      for (const [name, value] of scope === 'broker' ? stored.dynamicBroker : stored.dynamicDefault) {
        if (isStoredStaticConfig(name)) continue;
        // Resolve references only in sensitive configs, so that a client can never read the resolved value back.
        const resolved = (brokerKeyNamed(name)?.sensitive === true ? this.references.inDynamic : asWritten)(value);
        if (!resolved.ok) {
          ignore({ scope, name, value, reason: unresolvedReason }, resolved.error);
          continue;
        }
        const reason = validateBrokerConfigChange({ scope, name, value: resolved.value });
        if (reason === null) applied[scope].set(name, resolved.value);
        else ignore({ scope, name, value, reason });
      }
    }
    for (const name of perAddressKeys) {
      for (const scope of scopes) {
        const value = applied[scope].get(name);
        if (value !== undefined && this.#admitsNoAddress()) ignore({ scope, name, value, reason: noAddressReason });
      }
    }
    return [...warnings, ...this.#overriddenMinIsrWarnings()];
  }

  #overriddenMinIsrWarnings(): string[] {
    const own = this.#ownStaticConfig.get(minIsrKey);
    if (own === undefined || (this.isSet(minIsrKey) && Number(own) === this.number(minIsrKey))) return [];
    const reason = this.#layers.dynamicDefault.has(minIsrKey)
      ? `the cluster-wide value is ${this.text(minIsrKey)}`
      : "only the active controller's config file counts";
    const remedy = `to apply it, run \`jackdaw broker config set default ${minIsrKey}=${own}\``;
    return [`${minIsrKey}=${own} in this node's configuration is not in force, because ${reason}; ${remedy}`];
  }

  #admitsNoAddress(): boolean {
    const [limitKey, overridesKey] = perAddressKeys;
    return Number(this.text(limitKey)) === 0 && splitList(this.text(overridesKey) ?? '').join('') === '';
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
