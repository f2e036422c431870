/**
 * Produces the compact JSON text that Confluent's registry stores, and the sorted text that `normalize=true` stores. It works
 * on the text to preserve number literals and property order, because `JSON.parse` would turn 1.0 into 1.
 */

/** Removes insignificant whitespace from valid JSON. */
export function compactJson(text: string): string {
  return text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|[\t\n\r ]+/g, (token) => (token.startsWith('"') ? plainString(token) : ''));
}

/** Compacts valid JSON and sorts every object's properties by name. */
export function sortedJson(text: string): string {
  const tokens = text.match(/"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s"{}[\],:]+/g) ?? [];
  let next = 0;
  const value = (): string => {
    const token = tokens[next++] ?? '';
    if (token === '{') return object();
    if (token === '[') return array();
    return token.startsWith('"') ? plainString(token) : token;
  };
  const object = (): string => {
    const properties = new Map<string, string>();
    while (tokens[next] !== '}') {
      if (tokens[next] === ',') next += 1;
      const name = plainString(tokens[next] ?? '');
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

/** Rewrites a string literal without unnecessary escapes. */
function plainString(token: string): string {
  return token.includes('\\') ? JSON.stringify(JSON.parse(token)) : token;
}

/** Compares two quoted names by their contents. */
function byText(a: string, b: string): number {
  const [left, right] = [a.slice(1, -1), b.slice(1, -1)];
  return left < right ? -1 : Number(left > right);
}
