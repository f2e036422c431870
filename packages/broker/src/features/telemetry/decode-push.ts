/**
 * Decompresses and decodes the payload of one PushTelemetry request. This runs in a worker thread, and its result has a bounded
 * size whatever the payload contains.
 */
import { errorMessageOf, utf8Encode } from '@jackdaw/base';
import { nodeCodecs } from '@jackdaw/codecs';
import { DecompressedTooLargeError, ErrorCode, summaryMetrics, type CodecId } from '@jackdaw/protocol';
import { readMetricsData, type DataPoint } from './otlp-reader.ts';
import type { Series } from './retained-series.ts';

export interface Push {
  readonly codec: CodecId;
  readonly payload: Uint8Array;
  readonly maxDecompressedBytes: number;
}

/** A counter's value in one push. A client may send its sums as deltas or as totals since its start. */
export interface CounterReading {
  readonly value: number;
  readonly isDelta: boolean;
}

export interface DecodedPush {
  readonly kind: 'decoded';
  /** NaN if the client reported no request. */
  readonly latencyAvgMs: number;
  readonly latencyMaxMs: number;
  readonly retries: CounterReading | null;
  readonly errors: CounterReading | null;
  /** The retained series, for `parseSeries`. The event loop stores them unparsed until a user asks for them. */
  readonly encodedSeries: Uint8Array;
  /** The number of series in the push, including those that were not retained. */
  readonly seriesCount: number;
}

export type PushResult = DecodedPush | { readonly kind: 'rejected'; readonly errorCode: ErrorCode; readonly reason: string };

const maxSeriesPerInstance = 2_000;
const maxSeriesBytesPerInstance = 256 * 1024;

const summaryNames: ReadonlySet<string> = new Set([
  ...summaryMetrics.latency.flatMap((prefix) => [`${prefix}avg`, `${prefix}max`]),
  ...summaryMetrics.retries,
  ...summaryMetrics.errors,
]);

/** The points of one summary metric, which may have one for each broker. */
interface Aggregate {
  sum: number;
  max: number;
  positiveCount: number;
  isDelta: boolean;
}

export function decodePush({ codec, payload, maxDecompressedBytes }: Push): PushResult {
  try {
    return decodeMetrics(nodeCodecs.decompress(codec, payload, maxDecompressedBytes));
  } catch (error) {
    if (error instanceof DecompressedTooLargeError) {
      const reason = `it decompresses to more than ${maxDecompressedBytes} bytes`;
      return { kind: 'rejected', errorCode: ErrorCode.TELEMETRY_TOO_LARGE, reason };
    }
    return { kind: 'rejected', errorCode: ErrorCode.INVALID_RECORD, reason: errorMessageOf(error) };
  }
}

function decodeMetrics(message: Uint8Array): DecodedPush {
  const aggregates = new Map<string, Aggregate>();
  const retained: string[] = [];
  let attributes = '[]';
  let retainedBytes = 0;
  let seriesCount = 0;
  readMetricsData(message, {
    onResource: (labels) => (attributes = JSON.stringify(labels)),
    onSkipped: () => seriesCount++,
    onPoint: (point) => {
      seriesCount++;
      if (summaryNames.has(point.name)) aggregate(aggregates, point);
      if (retained.length === maxSeriesPerInstance || retainedBytes > maxSeriesBytesPerInstance) return;
      const labels = point.readLabels();
      if (labels === null) return;
      const text = JSON.stringify([point.name, labels, point.kind, point.value] satisfies Series);
      retainedBytes += Buffer.byteLength(text) + 1;
      if (retainedBytes <= maxSeriesBytesPerInstance) retained.push(text);
    },
  });
  return {
    kind: 'decoded',
    ...latencyOf(aggregates),
    retries: readingOf(aggregates, summaryMetrics.retries),
    errors: readingOf(aggregates, summaryMetrics.errors),
    encodedSeries: new Uint8Array(utf8Encode(`{"attributes":${attributes},"series":[${retained.join(',')}]}`)),
    seriesCount,
  };
}

function aggregate(aggregates: Map<string, Aggregate>, { name, kind, value }: DataPoint): void {
  if (!(value >= 0 && value <= Number.MAX_SAFE_INTEGER)) return;
  const total = aggregates.get(name) ?? { sum: 0, max: 0, positiveCount: 0, isDelta: kind === 'delta' };
  aggregates.set(name, total);
  total.sum += value;
  total.max = Math.max(total.max, value);
  if (value > 0) total.positiveCount++;
}

/** librdkafka reports a latency of 0 for a broker to which it sent no request, so zeros are not measurements. */
function latencyOf(aggregates: ReadonlyMap<string, Aggregate>): Pick<DecodedPush, 'latencyAvgMs' | 'latencyMaxMs'> {
  for (const prefix of summaryMetrics.latency) {
    const average = aggregates.get(`${prefix}avg`);
    if (average === undefined || average.positiveCount === 0) continue;
    const maxMs = aggregates.get(`${prefix}max`)?.max ?? 0;
    return { latencyAvgMs: average.sum / average.positiveCount, latencyMaxMs: maxMs > 0 ? maxMs : Number.NaN };
  }
  return { latencyAvgMs: Number.NaN, latencyMaxMs: Number.NaN };
}

function readingOf(aggregates: ReadonlyMap<string, Aggregate>, names: readonly string[]): CounterReading | null {
  const found = names.flatMap((name) => aggregates.get(name) ?? []);
  if (found.length === 0) return null;
  return { value: found.reduce((total, { sum }) => total + sum, 0), isDelta: found.every(({ isDelta }) => isDelta) };
}
