/**
 * Formats consumed records: with a template such as `%t[%p]@%o %k=%v`, as JSON, or like Kafka's console consumer.
 *
 * Outside JSON, keys and values are written byte for byte, whatever their encoding, except by `terminalWriter`.
 */
import { recordData, type ConsumedRecord } from '@jackdaw/client';
import { unescapeText } from '../input/record-reader.ts';
import { UsageError } from '../failure.ts';
import { escapeControlsInLines } from './table.ts';

/** Text or bytes to print. */
export type Piece = string | Uint8Array;

/** Returns a record's output in pieces, so that those of many records can be {@link joined} with a single copy. */
export type RecordWriter = (record: ConsumedRecord) => readonly Piece[];

/** Renders one placeholder or literal of a format. */
type Part = (record: ConsumedRecord) => Piece;

/**
 * Compiles a format: %t topic, %p partition, %o offset, %k key, %v or %s value, %T timestamp, %h headers, %K and %V key and
 * value sizes, %e leader epoch, %% a percent sign.
 */
export function formatWriter(format: string): RecordWriter {
  const template = unescapeText(format);
  const parts = template
    .split(/(%.)/s)
    .filter((token) => token !== '')
    .map((token) => (token.startsWith('%') ? placeholder(token) : literal(token)));
  return partsWriter(template.endsWith('\n') ? parts : [...parts, literal('\n')]);
}

function partsWriter(parts: readonly Part[]): RecordWriter {
  return (record) => parts.map((part) => part(record));
}

function literal(text: string): Part {
  const bytes = Buffer.from(text);
  return () => bytes;
}

function placeholder(name: string): Part {
  const part = placeholders.get(name);
  if (part === undefined)
    throw new UsageError(`--format: unknown placeholder ${name}`, `one of ${[...placeholders.keys()].join(' ')}`);
  return part;
}

const placeholders: ReadonlyMap<string, Part> = new Map<string, Part>([
  ['%t', (record) => record.topic],
  ['%p', (record) => String(record.partition)],
  ['%o', (record) => String(record.offset)],
  ['%k', (record) => record.key ?? ''],
  ['%v', (record) => record.value ?? ''],
  ['%s', (record) => record.value ?? ''],
  ['%T', (record) => String(record.timestamp)],
  ['%h', ({ headers }) => headersText(headers, { equals: '=', separator: ',', show: (data) => data ?? '' })],
  ['%K', (record) => String(record.key?.length ?? -1)],
  ['%V', (record) => String(record.value?.length ?? -1)],
  ['%e', (record) => String(record.leaderEpoch)],
  ['%%', () => '%'],
]);

export const formatterSeparators = ['key.separator', 'line.separator', 'headers.separator'];

/** The property names that {@link kafkaWriter} reads. */
export const formatterProperties = [
  ...['timestamp', 'partition', 'offset', 'delivery', 'epoch', 'headers', 'key', 'value'].map((name) => `print.${name}`),
  ...formatterSeparators,
  'null.literal',
];

/** Converts a key, a value or a header's value for printing. Throws if the bytes are not in the expected format. */
export type Deserializer = (data: Uint8Array) => string | Uint8Array;

export type Deserializers = Readonly<Partial<Record<'key' | 'value' | 'headers', Deserializer>>>;

/** Returns a writer configured by kafka-console-consumer's --formatter-property settings. */
export function kafkaWriter(properties: ReadonlyMap<string, string>, deserializers: Deserializers = {}): RecordWriter {
  const isOn = (name: string, fallback = false): boolean =>
    (properties.get(name) ?? String(fallback)).trim().toLowerCase() === 'true';
  const separator = literal(properties.get('key.separator') ?? '\t');
  const lineSeparator = literal(properties.get('line.separator') ?? '\n');
  const headersSeparator = properties.get('headers.separator') ?? ',';
  const nullText = properties.get('null.literal') ?? 'null';
  const shown = (field: keyof Deserializers, data: Uint8Array | null): string | Uint8Array =>
    data === null ? nullText : (deserializers[field]?.(data) ?? data);
  const parts: Part[] = [];
  if (isOn('print.timestamp'))
    parts.push((record) => (record.timestamp < 0 ? 'NO_TIMESTAMP' : `${record.timestampType}:${record.timestamp}`));
  if (isOn('print.partition')) parts.push((record) => `Partition:${record.partition}`);
  if (isOn('print.offset')) parts.push((record) => `Offset:${record.offset}`);
  if (isOn('print.delivery')) parts.push(({ deliveryCount }) => `Delivery:${deliveryCount ?? 'NOT_PRESENT'}`);
  if (isOn('print.epoch')) parts.push(({ leaderEpoch }) => `Epoch:${leaderEpoch < 0 ? 'NOT_PRESENT' : leaderEpoch}`);
  if (isOn('print.headers')) {
    const marks = { equals: ':', separator: headersSeparator, show: (data: Uint8Array | null) => shown('headers', data) };
    parts.push(({ headers }) => (headers.length === 0 ? 'NO_HEADERS' : headersText(headers, marks)));
  }
  if (isOn('print.key')) parts.push((record) => shown('key', record.key));
  if (isOn('print.value', true)) parts.push((record) => shown('value', record.value));
  return partsWriter([...parts.flatMap((part, i) => (i === 0 ? [part] : [separator, part])), lineSeparator]);
}

/**
 * Returns a writer that prints one JSON object per line. Non-UTF-8 bytes become {"base64": …}, and data that `isJson` accepts
 * is embedded as JSON.
 */
export function jsonWriter(isJson: (data: Uint8Array | null) => boolean = () => false): RecordWriter {
  return (record) => {
    if (!isJson(record.key) && !isJson(record.value)) return [JSON.stringify(recordData(record)), newline];
    const decoded = (['key', 'value'] as const).filter((name) => isJson(record[name]));
    const fields = Object.entries(recordData(record))
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => `"${name}":${decoded.some((one) => one === name) ? String(value) : JSON.stringify(value)}`);
    // List the fields that were decoded with a schema. A decoded string looks like plain text, so without this list `produce -f
    // json` would write it back as different bytes.
    return [`{${fields.join(',')},"decoded":${JSON.stringify(decoded)}}\n`];
  };
}

const newline = Buffer.from('\n');

/** Wraps a writer for a terminal, which a record must not be able to control. */
export function terminalWriter(write: RecordWriter): RecordWriter {
  return (record) => [escapeControlsInLines(joined(write(record)).toString())];
}

interface HeaderMarks {
  readonly equals: string;
  readonly separator: string;
  readonly show: (value: Uint8Array | null) => string | Uint8Array;
}

function headersText(headers: ConsumedRecord['headers'], { equals, separator, show }: HeaderMarks): Uint8Array {
  return joined(headers.flatMap(({ key, value }, i) => [i === 0 ? '' : separator, key, equals, show(value)]));
}

/** Concatenates the pieces, with text in UTF-8. */
export function joined(pieces: readonly Piece[]): Buffer {
  let sizeBytes = 0;
  for (const piece of pieces) sizeBytes += typeof piece === 'string' ? Buffer.byteLength(piece) : piece.length;
  const bytes = Buffer.allocUnsafe(sizeBytes);
  let position = 0;
  for (const piece of pieces) {
    if (typeof piece === 'string') position += bytes.write(piece, position);
    // Most separators are one byte, for which `set` is slow.
    else if (piece.length === 1) bytes[position++] = piece[0] as number;
    else {
      bytes.set(piece, position);
      position += piece.length;
    }
  }
  return bytes;
}
