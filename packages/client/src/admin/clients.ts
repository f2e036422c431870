/**
 * Lists the clients of all brokers with their telemetry, and manages client metrics subscriptions (KIP-714). The list needs
 * Jackdaw; the subscriptions work with Apache Kafka too.
 */
import { Slices } from '@jackdaw/base';
import {
  apis,
  errorName,
  seriesKinds,
  summaryMetrics,
  telemetryStates,
  type DescribeClientsResponse,
  type SeriesKind,
  type TelemetryState,
} from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { describeConfigs, listConfigResources } from './configs.ts';
import { askEveryBroker, type OnBroker } from './every-broker.ts';

/** The statistics that a client reports through telemetry. Null means that it has not reported the value. */
export interface ClientStatistics {
  readonly latencyAvgMs: number | null;
  readonly latencyMaxMs: number | null;
  readonly retries: number | null;
  readonly errors: number | null;
}

export interface ClientSeries {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly kind: SeriesKind;
  readonly value: number | null;
}

/** One producer, consumer or admin client that has asked for its subscription. */
export interface ClientInstance extends ClientStatistics {
  readonly instanceId: string;
  readonly telemetry: TelemetryState;
  /** The name of the error, if the state is `rejected`. */
  readonly pushError: string | null;
  /** The broker that received the instance's last telemetry request. */
  readonly brokerId: number;
  readonly pushIntervalMs: number;
  /** The time since the last accepted push, or null if there is no recent one. */
  readonly pushAgeMs: number | null;
  readonly attributes: Readonly<Record<string, string>>;
  readonly series: readonly ClientSeries[];
  /** The number of series in the last push that are not included in `series`. */
  readonly omittedSeries: number;
}

/** All connections with the same client id, user, address and software. */
export interface ConnectedClient extends ClientStatistics {
  readonly clientId: string;
  readonly user: string;
  readonly address: string;
  readonly software: string | null;
  readonly version: string | null;
  readonly brokers: readonly number[];
  readonly connections: number;
  /** The requests on the open connections. */
  readonly requests: number;
  readonly telemetry: TelemetryState;
  readonly instances: readonly ClientInstance[];
}

export interface ClientList {
  readonly clients: readonly ConnectedClient[];
  readonly hasSubscriptions: boolean;
  /** True if the user may see only its own clients. */
  readonly isOwnOnly: boolean;
  /** Brokers that are fenced or did not respond. Their connections, and the telemetry that they received, are missing. */
  readonly unreachableBrokers: readonly number[];
  /** The connections that did not fit in a broker's response. */
  readonly omittedConnections: number;
}

/** Each filter must match exactly. */
export interface ClientQuery {
  readonly clientId?: string | null | undefined;
  /** A principal, such as `User:alice`. */
  readonly user?: string | null | undefined;
  readonly address?: string | null | undefined;
  readonly includeSeries?: boolean;
}

export interface MetricsSubscription {
  readonly name: string;
  readonly metrics: readonly string[];
  readonly intervalMs: number;
  readonly match: readonly string[];
}

/** The prefixes that a subscription needs for the latency, retries and errors of a client. */
export const summaryMetricPrefixes: readonly string[] = Object.values(summaryMetrics).flat();

type WireClient = DescribeClientsResponse['clients'][number];
type WireInstance = OnBroker<WireClient['instances'][number]>;

/** Throws UnsupportedError on Apache Kafka. */
export async function listClients(cluster: Cluster, query: ClientQuery = {}): Promise<ClientList> {
  const { clientId = null, user: principal = null, address = null, includeSeries = false } = query;
  const { bodies, unreachableBrokers } = await askEveryBroker(
    cluster,
    (nodeId) => cluster.callNode(nodeId, apis.describeClients, { clientId, principal, address, includeSeries }),
    { what: 'list the clients', unsupported: 'Apache Kafka cannot list its clients' },
  );
  return {
    clients: await mergeBrokers(bodies, new Slices('listing clients', cluster.options.platform)),
    hasSubscriptions: bodies.some(({ hasSubscriptions }) => hasSubscriptions),
    isOwnOnly: bodies.some(({ isOwnOnly }) => isOwnOnly),
    unreachableBrokers,
    omittedConnections: sum(bodies.map(({ omittedConnections }) => omittedConnections)),
  };
}

export async function listMetricsSubscriptions(cluster: Cluster): Promise<MetricsSubscription[]> {
  const names = await listConfigResources(cluster, 'client-metrics');
  const described = await describeConfigs(
    cluster,
    names.map((name) => ({ type: 'client-metrics', name })),
  );
  return described.map(({ name, error, entries }) => {
    if (error !== undefined) throw error;
    const valueOf = (key: string): string => entries.find((entry) => entry.name === key)?.value ?? '';
    const listOf = (key: string): string[] => (valueOf(key) === '' ? [] : valueOf(key).split(','));
    return { name, metrics: listOf('metrics'), intervalMs: Number(valueOf('interval.ms')), match: listOf('match') };
  });
}

type Group<T> = [T, ...T[]];

/** Returns the clients in the order of their ids. The console runs this on a broker's event loop, so it works in slices. */
async function mergeBrokers(bodies: readonly OnBroker<DescribeClientsResponse>[], slices: Slices): Promise<ConnectedClient[]> {
  const groups = new Map<string, Group<OnBroker<WireClient>>>();
  for (const { brokerId, clients } of bodies) {
    for (const client of clients) {
      if (slices.isOver) await new Promise<void>(slices.next);
      const { clientId, principal, address, softwareName, softwareVersion } = client;
      addTo(groups, JSON.stringify([clientId, principal, address, softwareName, softwareVersion]), { ...client, brokerId });
    }
  }
  const merged: ConnectedClient[] = [];
  for (const group of inKeyOrder(groups)) {
    if (slices.isOver) await new Promise<void>(slices.next);
    merged.push(mergeClient(group));
  }
  return merged;
}

function mergeClient(parts: Group<OnBroker<WireClient>>): ConnectedClient {
  const [{ clientId, principal, address, softwareName, softwareVersion }] = parts;
  const groups = new Map<string, Group<WireInstance>>();
  for (const part of parts) {
    for (const instance of part.instances) addTo(groups, instance.instanceId, { ...instance, brokerId: part.brokerId });
  }
  const instances = inKeyOrder(groups).map(mergeInstance);
  const states = [...parts.map(({ state }) => state), ...instances.map(({ telemetry }) => telemetryStates.indexOf(telemetry))];
  const known = (field: keyof ClientStatistics): number[] => instances.flatMap((instance) => instance[field] ?? []);
  return {
    clientId,
    user: principal,
    address,
    software: softwareName,
    version: softwareVersion,
    brokers: parts.map(({ brokerId }) => brokerId),
    connections: sum(parts.map(({ connections }) => connections)),
    requests: sum(parts.map(({ requests }) => requests)),
    telemetry: telemetryStates[max(states)] ?? 'none',
    latencyAvgMs: unlessEmpty(known('latencyAvgMs'), (values) => sum(values) / values.length),
    latencyMaxMs: unlessEmpty(known('latencyMaxMs'), max),
    retries: unlessEmpty(known('retries'), sum),
    errors: unlessEmpty(known('errors'), sum),
    instances,
  };
}

/**
 * Merges the brokers' reports of one client instance, which may have pushed to several of them over time. Each broker counted
 * only the increments that it received, so the totals are summed. The current state comes from the broker that heard from it
 * last.
 */
function mergeInstance(parts: Group<WireInstance>): ClientInstance {
  const last = parts.reduce((a, b) => (b.idleMs < a.idleMs ? b : a));
  const telemetry = telemetryStates[last.state] ?? 'none';
  const pushAgeMs = finite(last.pushAgeMs);
  const totalOf = (field: 'retries' | 'errors'): number | null =>
    pushAgeMs === null || finite(last[field]) === null ? null : sum(parts.map((part) => finite(part[field]) ?? 0));
  return {
    instanceId: last.instanceId,
    telemetry,
    pushError: telemetry === 'rejected' ? errorName(last.pushErrorCode) : null,
    brokerId: last.brokerId,
    pushIntervalMs: last.pushIntervalMs,
    pushAgeMs: pushAgeMs === null ? null : Math.round(pushAgeMs),
    latencyAvgMs: finite(last.latencyAvgMs),
    latencyMaxMs: finite(last.latencyMaxMs),
    retries: totalOf('retries'),
    errors: totalOf('errors'),
    attributes: recordOf(last.attributes),
    series: last.series
      .map(({ name, labels, kind, value }) => ({
        name,
        labels: recordOf(labels),
        kind: seriesKinds[kind] ?? 'gauge',
        value: finite(value),
      }))
      .sort((a, b) => (a.name < b.name ? -1 : Number(a.name > b.name))),
    omittedSeries: last.omittedSeries,
  };
}

function addTo<T>(groups: Map<string, Group<T>>, key: string, item: T): void {
  const group = groups.get(key);
  if (group === undefined) groups.set(key, [item]);
  else group.push(item);
}

function inKeyOrder<T>(groups: ReadonlyMap<string, T>): T[] {
  return [...groups.keys()].sort().map((key) => groups.get(key) as T);
}

function recordOf(labels: readonly { readonly name: string; readonly value: string }[]): Record<string, string> {
  return Object.fromEntries(labels.map(({ name, value }) => [name, value]));
}

function unlessEmpty(values: readonly number[], combine: (values: readonly number[]) => number): number | null {
  return values.length === 0 ? null : combine(values);
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

function max(values: readonly number[]): number {
  return values.reduce((highest, value) => Math.max(highest, value), 0);
}

function finite(value: number): number | null {
  return Number.isFinite(value) ? value : null;
}
