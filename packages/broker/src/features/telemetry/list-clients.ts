/** Builds the list of a broker's clients for DescribeClients, from its open connections and its telemetry instances. */
import type { Slices } from '@jackdaw/base';
import { seriesKinds, telemetryStates, type DescribeClientsRequest, type DescribeClientsResponse } from '@jackdaw/protocol';
import type { Connection } from '../../core/net/connection.ts';
import { principalText } from '../../core/security/principal.ts';
import { addressOf, softwareOf } from './client-identity.ts';
import { liveConnectionOf, type InstanceEntry } from './instance-table.ts';
import { parseSeries, type Label } from './retained-series.ts';
import type { TelemetryService } from './telemetry-service.ts';

type ListedClient = DescribeClientsResponse['clients'][number];
type ListedInstance = ListedClient['instances'][number];
type ClientTotals = { -readonly [Field in keyof ListedClient]: ListedClient[Field] } & { instances: ListedInstance[] };

export interface ListingOptions {
  readonly request: DescribeClientsRequest;
  /** If set, only the clients of this user are listed. */
  readonly owner: string | null;
  readonly slices: Slices;
  readonly nowMs: () => number;
}

const maxListedClients = 10_000;
const maxListedSeriesBytes = 1024 * 1024;

export async function listClients(
  telemetry: TelemetryService,
  { request, owner, slices, nowMs }: ListingOptions,
): Promise<Pick<DescribeClientsResponse, 'clients' | 'omittedConnections'>> {
  const clients = new Map<string, ClientTotals>();
  const clientsByConnection = new Map<Connection | null, ClientTotals>();
  let omittedConnections = 0;
  for (const connection of telemetry.connections()) {
    if (slices.isOver) await new Promise<void>(slices.next);
    // Skip a connection that has not yet sent a request and authenticated, because its client id and user are not known.
    if (connection.requestCount === 0 || !connection.isAuthenticated) continue;
    if (owner !== null && connection.owner !== owner) continue;
    const identity = {
      clientId: connection.clientId,
      principal: principalText(connection.principal),
      address: addressOf(connection),
    };
    if (!filters.every((name) => request[name] === null || request[name] === identity[name])) continue;
    const key = JSON.stringify([identity.clientId, identity.principal, identity.address, connection.clientSoftware]);
    if (!clients.has(key) && clients.size === maxListedClients) {
      omittedConnections++;
      continue;
    }
    const client = clients.get(key) ?? {
      ...identity,
      ...softwareOf(connection),
      connections: 0,
      requests: 0,
      state: 0,
      instances: [],
    };
    clients.set(key, client);
    clientsByConnection.set(connection, client);
    client.connections++;
    client.requests += connection.requestCount;
    client.state = Math.max(client.state, telemetryStates.indexOf(telemetry.stateOf(connection)));
  }

  let freeSeriesBytes = request.includeSeries ? maxListedSeriesBytes : 0;
  for (const entry of Array.from(telemetry.instances.entries.values())) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const client = clientsByConnection.get(liveConnectionOf(entry));
    // Skip an instance whose connection has since authenticated as another user.
    if (client === undefined || entry.owner !== entry.connection?.owner) continue;
    const encodedSeries = entry.instance.report?.encodedSeries ?? null;
    const fits = encodedSeries !== null && encodedSeries.length <= freeSeriesBytes;
    if (fits) freeSeriesBytes -= encodedSeries.length;
    client.instances.push(describeInstance(entry, fits ? encodedSeries : null, nowMs()));
  }
  return { clients: [...clients.values()], omittedConnections };
}

const filters = ['clientId', 'principal', 'address'] as const;

function describeInstance(
  { instance, activeMs }: InstanceEntry,
  encodedSeries: Uint8Array | null,
  nowMs: number,
): ListedInstance {
  const { report } = instance;
  const { attributes, series } = encodedSeries === null ? { attributes: [], series: [] } : parseSeries(encodedSeries);
  return {
    instanceId: instance.id,
    state: telemetryStates.indexOf(instance.state),
    pushErrorCode: instance.lastPushError,
    pushIntervalMs: instance.subscription.intervalMs,
    idleMs: nowMs - activeMs,
    pushAgeMs: report === null ? Number.NaN : nowMs - report.receivedMs,
    latencyAvgMs: report?.latencyAvgMs ?? Number.NaN,
    latencyMaxMs: report?.latencyMaxMs ?? Number.NaN,
    // Report a total as unknown if the last push lacked its metric, for example because the subscription no longer includes it.
    // The total would be out of date.
    retries: report?.hasRetries === false ? Number.NaN : instance.retries.total,
    errors: report?.hasErrors === false ? Number.NaN : instance.errors.total,
    attributes: attributes.map(labelOf),
    series: series.map(([name, labels, kind, value]) => ({
      name,
      labels: labels.map(labelOf),
      kind: seriesKinds.indexOf(kind),
      value: value ?? Number.NaN,
    })),
    omittedSeries: (report?.seriesCount ?? 0) - series.length,
  };
}

function labelOf([name, value]: Label): { name: string; value: string } {
  return { name, value };
}
