/**
 * Resolves the settings of one listener. `listener.name.<name>.<key>` overrides `<key>`, and SASL keys may also be prefixed
 * with the mechanism.
 *
 * File paths are read only from the broker's static config. A client that may alter configs can supply a certificate as text,
 * but cannot make the broker open a path (CVE-2024-31141).
 */
import { expectDefined } from '@jackdaw/base';
import {
  brokerConfigKeys,
  listenerKeyPrefix,
  parseConfigValue,
  type BooleanKey,
  type BrokerKey,
  type ConfigMap,
  type ConfigValue,
  type ConfigView,
  type ListKey,
  type NumberKey,
  type StringKey,
} from '@jackdaw/metadata';

/** Matches keys whose values are file paths or URLs. */
const locationKeys = /\.(location|url|file)$/;

export function isLocationKey(key: string): boolean {
  return locationKeys.test(key);
}

export class ListenerSettings {
  readonly listener: string;
  readonly view: ConfigView;
  /** The static settings with this listener's prefix, keyed by lowercase name. */
  readonly #static: ConfigMap;
  readonly #prefixes: readonly string[];

  constructor(view: ConfigView, listener: string, mechanism?: string) {
    this.view = view;
    this.listener = listener;
    const listenerPrefix = `${listenerKeyPrefix}${listener.toLowerCase()}.`;
    this.#prefixes =
      mechanism === undefined ? [listenerPrefix] : [`${listenerPrefix}${mechanism.toLowerCase()}.`, listenerPrefix];
    const entries = [...view.layers.staticBroker].map(([name, text]): [string, string] => [name.toLowerCase(), text]);
    this.#static = new Map(entries.filter(([name]) => name.startsWith(listenerPrefix)));
  }

  /** Returns the settings of one SASL mechanism on this listener. */
  forMechanism(mechanism: string): ListenerSettings {
    return new ListenerSettings(this.view, this.listener, mechanism);
  }

  /** Returns the value set with this listener's prefix, or null. */
  prefixedText(key: string): string | null {
    const { dynamicBroker } = this.view.layers;
    for (const prefix of this.#prefixes) {
      const dynamic = locationKeys.test(key) ? undefined : dynamicBroker.get(prefix + key);
      const text = dynamic ?? this.#static.get(prefix + key);
      if (text !== undefined) return text;
    }
    return null;
  }

  /** True if the key is set for this listener or for the whole broker. */
  isSet(key: BrokerKey): boolean {
    return this.prefixedText(key) !== null || this.view.layers.staticBroker.has(key);
  }

  text(key: BrokerKey): string | null {
    return this.textByName(key);
  }

  /** Like `text`, for the name of a declared config that is known only at runtime. */
  textByName(key: string): string | null {
    const { staticBroker } = this.view.layers;
    return (
      this.prefixedText(key) ?? staticBroker.get(key) ?? expectDefined(brokerConfigKeys.get(key), `no key ${key}`).defaultValue
    );
  }

  string(key: StringKey): string | null {
    const value = this.value(key);
    return value === null ? null : String(value);
  }

  list(key: ListKey): readonly string[] {
    const value = this.value(key);
    return Array.isArray(value) ? (value as readonly string[]) : [];
  }

  number(key: NumberKey): number {
    return Number(this.value(key));
  }

  boolean(key: BooleanKey): boolean {
    return this.value(key) === true;
  }

  /** Returns the full config name under which the key is set, for use in error messages. */
  nameOf(key: string): string {
    const prefix = this.#prefixes.find((one) => this.#static.has(one + key));
    return prefix === undefined ? key : prefix + key;
  }

  /** Returns null for an invalid value, which the config loader has already reported. */
  value(key: BrokerKey): ConfigValue {
    const known = expectDefined(brokerConfigKeys.get(key), `no key ${key}`);
    const parsed = parseConfigValue(known, this.text(key));
    return parsed.ok ? parsed.value : null;
  }
}
