/**
 * Reads the gauges and sums in OpenTelemetry's `MetricsData` (opentelemetry/proto/metrics/v1/metrics.proto).
 *
 * The message is visited field by field, because decoding it whole would turn each two bytes of input into an object.
 */
import type { SeriesKind } from '@jackdaw/protocol';
import protobuf from 'protobufjs/minimal.js';
import type { Label } from './retained-series.ts';

export interface DataPoint {
  readonly name: string;
  readonly kind: SeriesKind;
  /** NaN if the point has no value. */
  readonly value: number;
  /** Returns null if the labels exceed their limits. */
  readonly readLabels: () => Label[] | null;
}

export interface MetricsVisitor {
  /** Called with the attributes of the first resource. The Java client repeats the same resource for every metric. */
  onResource(attributes: Label[]): void;
  onPoint(point: DataPoint): void;
  /** Called for a metric that is neither a gauge nor a sum, or whose name is too long. */
  onSkipped(): void;
}

const maxLabels = 16;
const maxTextBytes = 256;

const wireTypes = { varint: 0, fixed64: 1, bytes: 2, fixed32: 5 };
const varint = (field: number): number => (field << 3) | wireTypes.varint;
const fixed64 = (field: number): number => (field << 3) | wireTypes.fixed64;
const bytes = (field: number): number => (field << 3) | wireTypes.bytes;

/** The tags of the fields that are read, by message. */
const tags = {
  metricsData: { resourceMetrics: bytes(1) },
  resourceMetrics: { resource: bytes(1), scopeMetrics: bytes(2) },
  resource: { attributes: bytes(1) },
  scopeMetrics: { metrics: bytes(2) },
  metric: { name: bytes(1), gauge: bytes(5), sum: bytes(7) },
  gaugeOrSum: { dataPoints: bytes(1), temporality: varint(2) },
  dataPoint: { asDouble: fixed64(4), asInt: fixed64(6), attributes: bytes(7) },
  keyValue: { key: bytes(1), value: bytes(2) },
  anyValue: { string: bytes(1), bool: varint(2), int: varint(3), double: fixed64(4) },
};
const deltaTemporality = 1;
const noBytes = new Uint8Array(0);
const decoder = new TextDecoder();

/** Throws if the message is malformed. */
export function readMetricsData(message: Uint8Array, visitor: MetricsVisitor): void {
  let hasResource = false;
  eachMessage(message, tags.metricsData.resourceMetrics, (resourceMetrics) => {
    eachMessage(resourceMetrics, tags.resourceMetrics.resource, (resource) => {
      if (!hasResource) visitor.onResource(readLabels(resource, tags.resource.attributes) ?? []);
      hasResource = true;
    });
    eachMessage(resourceMetrics, tags.resourceMetrics.scopeMetrics, (scopeMetrics) =>
      eachMessage(scopeMetrics, tags.scopeMetrics.metrics, (metric) => readMetric(metric, visitor)),
    );
  });
}

function readMetric(metric: Uint8Array, visitor: MetricsVisitor): void {
  const found: { name: Uint8Array; data: Uint8Array | null; kind: SeriesKind } = { name: noBytes, data: null, kind: 'gauge' };
  eachField(metric, (tag, reader) => {
    if (tag === tags.metric.name) found.name = reader.bytes();
    if (tag !== tags.metric.gauge && tag !== tags.metric.sum) return;
    found.data = reader.bytes();
    found.kind = tag === tags.metric.gauge ? 'gauge' : sumKindOf(found.data);
  });
  const { data, kind } = found;
  const name = data === null ? null : textOf(found.name);
  if (data === null || name === null) return visitor.onSkipped();
  eachMessage(data, tags.gaugeOrSum.dataPoints, (point) =>
    visitor.onPoint({ name, kind, value: valueOf(point), readLabels: () => readLabels(point, tags.dataPoint.attributes) }),
  );
}

function sumKindOf(sum: Uint8Array): SeriesKind {
  let kind: SeriesKind = 'cumulative';
  eachField(sum, (tag, reader) => {
    if (tag === tags.gaugeOrSum.temporality) kind = reader.uint32() === deltaTemporality ? 'delta' : 'cumulative';
  });
  return kind;
}

function valueOf(point: Uint8Array): number {
  let value = Number.NaN;
  eachField(point, (tag, reader) => {
    if (tag === tags.dataPoint.asDouble) value = reader.double();
    else if (tag === tags.dataPoint.asInt) value = reader.fixed32() + reader.sfixed32() * 2 ** 32;
  });
  return value;
}

function readLabels(message: Uint8Array, labelTag: number): Label[] | null {
  const found: { labels: Label[] | null } = { labels: [] };
  eachMessage(message, labelTag, (keyValue) => {
    const label = found.labels === null || found.labels.length === maxLabels ? null : readLabel(keyValue);
    if (label === null) found.labels = null;
    else found.labels?.push(label);
  });
  return found.labels;
}

function readLabel(keyValue: Uint8Array): Label | null {
  const found: { name: string | null; value: string | null } = { name: '', value: '' };
  eachField(keyValue, (tag, reader) => {
    if (tag === tags.keyValue.key) found.name = textOf(reader.bytes());
    else if (tag === tags.keyValue.value) found.value = readAnyValue(reader.bytes());
  });
  return found.name === null || found.value === null ? null : [found.name, found.value];
}

/** Returns a scalar as text. Lists, maps and bytes become an empty string. */
function readAnyValue(anyValue: Uint8Array): string | null {
  let text: string | null = '';
  eachField(anyValue, (tag, reader) => {
    if (tag === tags.anyValue.string) text = textOf(reader.bytes());
    else if (tag === tags.anyValue.bool) text = String(reader.bool());
    else if (tag === tags.anyValue.int) text = String(protobuf.util.LongBits.from(reader.int64()).toNumber());
    else if (tag === tags.anyValue.double) text = String(reader.double());
  });
  return text;
}

function textOf(utf8: Uint8Array): string | null {
  return utf8.length > maxTextBytes ? null : decoder.decode(utf8);
}

function eachMessage(message: Uint8Array, wantedTag: number, visit: (nested: Uint8Array) => void): void {
  eachField(message, (tag, reader) => {
    if (tag === wantedTag) visit(reader.bytes());
  });
}

/** Calls `visit` with the reader at each field's value. A value that `visit` does not read is skipped. */
function eachField(message: Uint8Array, visit: (tag: number, reader: protobuf.Reader) => void): void {
  const reader = new protobuf.Reader(message);
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    const wireType = tag & 7;
    const isKnownType = wireType <= wireTypes.bytes || wireType === wireTypes.fixed32;
    if (tag >>> 3 === 0 || !isKnownType) throw new RangeError(`invalid Protobuf tag ${tag}`);
    const start = reader.pos;
    visit(tag, reader);
    if (reader.pos === start) reader.skipType(wireType);
  }
}
