/**
 * One record for each of the public .proto files, in Protobuf's JSON mapping. No value is a default, so that every
 * implementation prints all of them.
 */

export interface Sample {
  readonly topic: string;
  readonly file: string;
  /** The full name of the file's first message. */
  readonly type: string;
  readonly value: object;
}

const time = '1767225600123456789';
const attributes = [
  { key: 'service.name', value: { stringValue: 'café' } },
  { key: 'retries', value: { intValue: '-9007199254740993' } },
  {
    key: 'nested',
    value: { kvlistValue: { values: [{ key: 'list', value: { arrayValue: { values: [{ doubleValue: 0.1 }] } } }] } },
  },
];
const resource = { attributes };
const scope = { name: 'shop', version: '1.2' };
const ids = { traceId: 'W47/95gDgQPSabYzgT/GDA==', spanId: '7uGbfsPBsXQ=' };
const span = {
  ...ids,
  name: 'checkout',
  kind: 'SPAN_KIND_SERVER',
  startTimeUnixNano: time,
  status: { code: 'STATUS_CODE_ERROR' },
};
const log = { ...ids, timeUnixNano: time, severityNumber: 'SEVERITY_NUMBER_WARN', body: { stringValue: 'low stock' } };
const point = { timeUnixNano: time, count: '3', sum: 19.99, bucketCounts: ['1', '2'], explicitBounds: [2.5] };
const metric = { name: 'latency', histogram: { dataPoints: [point], aggregationTemporality: 'AGGREGATION_TEMPORALITY_DELTA' } };

export const samples: readonly Sample[] = [
  {
    topic: 'traces',
    file: 'opentelemetry/proto/trace/v1/trace.proto',
    type: 'opentelemetry.proto.trace.v1.TracesData',
    value: { resourceSpans: [{ resource, scopeSpans: [{ scope, spans: [span] }] }] },
  },
  {
    topic: 'metrics',
    file: 'opentelemetry/proto/metrics/v1/metrics.proto',
    type: 'opentelemetry.proto.metrics.v1.MetricsData',
    value: { resourceMetrics: [{ resource, scopeMetrics: [{ scope, metrics: [metric] }] }] },
  },
  {
    topic: 'logs',
    file: 'opentelemetry/proto/logs/v1/logs.proto',
    type: 'opentelemetry.proto.logs.v1.LogsData',
    value: { resourceLogs: [{ resource, scopeLogs: [{ scope, logRecords: [log] }] }] },
  },
  {
    topic: 'exports',
    file: 'opentelemetry/proto/collector/trace/v1/trace_service.proto',
    type: 'opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest',
    value: { resourceSpans: [{ resource, scopeSpans: [{ scope, spans: [span] }] }] },
  },
  {
    topic: 'events',
    file: 'spec.proto',
    type: 'io.cloudevents.v1.CloudEvent',
    value: {
      id: '7',
      source: '/shop',
      specVersion: '1.0',
      type: 'order.placed',
      attributes: { time: { ceTimestamp: '2026-01-01T00:00:00.123Z' }, priority: { ceInteger: -3 } },
      binaryData: 'AP8=',
    },
  },
];
