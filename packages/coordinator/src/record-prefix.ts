/**
 * Reads and writes the int16 prefix of coordinator records: the record type for a key, and the version for a value.
 */
import { assert } from '@jackdaw/base';
import { decodeBody, encodeBody, type MessageSchema, ProtocolError } from '@jackdaw/protocol';

const prefixBytes = 2;

export function withPrefix(prefix: number, body: Uint8Array): Uint8Array {
  assert(prefix >= 0 && prefix < 0x100, 'record types and versions of coordinators are small');
  const bytes = new Uint8Array(prefixBytes + body.length);
  bytes[1] = prefix;
  bytes.set(body, prefixBytes);
  return bytes;
}

export function prefixOf(bytes: Uint8Array): number {
  if (bytes.length < prefixBytes) throw new ProtocolError('a coordinator record is missing its int16 prefix');
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength).getInt16(0);
}

/** Encodes a value in version 0, which is the only version of most record types. */
export function encodeValue<B, D>(schema: MessageSchema<B, D>, body: D): Uint8Array {
  return withPrefix(0, encodeBody(schema, 0, body));
}

/** Decodes a versioned value. Throws ProtocolError if it is malformed. */
export function decodeValue<B, D>(schema: MessageSchema<B, D>, bytes: Uint8Array): B {
  return decodeBody(schema, prefixOf(bytes), bytes.subarray(prefixBytes));
}
