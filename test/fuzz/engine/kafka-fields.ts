/**
 * Locates the fields of a Kafka protocol message by decoding it with the table-driven reader and recording every read.
 */
import { Reader, type MessageSchema } from '@jackdaw/protocol';
import { internal } from '../internals.ts';
import type { Field, Form } from './fields.ts';
import type * as InterpretModule from '../../../packages/protocol/src/interpret.ts';

const { interpretRead } = await internal<typeof InterpretModule>('protocol/interpret');

interface Kind {
  readonly form: Form;
  /** The size of a fixed-size length prefix. 0 for a plain number, whose size is that of the read. */
  readonly prefixBytes: number;
  readonly bias: number;
  /** Whether the read consumes a length prefix followed by that many bytes. */
  readonly isPrefix: boolean;
}

const number: Kind = { form: 'fixed', prefixBytes: 0, bias: 0, isPrefix: false };
const varint: Kind = { ...number, form: 'uvarint' };
const compact: Kind = { form: 'uvarint', prefixBytes: 0, bias: 1, isPrefix: true };
const kinds: ReadonlyMap<string, Kind> = new Map<string, Kind>([
  ...['int8', 'int16', 'int32', 'int64', 'uint16', 'uint32', 'float64', 'boolean', 'uuid'].map((name) => [name, number] as const),
  ...['count', 'nullableCount', 'isPresent'].map((name) => [name, number] as const),
  ...['unsignedVarint', 'compactCount', 'compactNullableCount', 'tagCount', 'tag'].map((name) => [name, varint] as const),
  ['tagEnd', varint],
  ['string', { ...number, prefixBytes: 2, isPrefix: true }],
  ['nullableString', { ...number, prefixBytes: 2, isPrefix: true }],
  ['byteString', { ...number, prefixBytes: 4, isPrefix: true }],
  ['nullableByteString', { ...number, prefixBytes: 4, isPrefix: true }],
  ['compactString', compact],
  ['compactNullableString', compact],
  ['compactByteString', compact],
  ['compactNullableByteString', compact],
]);

/** Returns the fields of the body that begins at `start`, up to the first decoding error. */
export function kafkaFields(
  schema: MessageSchema,
  version: number,
  { bytes, start }: { bytes: Uint8Array; start: number },
): Field[] {
  const fields: Field[] = [];
  const reader = new Reader(bytes, start);
  const recordingReader = new Proxy(reader, {
    get(target, name) {
      const value: unknown = Reflect.get(target, name, target);
      const kind = typeof name === 'string' ? kinds.get(name) : undefined;
      if (typeof value !== 'function') return value;
      return (...given: unknown[]): unknown => {
        const from = target.position;
        const result: unknown = Reflect.apply(value, target, given);
        if (kind !== undefined) fields.push(fieldOf(bytes, kind, { from, to: target.position }));
        return result;
      };
    },
    set: (target, name, value) => Reflect.set(target, name, value, target),
  });
  try {
    interpretRead(schema, version, recordingReader);
  } catch {
    // Keep the fields that were read before the error.
  }
  return fields;
}

function fieldOf(
  bytes: Uint8Array,
  { form, prefixBytes, bias, isPrefix }: Kind,
  { from, to }: { from: number; to: number },
): Field {
  if (!isPrefix) return { start: from, end: to, form, contentBytes: -1, bias };
  let end = from + prefixBytes;
  if (form === 'uvarint') for (end = from + 1; end < to && (bytes[end - 1] as number) >= 0x80;) end++;
  return { start: from, end, form, contentBytes: to - end, bias };
}
