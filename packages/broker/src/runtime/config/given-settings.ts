/**
 * Merges the settings from flags, the environment and the config file. It reads each source, validates each name and resolves
 * config provider references. This is the first half of the loader; the second checks the settings against each other.
 */
import { errorMessageOf } from '@jackdaw/base';
import {
  ConfigProviders,
  expandJavaProperties,
  secretIn,
  type ParsedValue,
  type PropertyEntry,
  type ProviderSources,
} from '@jackdaw/client/security';
import { brokerKeyNamed, type References } from '@jackdaw/metadata';
import { shownName, type SettingOrigin } from './diagnostics.ts';
import { isYamlFile, parseConfigFile, readSmallFile } from './config-file.ts';
import { environmentName, isApplicationVariable, readEnvironment, variableStem, type EnvironmentEntry } from './environment.ts';
import { hasImageDirectory } from './image-settings.ts';
import { Settings } from './settings.ts';

export interface GivenOptions {
  /** The config file. `.yaml` and `.yml` are parsed as YAML, and anything else as Java properties. */
  readonly file?: string | undefined;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** `--set key=value`, in order; later ones win. */
  readonly sets?: readonly string[];
  /** Keys set by dedicated flags, such as `node.id` by `--node-id`. */
  readonly flags?: ReadonlyMap<string, string>;
  /** Makes the file override `KAFKA_` variables. Kafka's own scripts read only the file. */
  readonly prefersFile?: boolean;
  /** Settings to leave out, so that a command which does not use them also works where their secrets cannot be read. */
  readonly ignoredKeys?: RegExp | undefined;
  /** Overrides file system access, for tests. */
  readonly readFile?: (path: string) => string;
}

export interface GivenSettings {
  readonly settings: Settings;
  /** Used to redact resolved secrets from messages. */
  readonly providers: ConfigProviders;
  readonly references: References;
}

export function givenSettings(options: GivenOptions): GivenSettings {
  const sources = { env: options.env, readFile: options.readFile ?? readSmallFile };
  const file = readConfigFile(options.file, sources);
  const variables = variablesInEffect(options, file);
  const flags = readFlags(options);
  const written = [...file.entries, ...variables.filter(({ isFile }) => !isFile), ...flags];
  const providerSettings = new Map(written.map(({ name, value }) => [name, value]));
  const providers = new ConfigProviders(providerSettings, sources);
  const settings = new Settings(providers);
  const isUsed = ({ name }: { readonly name: string }): boolean => options.ignoredKeys?.test(name.toLowerCase()) !== true;
  addFile(settings, { ...file, entries: file.entries.filter(isUsed) }, options.file ?? '');
  addVariables(settings, variables.filter(isUsed), sources);
  addFlags(settings, flags.filter(isUsed));
  const declared = new ConfigProviders(providerSettings, sources, { hasDefaults: false });
  const references: References = {
    inDynamic: (text) => declared.resolve(text),
    inLoginFile: (text) => expandJavaProperties(text, options.env, (reference) => providers.resolve(reference)),
  };
  return { settings, providers, references };
}

interface ConfigFile {
  readonly entries: readonly PropertyEntry[];
  /** Null if the file was read and parsed successfully. */
  readonly error: string | null;
}

function readConfigFile(path: string | undefined, { readFile }: ProviderSources): ConfigFile {
  if (path === undefined) return { entries: [], error: null };
  const text = tryRead(path, readFile);
  if (!text.ok) return { entries: [], error: `configuration file: ${text.error}` };
  const parsed = parseConfigFile(path, text.value);
  return parsed.ok ? { ...parsed, error: null } : { entries: [], error: `configuration file ${path}: ${parsed.error}` };
}

function variablesInEffect({ env, prefersFile = false }: GivenOptions, file: ConfigFile): EnvironmentEntry[] {
  const keyOf = (name: string): string => (name === 'broker.id' ? 'node.id' : name);
  const overridden = new Set(prefersFile ? file.entries.map(({ name }) => keyOf(name)) : []);
  return readEnvironment(env).filter(({ name, variable }) => {
    if (variable === 'JACKDAW_LOG_DIRS') return !hasImageDirectory(env);
    return variable.startsWith('JACKDAW_') || !overridden.has(keyOf(name));
  });
}

/** A file with at least this many keys, none of them a broker config, is assumed to belong to another program. */
const minForeignNames = 10;

function addFile(settings: Settings, { entries, error }: ConfigFile, path: string): void {
  if (error !== null) settings.errors.push(error);
  if (error !== null || path === '') return;
  let known = 0;
  for (const { name, value, line } of entries) {
    const origin: SettingOrigin = { source: 'file', place: `${path} line ${line}` };
    if (settings.add({ name, value, origin, isVerbatim: isYamlFile(path) })) known++;
  }
  if (entries.length === 0) settings.warn(`configuration file ${path} contains no settings: using the defaults`);
  if (known > 0 || entries.length < minForeignNames) return;
  const what = `none of its ${entries.length} settings is a broker config (the first is ${shownName(entries[0]?.name ?? '')})`;
  settings.errors.push(`configuration file ${path}: ${what}; is it the right file?`);
}

function addVariables(settings: Settings, entries: readonly EnvironmentEntry[], { readFile }: ProviderSources): void {
  const aliased: string[] = [];
  for (const entry of entries) {
    const { name, value, isFile, variable, isKnown, error, hasLostBackslash } = entry;
    if (!isKnown) {
      const prefix = /^(JACKDAW|KAFKA_CFG|KAFKA)_/.exec(variable)?.[0] ?? '';
      settings.addUnknownVariable(variable, name, (key) => `${prefix}${variableStem(key)}`);
      continue;
    }
    if (isApplicationVariable(entry)) {
      settings.ignore(`${variable}=${value}`);
      continue;
    }
    if (error !== undefined) {
      settings.errors.push(`${name} (from ${variable}): ${error}`);
      continue;
    }
    if (hasLostBackslash === true && brokerKeyNamed(name)?.sensitive === true) {
      const remedy = `${environmentName(name)} takes the value literally`;
      settings.warn(
        `${variable}: a backslash starts an escape sequence, as in Kafka's images, so write \\\\ for a literal one; ` +
          `${remedy}`,
      );
    }
    if (variable.startsWith('KAFKA_CFG_')) aliased.push(variable);
    const text = isFile ? tryRead(value, (path) => secretIn(readFile(path))) : { ok: true as const, value };
    if (text.ok) settings.add({ name, value: text.value, origin: { source: 'env', place: variable }, isSecretItself: isFile });
    // An unreadable `*_CREDENTIALS` file is not an error. Kafka's images read these variables only if a listener uses TLS, so a
    // stale one may be left over.
    else if (variable.endsWith('_CREDENTIALS')) settings.ignore(`${variable}: ${text.error}`);
    else settings.errors.push(`${name} (from ${variable}): ${text.error}`);
  }
  if (aliased.length > 0) {
    settings.warn(`KAFKA_CFG_ is treated as an alias of KAFKA_, for Bitnami compatibility: ${aliased.join(', ')}`);
  }
}

interface Flag {
  /** Empty if a `--set` argument has no key. */
  readonly name: string;
  readonly value: string;
  readonly place: string;
}

function readFlags({ flags = new Map(), sets = [] }: GivenOptions): Flag[] {
  const own = [...flags].map(([name, value]) => ({ name, value, place: `--${name.replaceAll('.', '-')}` }));
  const named = sets.map((set) => {
    const separator = set.indexOf('=');
    const name = set.slice(0, Math.max(0, separator)).trim();
    return { name, value: set.slice(separator + 1), place: `--set ${name === '' ? set.slice(0, 64) : name}` };
  });
  return [...own, ...named];
}

function addFlags(settings: Settings, flags: readonly Flag[]): void {
  for (const { name, value, place } of flags) {
    if (name === '') settings.errors.push(`${place}: expected key=value`);
    else settings.add({ name, value, origin: { source: 'flag', place } });
  }
}

function tryRead(path: string, readFile: ProviderSources['readFile']): ParsedValue {
  try {
    return { ok: true, value: readFile(path) };
  } catch (cause) {
    return { ok: false, error: `cannot read ${path} (${errorMessageOf(cause)})` };
  }
}
