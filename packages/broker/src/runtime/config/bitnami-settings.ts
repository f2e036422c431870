/**
 * Translates the variables with which Bitnami's Kafka image sets up SASL users and TLS into broker configs. A config that is set
 * directly wins. Unlike that image, Jackdaw has no default passwords.
 */
import { existsSync } from 'node:fs';
import { parseProtocolMap } from './endpoints.ts';
import { isInImage } from './image-settings.ts';
import type { Settings } from './settings.ts';

type Env = Readonly<Record<string, string | undefined>>;
type Login = readonly [username: string, password: string];

const certificateDirectories = ['/bitnami/kafka/config/certs', '/opt/bitnami/kafka/config/certs'];
const certificateFiles = [
  ['ssl.keystore.location', 'kafka.keystore.jks'],
  ['ssl.truststore.location', 'kafka.truststore.jks'],
] as const;
const loginModules: ReadonlyMap<string, string> = new Map([
  ['PLAIN', 'org.apache.kafka.common.security.plain.PlainLoginModule'],
  ['SCRAM-SHA-256', 'org.apache.kafka.common.security.scram.ScramLoginModule'],
  ['SCRAM-SHA-512', 'org.apache.kafka.common.security.scram.ScramLoginModule'],
]);

export function applyBitnamiSettings(settings: Settings, env: Env, exists: (path: string) => boolean = existsSync): void {
  if (!isInImage(env) || !Object.keys(env).some((name) => name.startsWith('KAFKA_CFG_'))) return;
  addCertificates(settings, env, exists);
  if ([...settings.values.keys()].some((key) => key === 'jackdaw.jaas.file' || key.endsWith('sasl.jaas.config'))) return;
  addLogins(settings, env);
}

function addCertificates(settings: Settings, env: Env, exists: (path: string) => boolean): void {
  for (const [key, file] of certificateFiles) {
    const path = certificateDirectories.map((directory) => `${directory}/${file}`).find((one) => exists(one));
    if (path === undefined || settings.values.has(key)) continue;
    addDefault(settings, key, path, file);
    addDefault(settings, key.replace('location', 'password'), env['KAFKA_CERTIFICATE_PASSWORD'], 'KAFKA_CERTIFICATE_PASSWORD');
    addDefault(settings, 'ssl.client.auth', env['KAFKA_TLS_CLIENT_AUTH'] ?? 'required', 'KAFKA_TLS_CLIENT_AUTH');
  }
  for (const [variable, value] of Object.entries(env)) {
    const listener = /^KAFKA_TLS_(.+)_CLIENT_AUTH$/.exec(variable)?.[1]?.toLowerCase();
    if (listener !== undefined) addDefault(settings, `listener.name.${listener}.ssl.client.auth`, value, variable);
  }
}

function addLogins(settings: Settings, env: Env): void {
  const { values } = settings;
  const clients = loginsOf(settings, env, 'KAFKA_CLIENT_USERS', 'KAFKA_CLIENT_PASSWORDS');
  const [broker] = loginsOf(settings, env, 'KAFKA_INTER_BROKER_USER', 'KAFKA_INTER_BROKER_PASSWORD');
  const [controller] = loginsOf(settings, env, 'KAFKA_CONTROLLER_USER', 'KAFKA_CONTROLLER_PASSWORD');
  const map = parseProtocolMap(values.get('listener.security.protocol.map') ?? '');
  const listeners = values.get('listeners') ?? values.get('advertised.listeners') ?? '';
  const controllerListener = values.get('controller.listener.names')?.toUpperCase() ?? 'CONTROLLER';
  const brokerListener = values.get('inter.broker.listener.name') ?? values.get('security.inter.broker.protocol') ?? 'INTERNAL';
  for (const listener of listeners.split(',').map((one) => one.split(':')[0]?.trim().toUpperCase() ?? '')) {
    if (!((map.ok ? map.value.get(listener) : undefined) ?? listener).startsWith('SASL_')) continue;
    const isController = listener === controllerListener;
    const own = isController ? controller : listener === brokerListener.toUpperCase() ? broker : undefined;
    const users = [...(isController ? [] : clients), ...(own === undefined ? [] : [own])];
    if (users.length === 0) continue;
    const options = [
      ...(own === undefined ? [] : [`username=${quoted(own[0])}`, `password=${quoted(own[1])}`]),
      ...users.map(([username, password]) => `${quoted(`user_${username}`)}=${quoted(password)}`),
    ];
    for (const [mechanism, module] of loginModules) {
      const key = `listener.name.${listener}.${mechanism}.sasl.jaas.config`.toLowerCase();
      addDefault(settings, key, `${module} required ${options.join(' ')};`, 'KAFKA_CLIENT_USERS');
    }
  }
}

/** Pairs the entries of two variables. A plural name holds a list. */
function loginsOf(settings: Settings, env: Env, usersVariable: string, passwordsVariable: string): Login[] {
  const [users = [], passwords = []] = [usersVariable, passwordsVariable].map((variable) => {
    const value = env[variable] ?? '';
    return (variable.endsWith('S') ? value.split(/[,; ]/) : [value]).filter((entry) => entry !== '');
  });
  if (users.length === passwords.length) return users.map((user, i) => [user, passwords[i] ?? '']);
  settings.warn(
    `${usersVariable} is ignored: it has ${users.length} name(s), but ${passwordsVariable} has ${passwords.length} password(s)`,
  );
  return [];
}

function quoted(text: string): string {
  return `"${text.replaceAll(/["\\]/g, '\\$&')}"`;
}

function addDefault(settings: Settings, name: string, value: string | undefined, place: string): void {
  if (value === undefined || value === '' || settings.values.has(name)) return;
  settings.add({ name, value, origin: { source: 'env', place }, isVerbatim: true, isSecretItself: true });
}
