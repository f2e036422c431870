/** Translates a JSON Schema pattern from ECMAScript's syntax to RE2's, where they differ only in spelling. */

/** Matches an escape. The last alternative consumes all others, so that an escaped backslash does not start one. */
const escape = /\\u(d[89ab][\da-f]{2})\\u(d[c-f][\da-f]{2})|\\u([\da-f]{4})|\\u\{([\da-f]{1,6})\}|\\./gis;

/** Rewrites `\u0041`, `\u{41}` and surrogate pairs as RE2's `\x{41}`. */
export function toRe2Syntax(pattern: string): string {
  return pattern.replaceAll(escape, (whole, high?: string, low?: string, unit?: string, codePoint?: string) => {
    if (!whole.startsWith('\\u')) return whole;
    const hex = high !== undefined && low !== undefined ? codePointOfPair(high, low) : (unit ?? codePoint);
    return hex === undefined ? whole : `\\x{${hex}}`;
  });
}

function codePointOfPair(high: string, low: string): string {
  return (0x10000 + (parseInt(high, 16) - 0xd800) * 0x400 + (parseInt(low, 16) - 0xdc00)).toString(16);
}
