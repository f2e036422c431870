/**
 * Derives the settings that let several brokers run on one machine from a single config (`--instance` and `--brokers`).
 *
 * A broker uses one core, so a larger machine can host several. Each additional instance joins the cluster through the first.
 */
import { resolve } from 'node:path';
import type { BrokerConfig } from '@jackdaw/broker';

/** The port offset between instances, which leaves room for one broker's listeners. */
const portStep = 10;
/** The node id offset between instances, large enough that different machines can use consecutive base ids. */
const idStep = 1_000;
/** The maximum number of voters on a single machine. More would add no safety. */
const votersOfOneMachine = 3;

/** Returns the config overrides for an instance. Instances are numbered from 1. */
export function instanceSettings(config: BrokerConfig, instance: number): Map<string, string> {
  return shiftedSettings(config, instance, (instance - 1) * portStep);
}

/**
 * Returns the config overrides for a broker of `--brokers`. Its id and directories are those of `--instance`, so that a machine
 * can switch between the two.
 */
export function unitSettings(config: BrokerConfig, instance: number): Map<string, string> {
  const shift = unitPortShift(config, instance);
  const settings = shiftedSettings(config, instance, shift);
  if (instance === 1) return settings;
  // All brokers share the supervisor's admin port.
  settings.delete('admin.port');
  // Keep the additional brokers out of the quorum. The brokers of one machine stop and fail together, so a second voter among
  // them would only make it easier to lose the majority.
  settings.set('controller.quorum.auto.join.enable', 'false');
  // Advertise the same hosts as the first broker. Other machines know this machine by the host in its voter address, which may
  // differ from its host name. If the cluster may choose a fallback host for the first broker, it does so for the others too.
  const listeners = config.fallbackHosts.length > 0 ? config.listeners : [...config.listeners, config.controllerListener];
  const advertised = listeners.flatMap(({ name, advertised: address }) =>
    address === null ? [] : [addressOf(name, address.host, shifted(address.port, shift))],
  );
  settings.set('advertised.listeners', advertised.join(','));
  return settings;
}

/** Returns the path of an instance's counterpart of one of the first instance's directories. */
export function instanceDirectory(path: string, instance: number): string {
  return instance === 1 ? path : `${path}-${instance}`;
}

/**
 * Returns how much higher a broker's ports are than the configured ones. Steps that would reuse a port are skipped: with the
 * default ports, the client port of the eleventh broker would be the controller port of the first.
 */
export function unitPortShift(config: BrokerConfig, instance: number): number {
  const ports = configuredPorts(config);
  const taken = new Set([...ports, config.admin?.port]);
  let shift = 0;
  for (let placed = 1; placed < instance;) {
    shift += portStep;
    const candidates = ports.map((port) => port + shift);
    if (candidates.some((port) => taken.has(port))) continue;
    for (const port of candidates) taken.add(port);
    placed++;
  }
  return shift;
}

/** Returns the fixed ports, bound or advertised, of which each broker of a unit needs its own. */
export function configuredPorts({ listeners, controllerListener, api, consolePort }: BrokerConfig): number[] {
  const ports = [...listeners, controllerListener].flatMap(({ port, advertised }) => [port, advertised?.port ?? 0]);
  return [...ports, api?.port ?? 0, consolePort ?? 0].filter((port) => port > 0);
}

function shiftedSettings(config: BrokerConfig, instance: number, shift: number): Map<string, string> {
  const settings = new Map<string, string>();
  // Default the rack to the machine's name, because Kafka's tools and clients know only racks.
  if (config.rack === null) settings.set('broker.rack', config.machine);
  if (instance === 1) return settings;
  settings.set('jackdaw.instance', String(instance));
  const { view, controllerListener, logDirs, metadataLogDir, admin, api, consolePort } = config;
  const listeners = [...config.listeners, controllerListener];
  settings.set('listeners', listeners.map(({ name, host, port }) => addressOf(name, host, shifted(port, shift))).join(','));
  if (view.isSet('advertised.listeners')) {
    const named = view.list('advertised.listeners').map((text) => text.split('://', 1)[0]?.trim().toUpperCase());
    const advertised = listeners.flatMap(({ name, advertised: address }) =>
      address === null || !named.includes(name.toUpperCase())
        ? []
        : [addressOf(name, address.host, shifted(address.port, shift))],
    );
    settings.set('advertised.listeners', advertised.join(','));
  }
  if (admin !== null) settings.set('admin.port', String(shifted(admin.port, shift)));
  if (consolePort !== null) settings.set('jackdaw.console.port', String(shifted(consolePort, shift)));
  if (api !== null) settings.set('schema.registry.port', String(shifted(api.port, shift)));
  settings.set('log.dirs', logDirs.map((path) => instanceDirectory(path, instance)).join(','));
  const cordoned = view
    .list('cordoned.log.dirs')
    .map((path) => (path === '*' ? path : instanceDirectory(resolve(path), instance)));
  if (cordoned.length > 0) settings.set('cordoned.log.dirs', cordoned.join(','));
  if (view.isSet('metadata.log.dir')) settings.set('metadata.log.dir', instanceDirectory(metadataLogDir, instance));
  for (const key of ['node.id', 'broker.id'] as const) {
    if (view.isSet(key)) settings.set(key, String(config.nodeId + (instance - 1) * idStep));
  }
  for (const [key, value] of quorumSettings(config, instance)) settings.set(key, value);
  return settings;
}

function quorumSettings(
  { view, voters, bootstrapServers, controllerListener, linkProtection }: BrokerConfig,
  instance: number,
): [string, string][] {
  const isAlone = !view.isSet('controller.quorum.voters') && bootstrapServers.length === 0;
  const others = isAlone ? [] : [...bootstrapServers, ...voters.map(({ host, port }) => `${bracketed(host)}:${port}`)];
  const { host: bound, port: boundPort, advertised } = controllerListener;
  const local = { host: ['', '0.0.0.0', '::'].includes(bound) ? 'localhost' : bound, port: boundPort };
  // If links use certificates, connect to the first instance by its advertised name, because that is what its certificate is
  // issued for.
  const address = linkProtection === 'certificates' ? (advertised ?? local) : local;
  const first = `${bracketed(address.host)}:${address.port}`;
  return [
    ['controller.quorum.voters', ''],
    ['controller.quorum.bootstrap.servers', [...new Set([first, ...others])].join(',')],
    ...(isAlone && instance <= votersOfOneMachine ? [['controller.quorum.auto.join.enable', 'true'] as [string, string]] : []),
  ];
}

/** Port 0 picks a free port, so it stays 0. */
function shifted(port: number, shift: number): number {
  return port === 0 ? 0 : port + shift;
}

function addressOf(name: string, host: string, port: number): string {
  return `${name}://${bracketed(host)}:${port}`;
}

function bracketed(host: string): string {
  return host.includes(':') && !host.startsWith('[') ? `[${host}]` : host;
}
