/**
 * Maps environment variables to config keys, using the rule of the Apache Kafka image: `KAFKA_` or `JACKDAW_`, then the key in
 * uppercase, with `_` for `.`, `__` for `_` and `___` for `-`. Bitnami's prefix `KAFKA_CFG_` is an alias. A name that ends in
 * `_FILE` points to a file with the value, for secrets. Variables that images and orchestrators use for other purposes are
 * skipped, and the loader decides about any other unknown name.
 *
 * Kafka's images write variables into server.properties, so `KAFKA_` values follow that format's escapes: `\:` is a colon, and
 * a trailing backslash continues the line. `JACKDAW_` values support only line continuation.
 */

import { jaasFileIn, joinedLines, parsePropertyValue } from '@jackdaw/client/security';
import { brokerConfigKeys, isOpenBrokerKey, parseConfigValue } from '@jackdaw/metadata';

export interface EnvironmentEntry {
  readonly name: string;
  /** The value or, if `isFile` is set, the path of the file that contains it. */
  readonly value: string;
  readonly isFile: boolean;
  /** The variable's name, for messages. */
  readonly variable: string;
  /** False if the name is not a known config key. */
  readonly isKnown: boolean;
  /** The reason why the value could not be parsed. */
  readonly error?: string;
  /** True if unescaping removed a backslash that may have been meant literally. */
  readonly hasLostBackslash?: boolean;
}

const prefixes = ['JACKDAW_', 'KAFKA_CFG_', 'KAFKA_'] as const;

/** Variables whose key does not follow from the naming rule. */
const aliases: ReadonlyMap<string, string> = new Map([
  ['CLUSTER_ID', 'cluster.id'],
  ['KAFKA_KRAFT_CLUSTER_ID', 'cluster.id'],
  ['JACKDAW_DATA_DIR', 'log.dirs'],
]);

/** Where Apache's and Confluent's images look for the files that these variables name. */
const secretsDirectory = '/etc/kafka/secrets/';
const secretFiles: ReadonlyMap<string, { readonly name: string; readonly isFile: boolean }> = new Map([
  ['KAFKA_SSL_KEYSTORE_FILENAME', { name: 'ssl.keystore.location', isFile: false }],
  ['KAFKA_SSL_TRUSTSTORE_FILENAME', { name: 'ssl.truststore.location', isFile: false }],
  ['KAFKA_SSL_KEYSTORE_CREDENTIALS', { name: 'ssl.keystore.password', isFile: true }],
  ['KAFKA_SSL_TRUSTSTORE_CREDENTIALS', { name: 'ssl.truststore.password', isFile: true }],
  ['KAFKA_SSL_KEY_CREDENTIALS', { name: 'ssl.key.password', isFile: true }],
]);

/** Matches the JVM option with Kafka's allow-list of OAuth URLs. */
const allowedUrlsOption = /-Dorg\.apache\.kafka\.sasl\.oauthbearer\.allowed\.urls=["']?([^\s"']+)/;

/** An empty value turns off host name verification, and is the only reason to set these variables in Kafka's images. */
const emptyOnPurpose = /^KAFKA_.*SSL_ENDPOINT_IDENTIFICATION_ALGORITHM$/;

/** Variables with these prefixes that are not broker configs. They belong to launchers, images, clients or the CLI. */
const otherNames: readonly RegExp[] = [
  /^(KAFKA|JACKDAW)_((HEAP|JVM_PERFORMANCE|GC_LOG|JMX)_)?OPTS$/,
  /^KAFKA_(JMX_(PORT|HOSTNAME)|HOME|VERSION|MODE|DEBUG|JAVA_.*|LOG4J.*|TOOLS_LOG4J.*|CONFLUENT_.*)$/,
  /^KAFKA_(CREATE_TOPICS_SEPARATOR|BROKERS?|BOOTSTRAP_SERVERS?|URL|HOST|ENABLE_KRAFT|SKIP_KRAFT_STORAGE_INIT|MOUNTED_CONF_DIR)$/,
  /^KAFKA_(CERTIFICATE|CLIENT|TLS|DAEMON|BASE|VOLUME|DATA|CONF|INITSCRIPTS)_.*$/,
  /^KAFKA_(INTER_BROKER|CONTROLLER|ZOOKEEPER)_(USER|USERS|PASSWORD|PASSWORDS|CLIENT_ID|CLIENT_SECRET|PROTOCOL)$/,
  /^JACKDAW_(BOOTSTRAP_SERVERS?|SCHEMA_REGISTRY|DEV_DIR|PROFILE|CONFIG|CONFIG_FILE|HOME|IMAGE|VERSION|TEST_.*)$/,
  // Kubernetes and legacy Docker links inject these into every container for a service named "kafka" or "jackdaw…".
  /^(KAFKA|JACKDAW)(_.*)?_(SERVICE_(HOST|PORT)(_.*)?|PORT_\d+_(TCP|UDP)(_.*)?)$/s,
];

/**
 * Keys whose variables applications also use, with values that are invalid for a broker, such as `KAFKA_COMPRESSION_TYPE=none`.
 */
const applicationValues: ReadonlyMap<string, RegExp> = new Map([
  ['compression.type', /^none$/i],
  ['log.format', /./],
  ['log.level', /./],
]);

/** Whether the variable is meant for an application, although its name matches a broker config. */
export function isApplicationVariable({ name, value, variable }: EnvironmentEntry): boolean {
  const key = brokerConfigKeys.get(name);
  if (key === undefined || rankOf(variable) !== 0 || applicationValues.get(name)?.test(value) !== true) return false;
  return !parseConfigValue(key, value).ok;
}

/** Returns all config entries in the environment, lowest priority first: KAFKA_, KAFKA_CFG_, JACKDAW_. */
export function readEnvironment(env: Readonly<Record<string, string | undefined>>): EnvironmentEntry[] {
  const entries: { rank: number; entry: EnvironmentEntry }[] = [];
  for (const variable of Object.keys(env).toSorted()) {
    const value = env[variable];
    // Treat an empty value as unset, because Compose produces one for `${UNSET:-}`. Use a file to set an empty value.
    if (value === undefined || (value === '' && !emptyOnPurpose.test(variable))) continue;
    const rank = rankOf(variable);
    const urls = variable === 'KAFKA_OPTS' ? allowedUrlsOption.exec(value)?.[1] : undefined;
    if (urls !== undefined) {
      entries.push({ rank, entry: { name: 'jackdaw.mirror.allowed.urls', value: urls, isFile: false, variable, isKnown: true } });
    }
    if (rank < 0 || isOtherName(variable, value)) continue;
    entries.push({ rank, entry: entryOf(variable, value) });
  }
  return entries.toSorted((a, b) => a.rank - b.rank).map(({ entry }) => entry);
}

/** Returns the environment variable for a config key, for error messages and documentation. */
export function environmentName(name: string): string {
  return `JACKDAW_${variableStem(name)}`;
}

export function variableStem(name: string): string {
  return name.replaceAll('_', '__').replaceAll('-', '___').replaceAll('.', '_').toUpperCase();
}

function rankOf(variable: string): number {
  if (variable === 'CLUSTER_ID') return 0;
  if (variable.startsWith('JACKDAW_')) return 2;
  if (variable.startsWith('KAFKA_CFG_')) return 1;
  return variable.startsWith('KAFKA_') ? 0 : -1;
}

function isOtherName(variable: string, value: string): boolean {
  if (value.startsWith('tcp://') && variable.endsWith('_PORT')) return true;
  if (isKnownKey(keyOf(variable)) || secretFiles.has(variable)) return false;
  if (variable === 'KAFKA_OPTS') return jaasFileIn(value) === undefined;
  return otherNames.some((pattern) => pattern.test(variable));
}

function entryOf(variable: string, value: string): EnvironmentEntry {
  const secret = secretFiles.get(variable);
  if (secret !== undefined) {
    return { ...secret, value: value.startsWith('/') ? value : secretsDirectory + value, variable, isKnown: true };
  }
  const loginFile = variable === 'KAFKA_OPTS' ? jaasFileIn(value) : undefined;
  if (loginFile !== undefined) return { name: 'jackdaw.jaas.file', value: loginFile, isFile: false, variable, isKnown: true };
  const name = keyOf(variable);
  if (isKnownKey(name)) return { name, variable, isFile: false, isKnown: true, ...unescapeValue(variable, value) };
  if (variable.endsWith('_FILE')) {
    const base = keyOf(variable.slice(0, -'_FILE'.length));
    if (brokerConfigKeys.has(base)) return { name: base, value, isFile: true, variable, isKnown: true };
  }
  return { name, value, isFile: false, variable, isKnown: false };
}

/** Escapes that are clearly intentional: those that `java.util.Properties` writes, and escaped quotes. */
const intentionalEscapes = /\\(?:[\r\n:=#!" ]|u[0-9a-fA-F]{4})/g;

function unescapeValue(variable: string, text: string): Pick<EnvironmentEntry, 'value' | 'error' | 'hasLostBackslash'> {
  if (variable.startsWith('JACKDAW_')) return { value: joinedLines(text) };
  const parsed = parsePropertyValue(text);
  if (!parsed.ok) return { value: text, error: `${parsed.error}; write \\\\ for a backslash` };
  const { value } = parsed;
  return value !== text && text.replaceAll(intentionalEscapes, '').includes('\\') ? { value, hasLostBackslash: true } : { value };
}

function isKnownKey(name: string): boolean {
  return brokerConfigKeys.has(name) || isOpenBrokerKey(name);
}

function keyOf(variable: string): string {
  const alias = aliases.get(variable);
  if (alias !== undefined) return alias;
  const prefix = prefixes.find((candidate) => variable.startsWith(candidate)) ?? '';
  const name = variable
    .slice(prefix.length)
    .toLowerCase()
    .replace(/_{1,3}/g, (run) => (run.length === 1 ? '.' : run.length === 2 ? '_' : '-'));
  // Allow JACKDAW_DURABILITY as a short form of JACKDAW_JACKDAW_DURABILITY.
  if (prefix === 'JACKDAW_' && !brokerConfigKeys.has(name) && isKnownKey(`jackdaw.${name}`)) return `jackdaw.${name}`;
  return name;
}
