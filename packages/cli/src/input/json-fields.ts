/**
 * Finds a field in JSON text, and returns it as written. Serializing a parsed value would round its numbers.
 */
import { assert, endOfJsonToken, JsonByte, skipJsonSpace } from '@jackdaw/base';

const decoder = new TextDecoder();

/** Returns null if the JSON, which must be valid, is not an object with this field. */
export function sourceOfField(json: Uint8Array, name: string): Uint8Array | null {
  const first = skipJsonSpace(json, 0);
  if (json[first] !== JsonByte.openBrace || json[skipJsonSpace(json, first + 1)] === JsonByte.closeBrace) return null;
  let source: Uint8Array | null = null;
  // Each iteration starts at the brace or comma before a field. As in `JSON.parse`, the last field of a name counts.
  for (let at = first; json[at] !== JsonByte.closeBrace;) {
    const nameEnd = endOfValue(json, at + 1);
    const start = skipJsonSpace(json, skipJsonSpace(json, nameEnd) + 1);
    const end = endOfValue(json, start);
    if (JSON.parse(decoder.decode(json.subarray(at + 1, nameEnd))) === name) source = json.subarray(start, end);
    at = skipJsonSpace(json, end);
  }
  return source;
}

function endOfValue(json: Uint8Array, start: number): number {
  let at = start;
  let depth = 0;
  do {
    at = skipJsonSpace(json, at);
    if (json[at] === JsonByte.openBrace || json[at] === JsonByte.openBracket) depth++;
    else if (json[at] === JsonByte.closeBrace || json[at] === JsonByte.closeBracket) depth--;
    at = endOfJsonToken(json, at);
    assert(at > 0, 'the text has been parsed as JSON');
  } while (depth > 0);
  return at;
}
