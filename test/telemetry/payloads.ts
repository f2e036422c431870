/** Encodes OpenTelemetry's `MetricsData` for tests, independently of the broker's decoder. */

export interface TestMetric {
  readonly name: string;
  readonly value: number;
  readonly kind?: 'gauge' | 'delta' | 'cumulative';
  readonly labels?: Readonly<Record<string, string>>;
}

export const producerPrefix = 'org.apache.kafka.producer.';

/** The metrics of a Java producer with this average latency and these new retries and errors. */
export function producerMetrics(latencyMs: number, retries: number, errors: number): TestMetric[] {
  return [
    { name: `${producerPrefix}request.latency.avg`, value: latencyMs },
    { name: `${producerPrefix}request.latency.max`, value: 2 * latencyMs },
    { name: `${producerPrefix}record.retry.total`, value: retries, kind: 'delta' },
    { name: `${producerPrefix}record.error.total`, value: errors, kind: 'delta' },
  ];
}

export function metricsData(metrics: readonly TestMetric[], attributes: Readonly<Record<string, string>> = {}): Buffer {
  const scope = Buffer.concat(metrics.map((metric) => field(2, encodeMetric(metric))));
  return field(1, field(1, encodeLabels(1, attributes)), field(2, scope));
}

/** Encodes a length-delimited field. */
export function field(number: number, ...parts: readonly Uint8Array[]): Buffer {
  const value = Buffer.concat(parts);
  const header = [(number << 3) | 2];
  let length = value.length;
  for (; length >= 0x80; length >>>= 7) header.push((length & 0x7f) | 0x80);
  return Buffer.concat([Buffer.from([...header, length]), value]);
}

/** The name comes last, which Protobuf allows. */
function encodeMetric({ name, value, kind = 'gauge', labels = {} }: TestMetric): Buffer {
  const number = Buffer.alloc(9);
  if (Number.isSafeInteger(value)) number.writeBigInt64LE(BigInt(value), number.writeUInt8((6 << 3) | 1));
  else number.writeDoubleLE(value, number.writeUInt8((4 << 3) | 1));
  const point = field(1, number, encodeLabels(7, labels));
  const data = kind === 'gauge' ? field(5, point) : field(7, point, Buffer.of(2 << 3, kind === 'delta' ? 1 : 2));
  return Buffer.concat([data, field(1, Buffer.from(name))]);
}

function encodeLabels(number: number, labels: Readonly<Record<string, string>>): Buffer {
  const encode = ([key, value]: [string, string]): Buffer =>
    field(number, field(1, Buffer.from(key)), field(2, field(1, Buffer.from(value))));
  return Buffer.concat(Object.entries(labels).map(encode));
}
