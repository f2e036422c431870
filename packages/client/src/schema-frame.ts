/**
 * Finds the schema that a key or value was serialized with, as Confluent's deserializers do. A `__key_schema_id` or
 * `__value_schema_id` header takes precedence. Without one, the data starts with a zero byte and a schema id.
 *
 * The gateway, the console and the CLI all decode through this file. It does not load the schema parsers, so records without
 * a schema stay cheap.
 */
import { expectDefined, utf8Decode } from '@jackdaw/base';
import { invalidTopicName } from '@jackdaw/metadata';
import type { RecordHeader } from './records.ts';

export type RecordPart = 'key' | 'value';

/** What a reader needs to look up the schema of a key or value. */
export interface SchemaName {
  /** A schema id, or a GUID. */
  readonly schema: number | string;
  readonly topic: string;
  readonly part: RecordPart;
  /** The topics that the record's headers name as its source or its destination. */
  readonly origins: readonly string[];
}

export interface SchemaFrame extends SchemaName {
  /** The serialized key or value. */
  readonly data: Uint8Array;
  /** The Protobuf message indexes that follow the schema in the header. Null if the schema id is a prefix of `data`. */
  readonly headerIndexes: Uint8Array | null;
}

export interface FramedRecord {
  readonly topic: string;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly RecordHeader[];
}

export const schemaHeaderNames = { key: '__key_schema_id', value: '__value_schema_id' } as const;
/** The target of a scheduled record, and the source of a dead letter from a broker, Connect, Streams and Spring. */
const originHeaders: readonly string[] = [
  'deliver-to',
  '__dlq.errors.topic',
  '__connect.errors.topic',
  '__streams.errors.topic',
  'kafka_dlt-original-topic',
  'kafka_original-topic',
];
const maxTopicNameBytes = 249;
const idMagic = 0;
const guidMagic = 1;
/** The sizes of a schema id and of a schema GUID in the wire format, each including the magic byte. */
const idBytes = 5;
const guidBytes = 17;
const firstMessageIndexes = Uint8Array.of(0);

/** Returns null if the key or value does not name a schema. */
export function schemaFrameOf(record: FramedRecord, part: RecordPart): SchemaFrame | null {
  const data = part === 'key' ? record.key : record.value;
  if (data === null || (record.headers.length === 0 && !hasId(data))) return null;
  return findFrame(record, part, data);
}

/** This is a separate function, because its closures would cost an allocation for every record without a schema. */
function findFrame(record: FramedRecord, part: RecordPart, data: Uint8Array): SchemaFrame | null {
  const header = record.headers.findLast(({ key }) => key === schemaHeaderNames[part])?.value ?? null;
  const frameOf = (schema: number | string, headerIndexes: Uint8Array | null): SchemaFrame => {
    return { schema, topic: record.topic, part, origins: originsIn(record.headers), data, headerIndexes };
  };
  if (header?.[0] === guidMagic && header.length >= guidBytes) return frameOf(guidIn(header), header.subarray(guidBytes));
  if (header !== null && hasId(header)) return frameOf(idIn(header), header.subarray(idBytes));
  return hasId(data) ? frameOf(idIn(data), null) : null;
}

/** Overwrites the schema id or GUID of one of the record's frames, in the record's own bytes. */
export function replaceSchema(record: FramedRecord, frame: SchemaFrame, schema: number | string): void {
  const header = record.headers.findLast(({ key }) => key === schemaHeaderNames[frame.part])?.value;
  const bytes = frame.headerIndexes === null ? frame.data : expectDefined(header ?? undefined, 'the frame came from a header');
  if (typeof schema === 'string') bytes.set(Buffer.from(schema.replaceAll('-', ''), 'hex'), 1);
  else new DataView(bytes.buffer, bytes.byteOffset).setInt32(1, schema);
}

/** Identifies a frame's schema in a cache. */
export function schemaKeyOf({ schema, topic, part, origins }: SchemaName): string {
  return `${schema} ${origins.join(',')} ${topic}-${part}`;
}

/** Returns the data with the schema id as a prefix, which is the form that codecs read. */
export function withIdPrefix(
  { data, headerIndexes }: SchemaFrame,
  { id, type }: { readonly id: number; readonly type: string },
): Uint8Array {
  if (headerIndexes === null) return data;
  const prefix = Buffer.alloc(idBytes);
  prefix.writeInt32BE(id, 1);
  if (type !== 'PROTOBUF') return Buffer.concat([prefix, data]);
  return Buffer.concat([prefix, headerIndexes.length === 0 ? firstMessageIndexes : headerIndexes, data]);
}

function originsIn(headers: readonly RecordHeader[]): string[] {
  if (headers.length === 0) return [];
  return originHeaders.flatMap((name) => {
    const value = headers.findLast(({ key }) => key === name)?.value ?? null;
    const topic = value === null || value.length > maxTopicNameBytes ? '' : utf8Decode(value);
    return topic !== '' && invalidTopicName(topic) === null ? [topic] : [];
  });
}

function hasId(bytes: Uint8Array): boolean {
  return bytes.length >= idBytes && bytes[0] === idMagic;
}

function idIn(bytes: Uint8Array): number {
  return ((bytes[1] ?? 0) << 24) | ((bytes[2] ?? 0) << 16) | ((bytes[3] ?? 0) << 8) | (bytes[4] ?? 0);
}

function guidIn(header: Uint8Array): string {
  const hex = Buffer.from(header.subarray(1, guidBytes)).toString('hex');
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5');
}
