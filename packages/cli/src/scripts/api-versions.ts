/**
 * Prints each broker's API versions, for `kafka-broker-api-versions` and `kafka-cluster api-versions`.
 */
import { brokerVersions, type Cluster, type VersionRange } from '@jackdaw/client';
import { apiDefinitions, ApiKey } from '@jackdaw/protocol';
import type { Context } from '../command.ts';
import { describeFailure } from '../failure.ts';

/** The client APIs that a broker advertises only in some configurations. */
const apisListedIfAbsent = [ApiKey.GetTelemetrySubscriptions, ApiKey.PushTelemetry];

/** As in Kafka, a broker that cannot be reached gets an error line, and does not fail the script. */
export async function printApiVersions(context: Context): Promise<void> {
  const cluster = await context.connect();
  const brokers = [...cluster.brokers].sort(([a], [b]) => a - b);
  const listings = brokers.map(([id, { host, port, rack }]) =>
    brokerLines(cluster, id, `${host}:${port} (id: ${id} rack: ${rack ?? 'null'} isFenced: false)`),
  );
  for (const line of (await Promise.all(listings)).flat()) context.out.line(line);
}

async function brokerLines(cluster: Cluster, id: number, title: string): Promise<string[]> {
  try {
    const versions = await brokerVersions(cluster, id);
    const keys = [...new Set([...versions.keys(), ...apisListedIfAbsent])].sort((a, b) => a - b);
    const rows = keys.map((key, i) => `\t${apiText(key, versions.get(key))}${i < keys.length - 1 ? ',' : ''}`);
    return [`${title} -> (`, ...rows, ')'];
  } catch (error) {
    return [`${title} -> ERROR: ${describeFailure(error).message}`];
  }
}

function apiText(key: number, range: VersionRange | undefined): string {
  const api = apiDefinitions.get(key);
  const name = `${api?.name ?? 'UNKNOWN'}(${key})`;
  if (range === undefined) return `${name}: UNSUPPORTED`;
  const text = `${name}: ${range.min === range.max ? range.min : `${range.min} to ${range.max}`}`;
  if (api === undefined) return text;
  if (range.min > api.maxVersion) return `${text} [unusable: node too new]`;
  if (range.max < api.minVersion) return `${text} [unusable: node too old]`;
  return `${text} [usable: ${Math.min(range.max, api.maxVersion)}]`;
}
