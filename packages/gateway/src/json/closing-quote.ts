/** Skips the contents of a JSON string without validating them. */
import { JsonByte } from '@jackdaw/base';

const { quote, backslash } = JsonByte;

/** Within this distance, a loop finds a quote sooner than a native search does. */
const nearBytes = 24;

/**
 * Returns the position of the first unescaped quote from `start` to `end`. If there is none, returns the position at which the
 * search must continue: `end`, or `end + 1` if the byte at `end` is escaped.
 */
export function findClosingQuote(bytes: Buffer, start: number, end: number): number {
  let at = start;
  while (at < end) {
    for (const nearEnd = Math.min(end, at + nearBytes); at < nearEnd; at++) {
      const byte = bytes[at];
      if (byte === quote) return at;
      if (byte === backslash) at++;
    }
    if (at >= end) break;
    const found = bytes.indexOf(quote, at);
    const stop = found < 0 ? end : Math.min(found, end);
    let backslashes = 0;
    while (stop - backslashes > at && bytes[stop - backslashes - 1] === backslash) backslashes++;
    at = stop + (backslashes % 2);
  }
  return at;
}
