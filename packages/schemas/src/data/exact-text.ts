/**
 * Converts between strings and UTF-8 without replacing anything. The usual conversions turn invalid input into U+FFFD.
 */
import { utf8Decode, utf8Encode } from '@jackdaw/base';
import { InvalidDataError } from './invalid-data-error.ts';

/** Throws an {@link InvalidDataError} if the bytes are not UTF-8. */
export function exactText(bytes: Uint8Array): string {
  const text = utf8Decode(bytes);
  if (!text.includes('\ufffd')) return text;
  const encoded = utf8Encode(text);
  if (encoded.length === bytes.length && encoded.every((byte, at) => byte === bytes[at])) return text;
  throw new InvalidDataError('a string is not valid UTF-8');
}

/** JSON can spell half of a surrogate pair, as in "\ud800", but UTF-8 cannot encode it. */
export function hasLoneSurrogate(text: string): boolean {
  return /\p{Cs}/u.test(text);
}
