/**
 * Completes a config from the ZooKeeper era. It may describe its listener with keys that Kafka 3 removed, and it has no roles and
 * often no id, which a list of voters must be enough to supply.
 */
import { isWildcardHost, parseEndpoints, parseVoters, type Endpoint } from './endpoints.ts';
import { hasNetworkSettings, isInImage } from './image-settings.ts';
import type { Settings } from './settings.ts';

type Env = Readonly<Record<string, string | undefined>>;

const votersKey = 'controller.quorum.voters';
const bootstrapKey = 'controller.quorum.bootstrap.servers';

export function applyZooKeeperSettings(settings: Settings, env: Env, hostname: string): void {
  const hasZooKeeper = settings.values.has('zookeeper.connect');
  if (isInImage(env) && hasZooKeeper) dropSampleQuorum(settings);
  // Bitnami's images kept Kafka's default listener, and the variable that permits it, in their first releases with KRaft.
  const allowsDefaultListener = hasZooKeeper || /^(yes|true|1)$/i.test(env['ALLOW_PLAINTEXT_LISTENER'] ?? '');
  const hasOnlyOldAddress = settings.values.has('advertised.host.name') && !hasNetworkSettings(settings);
  if (isInImage(env) && (allowsDefaultListener || hasOnlyOldAddress)) addDefaultListener(settings);
  if (isInImage(env)) addAdvertisedListener(settings);
  if (hasZooKeeper) addIdAndRoles(settings, hostname);
}

/** Files for Strimzi's image pass `zookeeper.connect` as an override of the sample config, which is now written for KRaft. */
function dropSampleQuorum(settings: Settings): void {
  const { values, origins } = settings;
  const isSample = values.get(bootstrapKey) === 'localhost:9093' && origins.get(bootstrapKey)?.source === 'file';
  if (isSample && origins.get('zookeeper.connect')?.source !== 'file') settings.take(bootstrapKey);
}

/** Kafka's default listener binds all interfaces, and advertises the host name. */
function addDefaultListener(settings: Settings): void {
  const { values } = settings;
  if (values.has('listeners') || values.has('advertised.listeners') || values.get('process.roles') === 'controller') return;
  const [host = '', port = '9092'] = [settings.take('host.name'), settings.take('port')];
  const listeners = [plaintextListener(isWildcardHost(host) ? '' : host, port)];
  if (![votersKey, bootstrapKey, 'controller.listener.names'].some((key) => values.has(key))) {
    listeners.push(`CONTROLLER://localhost:${port === '9192' ? 9292 : 9192}`);
  }
  derive(settings, 'listeners', listeners.join(','), 'host.name and port');
}

function addAdvertisedListener(settings: Settings): void {
  const controllers = ['CONTROLLER', ...listOf(settings, 'controller.listener.names')];
  const [bound, ...others] = endpointsOf(settings, 'listeners').filter(({ name }) => !controllers.includes(name));
  if (settings.values.has('advertised.listeners') || bound?.name !== 'PLAINTEXT' || others.length > 0) return;
  const [host, port] = [settings.take('advertised.host.name'), settings.take('advertised.port')];
  if (host === undefined && port === undefined) return;
  const listener = plaintextListener(host ?? bound.host, port ?? String(bound.port));
  derive(settings, 'advertised.listeners', listener, 'advertised.host.name and advertised.port');
}

/** A broker without an id takes that of the voter with its host name. One whose id is not listed is only a broker. */
function addIdAndRoles(settings: Settings, hostname: string): void {
  const voters = parseVoters(listOf(settings, votersKey));
  if (!voters.ok || voters.value.length === 0) return;
  const nodeId = settings.values.get('node.id');
  if (nodeId === undefined) {
    const hosts = new Set([hostname, ...endpointsOf(settings, 'advertised.listeners').map(({ host }) => host)]);
    const [own, ...others] = voters.value.filter(({ host }) => hosts.has(host));
    if (own !== undefined && others.length === 0) derive(settings, 'node.id', String(own.id), votersKey);
    else if (voters.value.length > 1) {
      settings.warn(`broker.id is not set, and ${votersKey} does not identify this host: set KAFKA_BROKER_ID on each broker`);
    }
  } else if (!settings.values.has('process.roles') && !voters.value.some(({ id }) => id === Number(nodeId))) {
    derive(settings, 'process.roles', 'broker', votersKey);
  }
}

function plaintextListener(host: string, port: string): string {
  return `PLAINTEXT://${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** Returns none for an invalid value, which the loader reports later. */
function endpointsOf(settings: Settings, key: string): Endpoint[] {
  const parsed = parseEndpoints(listOf(settings, key));
  return parsed.ok ? parsed.value : [];
}

function listOf({ values }: Settings, key: string): string[] {
  return values.get(key)?.match(/[^,\s]+/g) ?? [];
}

function derive(settings: Settings, name: string, value: string, place: string): void {
  settings.add({ name, value, origin: { source: 'env', place }, isVerbatim: true });
}
