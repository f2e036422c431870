/**
 * Collects configuration errors and warnings, so that startup reports all of them at once. Each message gives the key, its
 * value, where it was set, the problem and the remedy.
 */

import { brokerKeyNamed, foreignBrokerKeys, type ConfigView } from '@jackdaw/metadata';

export type SettingSource = 'flag' | 'env' | 'file' | 'default';

/** Where a key's value comes from. */
export interface SettingOrigin {
  readonly source: SettingSource;
  /** The flag, the environment variable, or `<file> line <n>`. */
  readonly place: string;
}

/** Length limits for values, unknown key names and whole messages. Longer ones are truncated. */
const maxShownLength = 256;
const maxShownNameLength = 100;
const maxMessageLength = 2_000;
/** Limits the output for a file that is not a configuration at all and has an error on every line. */
export const maxListedErrors = 100;

const secretPatterns: readonly RegExp[] = [
  // A private key in JSON or PEM, or Azure's connection string.
  /private_key"|PRIVATE KEY-|AccountKey=|SharedAccessSignature=/i,
  // A JSON key in base64, or a JSON Web Token.
  /^(ewo|eyJ)[\w+/.-]{60}/,
  // The key of an Azure storage account.
  /^[A-Za-z0-9+/]{86}==$/,
];

export class ConfigDiagnostics {
  readonly errors: string[] = [];
  readonly warnings: string[] = [];
  readonly #view: ConfigView;
  readonly #origins: ReadonlyMap<string, SettingOrigin>;

  constructor(view: ConfigView, origins: ReadonlyMap<string, SettingOrigin>) {
    this.#view = view;
    this.#origins = origins;
  }

  /** Whether the configuration has this key, which may be one that Jackdaw does not declare. */
  isGiven(key: string): boolean {
    return this.#origins.has(key);
  }

  /** Records an error for `key`. `problem` should include the remedy. */
  error(key: string, problem: string): void {
    this.errors.push(`${settingText(key, this.#view.textByName(key), this.#origins.get(key))}: ${problem}`);
  }

  warn(message: string): void {
    this.warnings.push(message);
  }
}

/** Formats a setting as `key=value (from <origin>)`, with secret values hidden. */
export function settingText(key: string, value: string | null, origin: SettingOrigin | undefined): string {
  const from = origin === undefined || origin.source === 'default' ? 'the default' : `from ${origin.place}`;
  return `${key}=${shownValue(key, value)} (${from})`;
}

export function shownValue(key: string, value: string | null): string {
  if (value === null) return '';
  if (isSecret(key)) return '[hidden]';
  const shown = withoutSecrets(value);
  return shown.length > maxShownLength ? `${shown.slice(0, maxShownLength)}…` : shown;
}

/** Hides credentials that were put into a setting which is not meant for them. */
function withoutSecrets(value: string): string {
  if (secretPatterns.some((pattern) => pattern.test(value))) return '[hidden]';
  const shown = value.replaceAll(/:\/\/[^/\s:@]*:[^/\s]*@/g, '://[hidden]@');
  if (!/(^|[?&])(sig|(x-amz-|x-goog-)?signature)=/i.test(shown)) return shown;
  return `${/^\w+:\/\/[^?&=]*\?/.exec(shown)?.[0] ?? ''}[hidden]`;
}

/** Treats unknown keys as secret. A former Kafka key is secret only if its name suggests it. */
function isSecret(key: string): boolean {
  const known = brokerKeyNamed(key);
  if (known !== undefined) return known.sensitive;
  return /secret|password|master\.key/.test(key) || !(foreignBrokerKeys.has(key) || key.startsWith('zookeeper.'));
}

/** Truncates an unknown key name for display. */
export function shownName(name: string): string {
  return name.length > maxShownNameLength ? `${name.slice(0, maxShownNameLength)}…` : name;
}

/** Prepares errors for a terminal: one line each, with control characters escaped, and limited in number. */
export function formatErrors(errors: readonly string[]): string[] {
  const shown = errors.slice(0, maxListedErrors).map(printable);
  const rest = errors.length - shown.length;
  return rest > 0 ? [...shown, `… and ${rest} more errors: is this a Jackdaw configuration file?`] : shown;
}

export function printable(message: string): string {
  const escaped = message.slice(0, maxMessageLength + 1).replaceAll(/[\p{Cc}\p{Cf}\u2028\u2029]/gu, escapeOf);
  return escaped.length > maxMessageLength ? `${escaped.slice(0, maxMessageLength)}…` : escaped;
}

function escapeOf(character: string): string {
  return `\\u${(character.codePointAt(0) ?? 0).toString(16).padStart(4, '0')}`;
}
