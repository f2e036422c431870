/**
 * Stands in for the deserializer classes that ship with Kafka. Each prints what `toString` of the Java object would.
 */
import { UsageError } from '../../failure.ts';
import { parseInteger } from '../../input/quantities.ts';
import type { Deserializer, Deserializers } from '../../output/record-format.ts';

const fields = ['key', 'value', 'headers'] as const;
const innerClass = 'windowed.inner.deserializer.class';
const windowSize = 'window.size.ms';

/** The formatter properties that {@link deserializersOf} reads. */
export const deserializerProperties = fields.flatMap((field) =>
  ['', `.${innerClass}`, `.${windowSize}`].map((suffix) => `${field}.deserializer${suffix}`),
);

export function deserializersOf(properties: ReadonlyMap<string, string>): Deserializers {
  const given = fields.filter((field) => properties.has(`${field}.deserializer`));
  return Object.fromEntries(given.map((field) => [field, deserializerOf(properties, `${field}.deserializer`)]));
}

function deserializerOf(properties: ReadonlyMap<string, string>, name: string): Deserializer {
  const required = (property: string): string => {
    const value = properties.get(property);
    if (value === undefined) throw new UsageError(`${name} needs the formatter property ${property}`);
    return value.trim();
  };
  const kind = /^org\.apache\.kafka\.streams\.kstream\.(Time|Session)WindowedDeserializer$/.exec(required(name))?.[1];
  if (kind === undefined) return builtIn(required(name), name);
  const inner = builtIn(required(`${name}.${innerClass}`), `${name}.${innerClass}`);
  if (kind === 'Session') return windowed(inner, 16, (suffix) => [suffix.readBigInt64BE(8), suffix.readBigInt64BE(0)]);
  const sizeMs = BigInt(parseInteger(required(`${name}.${windowSize}`), `${name}.${windowSize}`, { min: 1 }));
  return windowed(inner, 8, (suffix) => [suffix.readBigInt64BE(), suffix.readBigInt64BE() + sizeMs]);
}

/** A windowed key of Kafka Streams is the inner key, followed by a suffix from which `bounds` reads the start and the end. */
function windowed(inner: Deserializer, suffixBytes: number, bounds: (suffix: Buffer) => [bigint, bigint]): Deserializer {
  return (data) => {
    if (data.length < suffixBytes) throw new Error(`expected at least ${suffixBytes} bytes, but found ${data.length}`);
    const key = Buffer.from(inner(data.subarray(0, -suffixBytes))).toString();
    return `[${key}@${bounds(Buffer.from(data.subarray(-suffixBytes))).join('/')}]`;
  };
}

function builtIn(className: string, property: string): Deserializer {
  const match = /^org\.apache\.kafka\.common\.serialization\.(?:(\w+)Deserializer|Serdes\$(\w+)Serde)$/.exec(className);
  const deserializer = byType.get(match?.[1] ?? match?.[2] ?? '');
  if (deserializer !== undefined) return deserializer;
  throw new UsageError(
    `${property}: cannot load the Java class ${className}`,
    `use org.apache.kafka.common.serialization.NAMEDeserializer, where NAME is one of ${[...byType.keys()].join(', ')}; ` +
      '`jackdaw consume` decodes Avro, Protobuf and JSON Schema',
  );
}

const byType: ReadonlyMap<string, Deserializer> = new Map<string, Deserializer>([
  ['String', (data) => Buffer.from(data).toString()],
  ['Short', fixedSize(2, (data) => String(data.readInt16BE()))],
  ['Integer', fixedSize(4, (data) => String(data.readInt32BE()))],
  ['Long', fixedSize(8, (data) => String(data.readBigInt64BE()))],
  ['Float', fixedSize(4, (data) => javaNumber(data.readFloatBE(), Math.fround))],
  ['Double', fixedSize(8, (data) => javaNumber(data.readDoubleBE(), Number))],
  ['Boolean', fixedSize(1, booleanText)],
  ['UUID', fixedSize(36, uuidText)],
  ['Bytes', escapedBytes],
  // Java prints only the address of a byte array.
  ['ByteArray', (data) => data],
]);

function fixedSize(sizeBytes: number, read: (data: Buffer) => string): Deserializer {
  return (data) => {
    if (data.length !== sizeBytes) throw new Error(`expected ${sizeBytes} byte(s), but found ${data.length}`);
    return read(Buffer.from(data));
  };
}

function booleanText([byte]: Buffer): string {
  if (byte !== 0 && byte !== 1) throw new Error(`expected the byte 0 or 1, but found ${byte}`);
  return String(byte === 1);
}

function uuidText(data: Buffer): string {
  const text = data.toString().toLowerCase();
  if (!/^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/.test(text)) throw new Error(`"${text}" is not a UUID`);
  return text;
}

function escapedBytes(data: Uint8Array): string {
  return Array.from(data, (byte) =>
    byte >= 0x20 && byte <= 0x7e && byte !== 0x5c
      ? String.fromCharCode(byte)
      : `\\x${byte.toString(16).toUpperCase().padStart(2, '0')}`,
  ).join('');
}

/** Formats a number with the fewest digits that `round` maps back to it, in Java's notation. */
function javaNumber(value: number, round: (value: number) => number): string {
  if (!Number.isFinite(value)) return String(value);
  if (value === 0) return Object.is(value, -0) ? '-0.0' : '0.0';
  let fractionDigits = 1;
  while (round(Number(value.toExponential(fractionDigits))) !== value) fractionDigits++;
  const scientific = value.toExponential(fractionDigits);
  const shortest = Number(scientific);
  if (Math.abs(shortest) < 1e-3 || Math.abs(shortest) >= 1e7) return scientific.replace(/e\+?/, 'E');
  return Number.isInteger(shortest) ? `${shortest}.0` : String(shortest);
}
