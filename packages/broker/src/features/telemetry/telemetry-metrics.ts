/** Metric families for client telemetry. A value that no instance has reported has no series. */
import { errorName, type ErrorCode } from '@jackdaw/protocol';
import { gauge, type Family, type FeatureMetrics, type Sample } from '../../runtime/metrics/family.ts';
import type { Report } from './client-instance.ts';
import { liveConnectionOf, type ExportedClient, type InstanceTable } from './instance-table.ts';

type Row = readonly [name: string, type: Family['type'], help: string, read: (client: ExportedClient) => number];

const rows: readonly Row[] = [
  ['instances', 'gauge', 'Connected instances of the client that push telemetry', (client) => reportsOf(client).length],
  [
    'request_latency_avg_seconds',
    'gauge',
    'Mean of the average request latencies that the instances last reported',
    (client) => {
      const averages = knownValuesOf(client, 'latencyAvgMs');
      return averages.reduce((sum, value) => sum + value, 0) / averages.length / 1_000;
    },
  ],
  [
    'request_latency_max_seconds',
    'gauge',
    'Highest request latency that the instances last reported',
    (client) => knownValuesOf(client, 'latencyMaxMs').reduce((max, value) => (max > value ? max : value), Number.NaN) / 1_000,
  ],
  ['retries_total', 'counter', 'Records that the client has retried', ({ retries }) => retries],
  ['errors_total', 'counter', 'Records and acknowledgements that failed in the client', ({ errors }) => errors],
];

export function telemetryMetrics(table: InstanceTable, pushes: ReadonlyMap<ErrorCode, number>): FeatureMetrics {
  function* samplesOf(read: Row[3]): Generator<Sample> {
    // Iterate over a copy, because a client that expires and returns during a scrape would otherwise appear twice.
    for (const client of Array.from(table.exported.values())) {
      const value = read(client);
      if (!Number.isNaN(value)) yield { labels: { user: client.user, client_id: client.clientId }, value };
    }
  }
  const countOmitted = (): number =>
    [...table.entries.values()].filter(({ instance, exported }) => instance.report !== null && exported === null).length;
  return {
    streamed: rows.map(([name, type, help, read]) => ({
      name: `jackdaw_client_${name}`,
      help,
      type,
      samples: () => samplesOf(read),
    })),
    bounded: [
      gauge('jackdaw_telemetry_instances', 'Client instances that the broker remembers', () => table.entries.size),
      gauge('jackdaw_telemetry_omitted_instances', 'Instances that the jackdaw_client metrics leave out', countOmitted),
      gauge('jackdaw_telemetry_series_bytes', 'Memory for the series that clients last pushed', () => table.seriesBytes),
      {
        name: 'jackdaw_telemetry_pushes_total',
        help: 'PushTelemetry requests by their result',
        type: 'counter',
        samples: () => Array.from(pushes, ([errorCode, value]) => ({ labels: { error: errorName(errorCode) }, value })),
      },
    ],
  };
}

function reportsOf({ entries }: ExportedClient): Report[] {
  return [...entries].flatMap((entry) => (liveConnectionOf(entry) === null ? [] : (entry.instance.report ?? [])));
}

function knownValuesOf(client: ExportedClient, field: 'latencyAvgMs' | 'latencyMaxMs'): number[] {
  return reportsOf(client)
    .map((report) => report[field])
    .filter((value) => !Number.isNaN(value));
}
