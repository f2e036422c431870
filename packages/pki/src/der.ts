/**
 * Reads and writes DER, the tag-length-value encoding of certificates, keys and PKCS#12 keystores.
 *
 * The reader is strict and does not copy. It checks every length against the available bytes. The writer supports only what
 * issuing a certificate requires.
 */
import { Buffer } from 'node:buffer';

/** The input is not valid DER, or does not have the expected structure. */
export class DerError extends Error {
  override readonly name = 'DerError';
}

export const tags = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  null: 0x05,
  oid: 0x06,
  utf8String: 0x0c,
  sequence: 0x30,
  set: 0x31,
  utcTime: 0x17,
  generalizedTime: 0x18,
} as const;

export interface DerValue {
  readonly tag: number;
  readonly contents: Buffer;
  /** The complete encoding, including the tag and length. */
  readonly whole: Buffer;
}

const constructedBit = 0x20;

/** Reads consecutive values until the end of the buffer. */
export function readValues(bytes: Buffer): DerValue[] {
  const values: DerValue[] = [];
  for (let at = 0; at < bytes.length;) {
    const value = valueAt(bytes, at);
    values.push(value);
    at += value.whole.length;
  }
  return values;
}

/** Reads the first value and ignores any trailing bytes. */
export function readValue(bytes: Buffer): DerValue {
  return valueAt(bytes, 0);
}

export function expectTag(value: DerValue | undefined, tag: number): DerValue {
  if (value?.tag === tag) return value;
  throw new DerError(`expected a value with tag ${tag}, but found ${value?.tag ?? 'the end'}`);
}

/** Returns the elements of a sequence, set or other constructed value. */
export function partsOf(value: DerValue | undefined): DerValue[] {
  if (value === undefined || (value.tag & constructedBit) === 0) throw new DerError('expected a constructed value');
  return readValues(value.contents);
}

/** Reads an INTEGER of up to six bytes, such as an iteration count. */
export function smallInteger(value: DerValue | undefined): number {
  const { contents } = expectTag(value, tags.integer);
  if (contents.length === 0 || contents.length > 6) throw new DerError('expected a small integer');
  return contents.readIntBE(0, contents.length);
}

/** Reads an object identifier in dotted form, such as `1.2.840.113549.1.7.1`. */
export function oidText(value: DerValue | undefined): string {
  const arcs: number[] = [];
  let arc = 0;
  for (const byte of expectTag(value, tags.oid).contents) {
    arc = arc * 128 + (byte & 0x7f);
    if (arc > Number.MAX_SAFE_INTEGER / 128) throw new DerError('an object identifier is too long');
    if ((byte & 0x80) !== 0) continue;
    if (arcs.length === 0) arcs.push(Math.min(2, Math.floor(arc / 40)), arc - 40 * Math.min(2, Math.floor(arc / 40)));
    else arcs.push(arc);
    arc = 0;
  }
  return arcs.join('.');
}

/** Reads an OCTET STRING. Also accepts the chunked BER form that old keystores use. */
export function octets(value: DerValue | undefined): Buffer {
  if (value?.tag === (tags.octetString | constructedBit)) return Buffer.concat(partsOf(value).map(octets));
  return expectTag(value, tags.octetString).contents;
}

function valueAt(bytes: Buffer, at: number): DerValue {
  const tag = bytes[at];
  const first = bytes[at + 1];
  if (tag === undefined || first === undefined || (tag & 0x1f) === 0x1f) throw new DerError('a value is truncated');
  let length = first;
  let start = at + 2;
  if (first >= 0x80) {
    const lengthBytes = first & 0x7f;
    if (lengthBytes === 0 || lengthBytes > 4 || start + lengthBytes > bytes.length) throw new DerError('a length is not valid');
    length = bytes.readUIntBE(start, lengthBytes);
    start += lengthBytes;
  }
  const end = start + length;
  if (end > bytes.length) throw new DerError('the data is truncated or corrupt');
  return { tag, contents: bytes.subarray(start, end), whole: bytes.subarray(at, end) };
}

export function der(tag: number, ...contents: readonly Uint8Array[]): Buffer {
  const body = Buffer.concat(contents);
  if (body.length < 0x80) return Buffer.concat([Buffer.of(tag, body.length), body]);
  const hex = body.length.toString(16);
  const length = Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, 'hex');
  return Buffer.concat([Buffer.of(tag, 0x80 | length.length), length, body]);
}

export function sequence(...parts: readonly Uint8Array[]): Buffer {
  return der(tags.sequence, ...parts);
}

export function oid(text: string): Buffer {
  const [first = 0, second = 0, ...rest] = text.split('.').map(Number);
  return der(tags.oid, Buffer.from([first * 40 + second, ...rest].flatMap(base128)));
}

/** Wraps the contents in the context-specific tag `[number]`. */
export function tagged(number: number, ...contents: readonly Uint8Array[]): Buffer {
  return der(0xa0 | number, ...contents);
}

function base128(arc: number): number[] {
  const bytes = [arc & 0x7f];
  for (let left = Math.floor(arc / 128); left > 0; left = Math.floor(left / 128)) bytes.unshift((left & 0x7f) | 0x80);
  return bytes;
}
