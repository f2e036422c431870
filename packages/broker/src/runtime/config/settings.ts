/**
 * Collects the settings from flags, the environment and the config file, validating each name and value.
 *
 * Config files and environments are often shared with another Kafka version, a vendor's image or a client application. A likely
 * typo therefore prevents startup, because its author relies on the setting, but any other unknown name is ignored with a
 * single warning.
 */

import type { ConfigProviders } from '@jackdaw/client/security';
import { abridged, misspellings, nearestName } from '@jackdaw/base';
import {
  brokerConfigKeys,
  isOpenBrokerKey,
  listenerKeyOf,
  listenerKeyPrefix,
  parseConfigValue,
  topicConfigKeys,
  type ConfigKey,
} from '@jackdaw/metadata';
import { settingText, shownName, type SettingOrigin, type SettingSource } from './diagnostics.ts';
import { plainValue } from './plain-value.ts';

export interface Setting {
  readonly name: string;
  readonly value: string;
  readonly origin: SettingOrigin;
  /** True if the format (YAML) has its own quotes and comments, so any that remain are part of the value. */
  readonly isVerbatim?: boolean;
  /** True if the value was read from a secret file, so `${…}` in it is literal. */
  readonly isSecretItself?: boolean;
}

/** The maximum number of unknown names to check for typos, because each is compared with every key. */
const maxTypoChecks = 200;
/** The maximum number of names listed in one warning. */
const maxListedNames = 20;

/** Matches a shell-style `${NAME}` placeholder, which lacks a config provider. */
const withoutProvider = /\$\{[\w.]+\}/;

/** The sources in order of precedence. */
const sources: readonly SettingSource[] = ['flag', 'env', 'file', 'default'];

const misspeltKey = misspellings(brokerConfigKeys.keys());

export class Settings {
  readonly values = new Map<string, string>();
  readonly origins = new Map<string, SettingOrigin>();
  readonly errors: string[] = [];
  readonly #providers: ConfigProviders;
  readonly #warnings: string[] = [];
  /** The ignored names, formatted for the warning. */
  readonly #ignored: string[] = [];
  #unknownNames = 0;

  constructor(providers: ConfigProviders) {
    this.#providers = providers;
  }

  get warnings(): string[] {
    if (this.#ignored.length === 0) return this.#warnings;
    return [...this.#warnings, `ignoring unknown settings: ${abridged(this.#ignored, maxListedNames)}`];
  }

  /** Adds a setting, or records its error. Returns false if the name is not a broker config. */
  add(setting: Setting): boolean {
    const { name, origin } = setting;
    const key = brokerConfigKeys.get(name) ?? brokerConfigKeys.get(name.toLowerCase());
    if (key !== undefined) {
      if (key.name !== name) this.warn(`${name} (from ${origin.place}) is treated as ${key.name}: keys are lowercase`);
      this.#addKnown(key, setting);
      return true;
    }
    if (name.toLowerCase().startsWith(listenerKeyPrefix) && this.#addOfListener(setting)) return true;
    if (isOpenBrokerKey(name)) {
      this.#put(setting);
      return true;
    }
    const suggestion = this.#misspelt(name);
    if (suggestion !== null) {
      const hint = `did you mean ${suggestion}? See docs/reference/configuration.md for all keys`;
      this.errors.push(`${shownName(name)} (from ${origin.place}): no such key; ${hint}`);
      return true;
    }
    // Keep the setting because, as in Kafka, DescribeConfigs also lists unknown keys.
    this.#put(setting);
    this.#ignored.push(`${shownName(name)} (from ${origin.place}${this.#hint(name)})`);
    return false;
  }

  /** Handles an environment variable that maps to no key. `variableOf` returns the variable name for a key. */
  addUnknownVariable(variable: string, name: string, variableOf: (key: string) => string): void {
    const suggestion = this.#misspelt(name);
    if (suggestion === null) {
      this.ignore(variable);
      return;
    }
    const hint = `did you mean ${variableOf(suggestion)}? (unset it if it is not meant for the broker)`;
    this.errors.push(`${shownName(variable)}: no such key ${shownName(name)}; ${hint}`);
  }

  /**
   * Treats `broker.id` and `node.id` as synonyms (`KafkaConfig.populateSynonyms`). Whichever name is used, a flag overrides the
   * environment, which overrides the file. If one source sets both, they must agree.
   */
  unifyIds(): void {
    // −1 means unset.
    const names = ['node.id', 'broker.id'].filter((name) => this.values.get(name)?.trim().startsWith('-') === false);
    const settings = names.flatMap((name) => {
      const origin = this.origins.get(name);
      return origin === undefined ? [] : [{ name, value: this.values.get(name) ?? '', origin }];
    });
    const [first, second] = settings.toSorted((a, b) => sources.indexOf(a.origin.source) - sources.indexOf(b.origin.source));
    if (first === undefined || first.origin.source === second?.origin.source) return;
    for (const name of ['node.id', 'broker.id']) {
      this.values.set(name, first.value);
      this.origins.set(name, first.origin);
    }
  }

  /** Removes a setting that is translated into another, and returns its value. */
  take(name: string): string | undefined {
    const value = this.values.get(name);
    this.values.delete(name);
    this.origins.delete(name);
    return value?.trim();
  }

  ignore(what: string): void {
    this.#ignored.push(shownName(what));
  }

  warn(message: string): void {
    this.#warnings.push(message);
  }

  /** Adds a listener-prefixed setting. Returns false for an unknown key, which Kafka configs may contain for plugins. */
  #addOfListener(written: Setting): boolean {
    const { name, origin } = written;
    const found = listenerKeyOf(name);
    if (found === null) {
      const [, prefix = '', rest = ''] = /^([^.]+\.[^.]+\.[^.]+\.)(.+)$/.exec(name) ?? [];
      const suggestion = this.#misspelt(rest);
      if (suggestion !== null)
        this.errors.push(`${shownName(name)} (from ${origin.place}): no such key; did you mean ${prefix}${suggestion}?`);
      return suggestion !== null;
    }
    const setting = this.#resolved(found.key, written);
    if (setting === null) return true;
    const { value } = setting;
    const parsed = parseConfigValue(found.key, value);
    if (parsed.ok) this.#put(setting);
    else this.errors.push(`${settingText(name, value, origin)}: ${parsed.error}; correct it or remove the key`);
    return true;
  }

  /**
   * Resolves the config provider references in a value. Returns null if one cannot be resolved, so that the reference's own text
   * is never used as the value, for example as a password.
   */
  #resolved(key: ConfigKey, setting: Setting): Setting | null {
    if (setting.isSecretItself === true || key.name === 'config.providers') return setting;
    const resolved = this.#providers.resolve(setting.value);
    if (!resolved.ok) {
      this.errors.push(`${shownName(setting.name)} (from ${setting.origin.place}): ${resolved.error}`);
      return null;
    }
    if (key.sensitive && withoutProvider.test(setting.value)) {
      const remedy = 'use ${env:NAME} to refer to an environment variable';
      this.warn(
        `${setting.name} (from ${setting.origin.place}) contains \${…} without a config provider, so it is used ` +
          `literally; ${remedy}`,
      );
    }
    return resolved.isSame ? setting : { ...setting, value: resolved.value };
  }

  #misspelt(name: string): string | null {
    this.#unknownNames++;
    return this.#unknownNames > maxTypoChecks ? null : misspeltKey(name);
  }

  #hint(name: string): string {
    const ofBrokers = topicConfigKeys.get(name)?.synonyms[0]?.name;
    if (ofBrokers !== undefined) return `: this is a topic config; the broker config is ${ofBrokers}`;
    const nearest = this.#ignored.length < maxListedNames ? nearestName(name, brokerConfigKeys.keys()) : null;
    return nearest === null ? '' : `: did you mean ${nearest}?`;
  }

  #addKnown(key: ConfigKey, written: Setting): void {
    const setting = this.#resolved(key, written);
    if (setting === null) return;
    const { origin } = setting;
    const plain = setting.isVerbatim === true ? { value: setting.value } : plainValue(key, setting.value, origin.source);
    if (plain.error !== undefined) {
      this.errors.push(`${settingText(key.name, setting.value, origin)}: ${plain.error}`);
      return;
    }
    const { value } = plain;
    if (value !== setting.value) {
      this.warn(`${settingText(key.name, setting.value, origin)}: the quotes are not needed and were removed`);
    }
    const parsed = parseConfigValue(key, value);
    if (parsed.ok) {
      this.#put({ name: key.name, value, origin });
      return;
    }
    const remedy = key.defaultValue === null ? 'correct it or remove the key' : `the default is ${key.defaultValue || 'empty'}`;
    this.errors.push(`${settingText(key.name, value, origin)}: ${parsed.error}; ${remedy}`);
  }

  #put({ name, value, origin }: Setting): void {
    const earlier = this.origins.get(name);
    if (earlier?.source === origin.source && this.values.get(name) !== value) {
      this.warn(`${shownName(name)} is set twice: ${origin.place} overrides ${earlier.place}`);
    }
    this.values.set(name, value);
    this.origins.set(name, origin);
  }
}
