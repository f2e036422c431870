/**
 * Converts a `deliver-id`, which may be any bytes, to the strings that stand for it.
 *
 * A note holds the id as UTF-8 text, which is what release 0.3.0 writes and compares. That text is lossy for a binary id, because
 * every malformed sequence becomes U+FFFD. The leader therefore reads such an id again from the record, and indexes it by an
 * exact key. This also separates ids that collided in logs written by 0.3.0.
 */
import { utf8Decode, utf8Encode } from '@jackdaw/base';
import { plainId } from '@jackdaw/protocol';

export const replacementCharacter = '\ufffd';
/** An exact key has the lone surrogate U+DC00 + byte for each byte. Decoded text never contains lone surrogates. */
const firstByteCode = 0xdc00;

/**
 * Returns a lossless string key for a binary `deliver-id`. Returns null if the bytes decode as UTF-8 without any U+FFFD, because
 * the decoded text then identifies them exactly.
 */
export function exactIdKey(bytes: Uint8Array): string | null {
  if (!utf8Decode(bytes).includes(replacementCharacter)) return null;
  return String.fromCharCode(...Array.from(bytes, (byte) => firstByteCode + byte));
}

export interface ShownId {
  readonly text: string;
  /** The id's bytes in hexadecimal, or null if the id is printable text. */
  readonly hex: string | null;
}

/** Describes an id for a listing, given its text, its keyed id or its exact key. */
export function showId(indexed: string): ShownId {
  const key = plainId(indexed);
  const isExactKey = key.charCodeAt(0) >> 8 === firstByteCode >> 8;
  if (!isExactKey && !/[\p{Cc}\p{Cf}]/u.test(key)) return { text: key, hex: null };
  const bytes = isExactKey ? Uint8Array.from(key, (character) => character.charCodeAt(0) - firstByteCode) : utf8Encode(key);
  return { text: utf8Decode(bytes), hex: Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('') };
}
