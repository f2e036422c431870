/**
 * Produces the compact JSON text that Confluent's registry stores, and the sorted text that `normalize=true` stores. It works
 * on the text to preserve number literals and property order, because `JSON.parse` would turn 1.0 into 1.
 */
import { assert, canonicalDecimal, endOfJsonToken, jsonSyntaxBytes, skipJsonSpace } from '@jackdaw/base';

/** Removes insignificant whitespace from valid JSON. */
export function compactJson(text: string): string {
  return tokenize(text).join('');
}

/** Compacts valid JSON, and gives equal decimals one spelling. Integer literals stay distinct from them, as in Java. */
export function jsonWithCanonicalDecimals(text: string): string {
  return tokenize(text)
    .map((token) => (/^-?\d+(?:\.\d+|(?:\.\d+)?e[+-]?\d{1,9})$/i.test(token) ? canonicalDecimal(token) : token))
    .join('');
}

/** Compacts valid JSON and sorts every object's properties by name. */
export function sortedJson(text: string): string {
  const tokens = tokenize(text);
  let next = 0;
  const value = (): string => {
    const token = tokens[next++] ?? '';
    if (token === '{') return object();
    if (token === '[') return array();
    return token;
  };
  const object = (): string => {
    const properties = new Map<string, string>();
    while (tokens[next] !== '}') {
      if (tokens[next] === ',') next += 1;
      const name = tokens[next] ?? '';
      next += 2;
      properties.set(name, value());
    }
    next += 1;
    const names = [...properties.keys()].sort(byText);
    return `{${names.map((name) => `${name}:${properties.get(name)}`).join(',')}}`;
  };
  const array = (): string => {
    const items: string[] = [];
    while (tokens[next] !== ']') {
      if (tokens[next] === ',') next += 1;
      items.push(value());
    }
    next += 1;
    return `[${items.join(',')}]`;
  };
  return value();
}

/** Splits valid JSON into tokens, and rewrites its strings without unnecessary escapes. */
function tokenize(text: string): string[] {
  const bytes = jsonSyntaxBytes(text);
  const tokens: string[] = [];
  for (let at = skipJsonSpace(bytes, 0); at < bytes.length;) {
    const end = endOfJsonToken(bytes, at);
    assert(end >= 0, 'the text was validated as JSON');
    const token = text.slice(at, end);
    tokens.push(token.includes('\\') ? JSON.stringify(JSON.parse(token)) : token);
    at = skipJsonSpace(bytes, end);
  }
  return tokens;
}

/** Compares two quoted names by their contents. */
function byText(a: string, b: string): number {
  const [left, right] = [a.slice(1, -1), b.slice(1, -1)];
  return left < right ? -1 : Number(left > right);
}
