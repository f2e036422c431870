/**
 * Fuzzes the payload of PushTelemetry. It must be rejected with an error code, or give a result of bounded size whose series
 * can be parsed and whose statistics are not negative.
 */
import { nodeCodecs } from '@jackdaw/broker';
import { codecGzip, codecLz4, codecNone, codecSnappy, codecZstd, type CodecId } from '@jackdaw/protocol';
import { metricsData, producerMetrics } from '../../telemetry/payloads.ts';
import { expect, type Outcome, type Target } from '../engine/target.ts';
import { internal } from '../internals.ts';

interface Decoded {
  readonly kind: 'decoded';
  readonly latencyAvgMs: number;
  readonly latencyMaxMs: number;
  readonly retries: { readonly value: number } | null;
  readonly errors: { readonly value: number } | null;
  readonly encodedSeries: Uint8Array;
  readonly seriesCount: number;
}

const { decodePush } = await internal<{
  decodePush: (push: { codec: CodecId; payload: Uint8Array; maxDecompressedBytes: number }) => Decoded | { kind: 'rejected' };
}>('broker/features/telemetry/decode-push');
const { parseSeries } = await internal<{
  parseSeries: (encodedSeries: Uint8Array) => { series: readonly unknown[] };
}>('broker/features/telemetry/retained-series');

const codecs = [codecNone, codecGzip, codecSnappy, codecLz4, codecZstd] as const;

/** The first byte selects the codec. Most values select none, so that mutations reach the Protobuf reader. */
function run(input: Uint8Array): Outcome {
  const codec = codecs[input[0] ?? 0] ?? codecNone;
  const result = decodePush({ codec, payload: input.subarray(1), maxDecompressedBytes: 16_384 });
  if (result.kind === 'rejected') return 'refused';
  expect(result.encodedSeries.length < 320 * 1024, `${result.encodedSeries.length} bytes of series were retained`);
  expect(parseSeries(result.encodedSeries).series.length <= result.seriesCount, 'more series were retained than counted');
  for (const value of [result.latencyAvgMs, result.latencyMaxMs, result.retries?.value ?? 0, result.errors?.value ?? 0]) {
    expect(Number.isNaN(value) || (value >= 0 && value < Infinity), `a statistic is ${value}`);
  }
  return 'accepted';
}

const payloads = [
  metricsData(producerMetrics(1.5, 3, 0), { group_id: 'billing' }),
  metricsData([{ name: 'größe', value: Number.NaN, kind: 'cumulative', labels: { topic: '"orders"\n', partition: '0' } }]),
];

export const telemetryTargets: readonly Target[] = [
  {
    name: 'client-telemetry',
    what: 'the compressed OpenTelemetry payload of PushTelemetry, through decodePush',
    seeds: () =>
      codecs.flatMap((codec) => payloads.map((one) => Buffer.concat([Buffer.of(codec), nodeCodecs.compress(codec, one)]))),
    run,
    allocation: { fixedBytes: 16 * 1_048_576, bytesPerInputByte: 512 },
  },
];
