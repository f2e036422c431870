/**
 * Derives the settings that let several brokers run on one machine from a single config (`--instance`).
 *
 * A broker uses one core, so a larger machine can host several. Each additional instance joins the cluster through the first.
 */
import type { BrokerConfig } from '@jackdaw/broker';

/** The port offset between instances, which leaves room for one broker's listeners. */
const portStep = 10;
/** The node id offset between instances, large enough that different machines can use consecutive base ids. */
const idStep = 1_000;
/** The maximum number of voters on a single machine. More would add no safety. */
const votersOfOneMachine = 3;

/** Returns the config overrides for an instance. Instances are numbered from 1. */
export function instanceSettings(config: BrokerConfig, instance: number): Map<string, string> {
  const settings = new Map<string, string>();
  // Below `jackdaw.version` 3, only the rack keeps a partition's replicas on different machines.
  if (config.rack === null) settings.set('broker.rack', config.machine);
  if (instance === 1) return settings;
  settings.set('jackdaw.instance', String(instance));
  const { view, controllerListener, logDirs, metadataLogDir, admin } = config;
  const shift = (instance - 1) * portStep;
  const listeners = [...config.listeners, controllerListener];
  settings.set('listeners', listeners.map(({ name, host, port }) => addressOf(name, host, port + shift)).join(','));
  if (view.isSet('advertised.listeners')) {
    const named = view.list('advertised.listeners').map((text) => text.split('://', 1)[0]?.trim().toUpperCase());
    const advertised = listeners.flatMap(({ name, advertised: address }) =>
      address === null || !named.includes(name.toUpperCase()) ? [] : [addressOf(name, address.host, address.port + shift)],
    );
    settings.set('advertised.listeners', advertised.join(','));
  }
  if (admin !== null) settings.set('admin.port', String(admin.port + shift));
  settings.set('log.dirs', logDirs.map((path) => `${path}-${instance}`).join(','));
  if (view.isSet('metadata.log.dir')) settings.set('metadata.log.dir', `${metadataLogDir}-${instance}`);
  if (view.isSet('node.id')) settings.set('node.id', String(config.nodeId + (instance - 1) * idStep));
  for (const [key, value] of quorumSettings(config, instance)) settings.set(key, value);
  return settings;
}

function quorumSettings(
  { view, voters, bootstrapServers, controllerListener }: BrokerConfig,
  instance: number,
): [string, string][] {
  const isAlone = !view.isSet('controller.quorum.voters') && bootstrapServers.length === 0;
  const others = isAlone ? [] : [...bootstrapServers, ...voters.map(({ host, port }) => `${bracketed(host)}:${port}`)];
  const first = `${bracketed(controllerListener.host || 'localhost')}:${controllerListener.port}`;
  return [
    ['controller.quorum.voters', ''],
    ['controller.quorum.bootstrap.servers', [...new Set([first, ...others])].join(',')],
    ...(isAlone && instance <= votersOfOneMachine ? [['controller.quorum.auto.join.enable', 'true'] as [string, string]] : []),
  ];
}

function addressOf(name: string, host: string, port: number): string {
  return `${name}://${bracketed(host)}:${port}`;
}

function bracketed(host: string): string {
  return host.includes(':') && !host.startsWith('[') ? `[${host}]` : host;
}
