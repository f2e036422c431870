/**
 * Config providers (KIP-297, KIP-421): `${provider:path:key}` in a value refers to an externally stored secret.
 *
 * Kafka's three providers are built in. They are available under the names in `config.providers`, and by default as `env`,
 * `file` and `directory`. `jaas` is Jackdaw's own: the directory provider, with the value escaped for a quoted JAAS string.
 * A reference that cannot be resolved is an error. Kafka leaves it in place instead, where it silently becomes the password.
 */
import { isAbsolute, normalize, sep } from 'node:path';
import { errorMessageOf } from '@jackdaw/base';
import { javaProperties } from './java-properties.ts';
import { parsePropertiesFile } from './properties-file.ts';
import type { Resolved } from './resolved.ts';
import { secretIn } from './text-file.ts';

export interface ProviderSources {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Throws when the file cannot be read. */
  readonly readFile: (path: string) => string;
}

type Found = { readonly ok: true; readonly value: string } | { readonly ok: false; readonly error: string };
type Provider = (argument: string) => Found;

const providersKey = 'config.providers';
/** The Java system property with which Kafka restricts the allowed provider classes. */
const allowedClassesProperty = 'org.apache.kafka.automatic.config.providers';
const kafkasPackage = 'org.apache.kafka.common.config.provider.';

const defaultClasses: ReadonlyMap<string, string> = new Map([
  ['env', `${kafkasPackage}EnvVarConfigProvider`],
  ['file', `${kafkasPackage}FileConfigProvider`],
  ['directory', `${kafkasPackage}DirectoryConfigProvider`],
  ['jaas', `${kafkasPackage}DirectoryConfigProvider`],
]);

/**
 * The minimum length of a resolved value that is redacted from messages. Shorter values are usually numbers or words such as
 * `true`, which occur in messages anyway.
 */
const minSecretLength = 6;
const maxComparedLength = 64;

/** Matches a reference, capturing the provider name and everything after the first colon. */
const reference = /\$\{([\w.-]+):([^}]*)\}/g;

export class ConfigProviders {
  /** The configuration, from which `config.providers` and `config.providers.*` are read. */
  readonly #settings: ReadonlyMap<string, string>;
  readonly #sources: ProviderSources;
  readonly #hasDefaults: boolean;
  readonly #providers = new Map<string, Provider>();
  /** Maps each resolved value to its reference, so that messages can be redacted. */
  readonly #revealed = new Map<string, string>();

  /** With `hasDefaults: false`, only declared providers are available. Use this for text that does not come from the operator. */
  constructor(settings: ReadonlyMap<string, string>, sources: ProviderSources, { hasDefaults = true } = {}) {
    this.#settings = settings;
    this.#sources = sources;
    this.#hasDefaults = hasDefaults;
  }

  /** Replaces each reference in the text with its value. Values are not resolved recursively. */
  resolve(text: string): Resolved {
    let error: string | null = null;
    let isSame = true;
    // Search only up to the last closing brace. No reference can start after it, and running the pattern over that tail could
    // take quadratic time.
    const end = text.lastIndexOf('}') + 1;
    const value = text.slice(0, end).replaceAll(reference, (whole: string, name: string, argument: string) => {
      isSame = false;
      const found = this.#providerCalled(name)(argument);
      if (!found.ok) error ??= found.error;
      else if (found.value.length >= minSecretLength) this.#revealed.set(found.value, whole);
      return found.ok ? found.value : '';
    });
    return error === null ? { ok: true, value: value + text.slice(end), isSame } : { ok: false, error };
  }

  /** Redacts a message by replacing resolved values, including truncated ones, with their references. */
  hide(message: string): string {
    let shown = message;
    for (const [value, written] of this.#revealed) {
      const start = value.slice(0, maxComparedLength);
      for (let at = shown.indexOf(start); at >= 0; at = shown.indexOf(start, at + written.length)) {
        let end = start.length;
        while (end < value.length && shown[at + end] === value[end]) end++;
        shown = shown.slice(0, at) + written + shown.slice(at + end);
      }
    }
    return shown;
  }

  #providerCalled(name: string): Provider {
    const provider = this.#providers.get(name) ?? this.#open(name);
    this.#providers.set(name, provider);
    return provider;
  }

  #open(name: string): Provider {
    const isDeclared = listOf(this.#settings.get(providersKey)).includes(name);
    const classKey = `${providersKey}.${name}.class`;
    const className = (isDeclared ? this.#settings.get(classKey)?.trim() : undefined) ?? this.#defaultClass(name);
    if (className === undefined) return (argument) => failure(`\${${name}:…}: ${this.#whyUnknown(name, argument, isDeclared)}`);
    const allowed = javaProperties(this.#sources.env).get(allowedClassesProperty);
    if (allowed !== undefined && !listOf(allowed).includes(className)) {
      return () => failure(`\${${name}:…}: -D${allowedClassesProperty}=${allowed} does not allow ${className}`);
    }
    const param = (key: string): { name: string; value: string | undefined } => {
      const full = `${providersKey}.${name}.param.${key}`;
      return { name: full, value: isDeclared ? this.#settings.get(full) : undefined };
    };
    // Strimzi's environment provider predates Kafka's and is treated as the same class.
    switch (className.replace(/^io\.strimzi\.kafka\.(?=EnvVar)/, kafkasPackage)) {
      case defaultClasses.get('env'):
        return (argument) => fromEnvironment(argument, this.#sources, param('allowlist.pattern'));
      case defaultClasses.get('file'):
        return (argument) => fromFile(argument, this.#sources, param('allowed.paths'));
      case defaultClasses.get('directory'):
        // Only the built-in `jaas` provider escapes its values. If the operator declares a provider named `jaas`, it is a plain
        // directory provider, as in Kafka.
        if (name === 'jaas' && !isDeclared)
          return (argument) => escapeForJaas(fromDirectory(argument, this.#sources, param('allowed.paths')));
        return (argument) => fromDirectory(argument, this.#sources, param('allowed.paths'));
      default: {
        const remedy = 'write the secret to a file, and read it with FileConfigProvider or DirectoryConfigProvider';
        return () => failure(`\${${name}:…}: ${classKey}=${className} is a Java class, which is not supported; ${remedy}`);
      }
    }
  }

  #defaultClass(name: string): string | undefined {
    return this.#hasDefaults ? defaultClasses.get(name) : undefined;
  }

  /**
   * Explains why a provider is unknown. The argument is omitted, because it may be part of a password that resembles a
   * reference.
   */
  #whyUnknown(name: string, argument: string, isDeclared: boolean): string {
    if (isDeclared) return `${providersKey}.${name}.class is not set; for example, use ${kafkasPackage}FileConfigProvider`;
    if (!this.#hasDefaults) return `provider ${name} is not listed in ${providersKey} in the broker's static configuration`;
    if (/^[-+?=]/.test(argument)) return `shell variables are not expanded here; use \${env:${name}}`;
    const remedy = 'use ${env:NAME}, ${file:/path:key}, ${directory:/path:file}, or a provider listed in config.providers';
    return `unknown config provider ${name}; ${remedy}`;
  }
}

function failure(error: string): Found {
  return { ok: false, error };
}

interface Param {
  readonly name: string;
  readonly value: string | undefined;
}

function fromEnvironment(argument: string, { env }: ProviderSources, pattern: Param): Found {
  const name = argument.replace(/^:/, '');
  const what = `\${env:${name}}`;
  if (pattern.value !== undefined) {
    const allowed = wholePattern(pattern.value);
    if (allowed === null) return failure(`${what}: ${pattern.name}=${pattern.value} is not a supported regular expression`);
    if (!allowed.test(name)) return failure(`${what}: ${pattern.name}=${pattern.value} does not allow it`);
  }
  const value = env[name];
  return value === undefined ? failure(`${what}: the environment variable ${name} is not set`) : { ok: true, value };
}

/** Compiles a Java pattern that must match the whole string. Returns null if JavaScript cannot interpret it the same way. */
function wholePattern(text: string): RegExp | null {
  // Java allows a backslash before any punctuation character; JavaScript's Unicode mode does not.
  const signs = text.replaceAll(/\\([^a-zA-Z0-9])/g, (_whole, sign: string) => `\\u{${(sign.codePointAt(0) ?? 0).toString(16)}}`);
  try {
    return new RegExp(`^(?:${signs})$`, 'u');
  } catch {
    return null;
  }
}

/** Resolves `/path:key` to an entry of a properties file. Unlike in Kafka, `/path` alone resolves to the whole file. */
function fromFile(argument: string, sources: ProviderSources, allowed: Param): Found {
  const what = `\${file:${argument}}`;
  const splits = splitsOf(argument);
  if (splits.length === 0) return readSecret({ what, path: argument }, sources, allowed);
  const entries = splits.map(({ path, key }): Found => {
    const text = readSecret({ what, path }, sources, allowed, (whole) => whole);
    if (!text.ok) return text;
    const parsed = parsePropertiesFile(text.value);
    if (!parsed.ok) return failure(`${what}: ${path} is not a valid properties file: ${parsed.error}`);
    const entry = parsed.entries.findLast(({ name }) => name === key);
    return entry === undefined ? failure(`${what}: ${path} has no entry ${key}`) : { ok: true, value: entry.value };
  });
  return firstGood(entries);
}

/** Resolves `/path:name` to the contents of a file in a directory, which is how secrets are mounted into containers. */
function fromDirectory(argument: string, sources: ProviderSources, allowed: Param): Found {
  const what = `\${directory:${argument}}`;
  const splits = splitsOf(argument);
  if (splits.length === 0) return failure(`${what}: expected a directory and a file name, as in \${directory:/path:file}`);
  const files = splits.map(({ path, key }): Found => {
    if (key === '' || /[/\\]/.test(key) || key === '..')
      return failure(`${what}: ${key || 'an empty string'} is not a valid file name`);
    return readSecret({ what, path: `${path}/${key}` }, sources, allowed);
  });
  return firstGood(files);
}

function escapeForJaas(found: Found): Found {
  if (!found.ok) return found;
  const value = found.value
    .replaceAll(/["'\\]/g, '\\$&')
    .replaceAll('\n', '\\n')
    .replaceAll('\r', '\\r');
  return { ok: true, value };
}

interface PathAndKey {
  readonly path: string;
  readonly key: string;
}

/**
 * Returns the possible splits into path and key. Kafka splits at the first colon, but a path (`C:/secrets`) or a key may
 * contain one.
 */
function splitsOf(argument: string): PathAndKey[] {
  const colons = [...argument.matchAll(/:/g)].flatMap(({ index }) => (index > 1 ? [index] : []));
  const ends = new Set([colons[0], colons.at(-1)].filter((at) => at !== undefined));
  return [...ends].map((at) => ({ path: argument.slice(0, at), key: argument.slice(at + 1) }));
}

function firstGood(found: readonly Found[]): Found {
  return found.find(({ ok }) => ok) ?? found[0] ?? failure('the reference is empty');
}

/** Reads a file and returns what `extract` finds in its text. By default, the whole file is one secret. */
function readSecret(
  { what, path }: { what: string; path: string },
  { readFile }: ProviderSources,
  allowed: Param,
  extract = secretIn,
): Found {
  if (!isWithin(path, allowed.value)) return failure(`${what}: ${allowed.name}=${allowed.value} does not allow ${path}`);
  try {
    return { ok: true, value: extract(readFile(path)) };
  } catch (cause) {
    return failure(`${what}: cannot read ${path} (${errorMessageOf(cause)})`);
  }
}

function isWithin(path: string, allowed: string | undefined): boolean {
  if (allowed === undefined || allowed === '') return true;
  const normalized = normalize(path);
  return listOf(allowed).some((one) => {
    const directory = normalize(one).replace(/[/\\]$/, '');
    return isAbsolute(one) && (normalized === directory || normalized.startsWith(directory + sep));
  });
}

function listOf(text: string | undefined): string[] {
  return (text ?? '').split(',').flatMap((item) => item.trim() || []);
}
