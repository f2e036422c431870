/**
 * The settings that protect a cluster's data, and that its metadata therefore remembers from `jackdaw.version` 8. Config files
 * get lost, so removing a line never weakens the cluster. Only writing the weaker value into every broker's file does.
 *
 * Brokers register what their files say, and the controller stores the resulting values (controller/remember-settings.ts).
 */

import { expectDefined } from '@jackdaw/base';
import { brokerConfigKeys } from './broker-keys.ts';
import { inheritances, inheritedText } from './inherited-values.ts';
import { canonicalConfigText, splitList } from './parse-value.ts';
import { protectedDefaultKey } from './protection-keys.ts';

type ConfigMap = ReadonlyMap<string, string>;

export interface RememberedKey {
  readonly name: string;
  /**
   * - `longest`: a longer retention or more protection in any file applies at once.
   * - `unanimous`: no value is safer than another, so every change needs all files.
   * - `required`: applies once all brokers have it. The cluster then refuses a broker whose file is silent about it.
   */
  readonly rule: 'longest' | 'unanimous' | 'required';
  /** The configs that set it, highest precedence first. Empty if the broker derives the value from its config. */
  readonly lines: readonly string[];
  /** What a file without these lines means. */
  readonly defaultValue: string;
  /** Whether brokers use the cluster's value instead of their own. The other settings need secrets that only the file has. */
  readonly replacesFile: boolean;
}

/** The values of a setting with the rule `required`. */
export const requirementStates = { required: 'required', off: 'off' } as const;

/** Not a config: whether clients must log in follows from the listeners. */
export const loginsSetting = 'logins';
export const authorizerKey = 'authorizer.class.name';
/** Turns off `loginsSetting`. */
export const anonymousClientsKey = 'jackdaw.anonymous.clients.allowed';
export const backupEnableKey = 'jackdaw.backup.enable';

/** Without `offsets.retention.minutes`, offsets do not expire. */
const unlimited = 'unlimited';

function longest(name: string, ...synonyms: string[]): RememberedKey {
  const lines = [name, ...synonyms];
  const defaults = new Map(lines.flatMap((line) => entryOf(line, brokerConfigKeys.get(line)?.defaultValue ?? undefined)));
  const defaultValue = expectDefined(writtenValueOf({ lines }, defaults), `${name} has a default`);
  return { name, rule: 'longest', lines, defaultValue, replacesFile: true };
}

function required(name: string): RememberedKey {
  return { name, rule: 'required', lines: [], defaultValue: requirementStates.off, replacesFile: false };
}

export const rememberedKeys: readonly RememberedKey[] = [
  longest('log.retention.ms', 'log.retention.minutes', 'log.retention.hours'),
  { ...longest('offsets.retention.minutes'), defaultValue: unlimited },
  longest('jackdaw.audit.retention.ms'),
  { ...longest('log.cleanup.policy'), rule: 'unanimous' },
  longest(protectedDefaultKey),
  required(loginsSetting),
  required(authorizerKey),
  { ...longest(backupEnableKey), replacesFile: false },
  longest('jackdaw.backup.retention.ms'),
];

const storedPrefix = 'jackdaw.static.';

/** The cluster-wide config that holds the cluster's value of a setting. */
export function storedNameOf(name: string): string {
  return storedPrefix + name;
}

/** Whether the controller derives this cluster-wide config from the config files. Clients can neither see nor change it. */
export function isStoredStaticConfig(name: string): boolean {
  return name.startsWith(storedPrefix);
}

/** Returns a file's value in canonical form and in the unit of the first line, or undefined if the file has none of the lines. */
export function writtenValueOf({ lines }: Pick<RememberedKey, 'lines'>, file: ConfigMap): string | undefined {
  for (const line of lines) {
    const text = file.get(line);
    if (text === undefined) continue;
    const inheritance = inheritances.get(line);
    const key = expectDefined(brokerConfigKeys.get(line), `${line} is a broker config`);
    const value =
      inheritance === undefined ? canonicalConfigText(key, text) : inheritedText(inheritance.key, inheritance.synonym, text);
    return key.type === 'list' ? [...new Set(splitList(value))].sort().join(',') : value;
  }
  return undefined;
}

/** The line that decides a file's value of a setting, and the synonyms that it overrides, each as `name=value`. */
export interface FileLines {
  readonly deciding: string | undefined;
  readonly overridden: readonly string[];
}

/**
 * A synonym's default counts as overridden too, because sample files spell it out: the `log.retention.hours=168` in a new
 * machine's file is nobody's decision.
 */
export function fileLinesOf({ lines }: Pick<RememberedKey, 'lines'>, file: ConfigMap): FileLines {
  const index = lines.findIndex((line) => file.has(line));
  const line = lines[index];
  if (line === undefined) return { deciding: undefined, overridden: [] };
  const overridden = lines
    .slice(index + 1)
    .flatMap((synonym) => [
      ...linesOf(synonym, file.get(synonym)),
      ...linesOf(synonym, brokerConfigKeys.get(synonym)?.defaultValue),
    ]);
  return { deciding: linesOf(line, file.get(line))[0], overridden };
}

function linesOf(name: string, text: string | null | undefined): string[] {
  if (text === undefined || text === null) return [];
  return [`${name}=${canonicalConfigText(expectDefined(brokerConfigKeys.get(name), `${name} is a broker config`), text)}`];
}

/** Of two values of a setting with the rule `longest`, returns the one that keeps more. A tie goes to the first. */
export function saferOf(first: string, second: string): string {
  return strengthOf(second) > strengthOf(first) ? second : first;
}

function strengthOf(value: string): number {
  if (value === 'true' || value === 'false') return Number(value === 'true');
  return value === unlimited || Number(value) < 0 ? Infinity : Number(value);
}

/**
 * Returns a node's static configs with the cluster's values in place of its own. `clusterWide` has the stored configs. A safer
 * value of the node's own stays, because retention can run before the controller has seen the node's file.
 */
export function withRememberedValues(file: ConfigMap, clusterWide: ConfigMap): ConfigMap {
  let replaced: Map<string, string> | null = null;
  for (const key of rememberedKeys) {
    const stored = clusterWide.get(storedNameOf(key.name));
    if (stored === undefined || !key.replacesFile) continue;
    const own = writtenValueOf(key, file);
    const value = own !== undefined && key.rule === 'longest' ? saferOf(own, stored) : stored;
    if (value === (own ?? key.defaultValue)) continue;
    replaced ??= new Map(file);
    for (const line of key.lines) replaced.delete(line);
    if (value !== key.defaultValue) replaced.set(key.name, value);
  }
  return replaced ?? file;
}

function entryOf(name: string, value: string | undefined): [string, string][] {
  return value === undefined ? [] : [[name, value]];
}
