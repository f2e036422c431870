/**
 * The definition of a config key, like Kafka's `ConfigDef.ConfigKey`. The topic, broker and group config tables are Maps of
 * these. Validation, loading at startup, DescribeConfigs and the generated documentation are all derived from them.
 */
import type { ValidationError } from '@jackdaw/base';

export type ConfigType = 'boolean' | 'string' | 'int' | 'short' | 'long' | 'double' | 'list' | 'password' | 'class';

/** How a config can be changed at runtime: not at all, per broker, or also as a cluster-wide default. */
export type ConfigUpdateMode = 'read-only' | 'per-broker' | 'cluster-wide';

export type ConfigImportance = 'high' | 'medium' | 'low';

/** `honoured`: the config takes effect. `accepted`: it is allowed for compatibility with Kafka, but ignored and logged once. */
export type ConfigStatus = 'honoured' | 'accepted';

export type ConfigUnit = 'ms' | 'seconds' | 'minutes' | 'hours' | 'bytes' | 'ratio';

/**
 * A parsed value. `long` values above 2^53 − 1 are clamped to `Number.MAX_SAFE_INTEGER` ("no limit" in practice);
 * their text keeps every digit.
 */
export type ConfigValue = boolean | number | string | readonly string[] | null;

/** A constraint on a parsed value. `text` completes the phrase "… must …" in the documentation. */
export type ConfigRule =
  | { readonly kind: 'range'; readonly min: number | null; readonly max: number | null; readonly also: number | null }
  | { readonly kind: 'one-of'; readonly values: readonly string[]; readonly ignoreCase: boolean }
  | { readonly kind: 'list-of'; readonly values: readonly string[] }
  | { readonly kind: 'custom'; readonly text: string; readonly check: (value: ConfigValue) => ValidationError | null };

/** A broker config that supplies the default for a topic or group config, after multiplication by `multiplier`. */
export interface ConfigSynonym {
  readonly name: string;
  readonly multiplier: number;
}

export interface ConfigKey {
  readonly name: string;
  readonly type: ConfigType;
  /** The default as a string, or null if there is none. */
  readonly defaultValue: string | null;
  readonly rule: ConfigRule | null;
  readonly unit: ConfigUnit | null;
  readonly doc: string;
  readonly updateMode: ConfigUpdateMode;
  /** This config's synonyms, highest precedence first. A broker config's list starts with its own name. */
  readonly synonyms: readonly ConfigSynonym[];
  readonly importance: ConfigImportance;
  /** True for passwords, whose values never appear in logs or responses. */
  readonly sensitive: boolean;
  readonly status: ConfigStatus;
  /** If true, DescribeConfigs lists the config only when it is set, like Kafka's `DynamicConfig` and plug-in configs. */
  readonly isDynamicOnly: boolean;
}

export type ConfigTable = ReadonlyMap<string, ConfigKey>;
