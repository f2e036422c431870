/**
 * A broker's typed startup configuration. Structured values (listeners, voters, directories) are parsed once, here. Scalar
 * values are read from `view`, which also reflects dynamic changes.
 */

import type { HttpProxy } from '@jackdaw/client/security';
import type { ConfigView } from '@jackdaw/metadata';
import type { StoreSettings } from '@jackdaw/store';
import type { BackupSettings } from './backup-config.ts';
import type { LinkProtection, ListenerConfig, NetworkConfig } from './network-config.ts';
import type { VoterConfig } from './endpoints.ts';

export type LogLevel = 'trace' | 'debug' | 'info' | 'warn' | 'error' | 'fatal' | 'silent';
export type LogFormat = 'auto' | 'json' | 'pretty';

/** The prefix of an HTTP port's configs, which is also its listener name. */
export type HttpPortName = 'admin' | 'schema.registry';
/** The HTTP ports that use TLS because a client listener does, each with the listener whose certificate it presents. */
export type InheritedTls = ReadonlyMap<HttpPortName, string>;

export interface BrokerConfig {
  readonly nodeId: number;
  readonly roles: { readonly broker: boolean; readonly controller: boolean };
  /** If null, the quorum's first leader generates the cluster id. */
  readonly clusterId: string | null;
  readonly rack: string | null;
  /** `jackdaw.machine`, or else the host name. */
  readonly machine: string;
  /** This broker's number on its machine, from 1. */
  readonly instance: number;
  /** The Kafka protocol listeners. Empty on a controller-only node. */
  readonly listeners: readonly ListenerConfig[];
  /** The gRPC listener; every node has one. */
  readonly controllerListener: ListenerConfig;
  readonly fallbackHosts: NetworkConfig['fallbackHosts'];
  readonly interBrokerListenerName: string | null;
  readonly linkProtection: LinkProtection;
  /**
   * The static voters, identical on every node. They apply until the metadata log records a voter set. If empty, this
   * node discovers the voters from other nodes.
   */
  readonly voters: readonly VoterConfig[];
  /** The `host:port` addresses of other nodes from which to discover the quorum. */
  readonly bootstrapServers: readonly string[];
  /** True if the node must never form a cluster, although it has a list of voters: it joins a running one. */
  readonly mustJoin?: boolean;
  /** Absolute paths, at least one. */
  readonly logDirs: readonly string[];
  /** Absolute path. */
  readonly metadataLogDir: string;
  readonly durability: 'fsync' | 'page-cache';
  /** The object store for tiered data and backups, or null if there is none. It may contain secrets. */
  readonly store: StoreSettings | null;
  /** Null unless this node is a broker with backup enabled. It contains secrets. */
  readonly backup: BackupSettings | null;
  /** The proxy for requests to identity providers and the object store. It may contain a password. */
  readonly proxy?: HttpProxy | undefined;
  /** The admin server's address, or null if it is disabled. */
  readonly admin: { readonly host: string; readonly port: number } | null;
  /** The port on the admin server's host that serves the console without metrics, or null if there is none. */
  readonly consolePort: number | null;
  /** The schema registry's address, or null if it is disabled. */
  readonly api: { readonly host: string; readonly port: number } | null;
  readonly inheritedTls: InheritedTls;
  readonly log: {
    readonly level: LogLevel;
    readonly format: LogFormat;
    readonly instance?: number;
    readonly isTerminal?: boolean;
  };
  readonly metricsPerPartition: 'auto' | 'on' | 'off';
  readonly view: ConfigView;
}

export interface BrokerConfigParts {
  readonly view: ConfigView;
  readonly nodeId: number;
  readonly roles: { readonly broker: boolean; readonly controller: boolean };
  readonly hostname: string;
  readonly network: NetworkConfig;
  readonly inheritedTls: InheritedTls;
  /** Absolute paths. */
  readonly logDirs: readonly string[];
  readonly metadataLogDir: string;
  readonly store: StoreSettings | null;
  readonly backup: BackupSettings | null;
  readonly proxy: HttpProxy | undefined;
}

export function brokerConfigOf({
  view,
  nodeId,
  roles,
  hostname,
  network,
  inheritedTls,
  logDirs,
  metadataLogDir,
  store,
  backup,
  proxy,
}: BrokerConfigParts): BrokerConfig {
  const adminPort = view.number('admin.port');
  const consolePort = view.number('jackdaw.console.port');
  const apiPort = view.number('schema.registry.port');
  return {
    nodeId,
    roles,
    clusterId: view.string('cluster.id'),
    rack: view.string('broker.rack'),
    machine: view.string('jackdaw.machine') ?? hostname,
    instance: view.number('jackdaw.instance'),
    ...network,
    logDirs,
    metadataLogDir,
    durability: view.string('jackdaw.durability') === 'page-cache' ? 'page-cache' : 'fsync',
    store,
    backup,
    proxy,
    admin: adminPort < 0 ? null : { host: view.string('admin.host') ?? '', port: adminPort },
    consolePort: consolePort < 0 || adminPort < 0 || !roles.broker ? null : consolePort,
    api: apiPort < 0 || !roles.broker ? null : { host: apiHostOf(view, network.listeners), port: apiPort },
    inheritedTls,
    log: { level: view.string('log.level') as LogLevel, format: view.string('log.format') as LogFormat },
    metricsPerPartition: view.string('metrics.per.partition') as 'auto' | 'on' | 'off',
    view,
  };
}

/** Returns the schema registry's host. It defaults to the first listener's, so that Kafka clients can reach the registry too. */
export function apiHostOf(view: ConfigView, listeners: readonly Pick<ListenerConfig, 'host'>[]): string {
  const host = view.string('schema.registry.host') ?? listeners[0]?.host ?? '';
  // Use the IPv4 loopback address, because `localhost` may resolve to ::1 only, and an HTTP server binds a single address.
  return host === 'localhost' ? '127.0.0.1' : host;
}

export function usesTls({ view, inheritedTls }: Pick<BrokerConfig, 'view' | 'inheritedTls'>, port: HttpPortName): boolean {
  return inheritedTls.has(port) || view.string(`${port}.security.protocol`) === 'SSL';
}

/** Whether this broker can serve tiered topics. */
export function hasTier(config: BrokerConfig): config is BrokerConfig & { readonly store: NonNullable<BrokerConfig['store']> } {
  return config.store !== null && config.view.boolean('remote.log.storage.system.enable');
}
