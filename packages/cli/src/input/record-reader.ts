/**
 * Parses an input line into a record: a plain value, a key and value with a separator, a format such as `%k %v`, or leading
 * headers as in kafka-console-producer. Bytes are preserved regardless of their encoding.
 */
import { parseHeader as parseHeaderText } from '@jackdaw/base/notation';
import { UsageError } from '../failure.ts';

export interface LineRecord {
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[];
  readonly key: Uint8Array | null;
  /** Null for a tombstone. */
  readonly value: Uint8Array | null;
}

export interface LineFormat {
  /** The first occurrence of this text separates the key from the value. */
  readonly keySeparator?: string | undefined;
  /** A template of %k and %v placeholders and literal text. */
  readonly format?: string | undefined;
  /** The text that represents a null key or value. */
  readonly nullMarker?: string | undefined;
  readonly headers?: HeadersFormat | undefined;
  /** Treats a line without the separator as a value, and a header without one as a name, instead of failing. */
  readonly ignoresErrors?: boolean | undefined;
}

/** The format of headers, which precede the key as `name:value,name:value` followed by a delimiter. */
export interface HeadersFormat {
  readonly delimiter: string;
  readonly separator: string;
  /** If set, `separator` is a regular expression. */
  readonly isSeparatorRegex?: boolean;
  readonly keySeparator: string;
}

export function lineParser(options: LineFormat): (line: Buffer) => LineRecord {
  const marker = options.nullMarker === undefined ? undefined : Buffer.from(options.nullMarker);
  const toNull = (bytes: Buffer): Buffer | null => (marker?.equals(bytes) === true ? null : bytes);
  if (options.format !== undefined) return formatParser(options.format, toNull);
  const { headers: format, keySeparator, ignoresErrors } = options;
  const keyEnd = keySeparator === undefined ? undefined : Buffer.from(keySeparator);
  const parseHeaders = format && headersParser(format, toNull, ignoresErrors === true);
  const headersEnd = format === undefined ? undefined : Buffer.from(format.delimiter);
  /** Returns the position of a separator, or -1 if it is missing and errors are ignored. */
  const find = (line: Buffer, end: Buffer, what: string): number => {
    // Searching for a number is several times as fast as searching for a buffer.
    const at = line.indexOf(end.length === 1 ? (end[0] as number) : end);
    if (at >= 0 || ignoresErrors === true) return at;
    throw new UsageError(`no ${what} "${end.toString()}": ${startOf(line)}`, 'set the separator with --key-separator');
  };
  return (line) => {
    let rest = line;
    let headers: Buffer | null = null;
    let key: Buffer | null = null;
    const headersAt = headersEnd === undefined ? -1 : find(rest, headersEnd, 'headers delimiter');
    if (headersEnd !== undefined && headersAt >= 0) {
      headers = toNull(rest.subarray(0, headersAt));
      rest = rest.subarray(headersAt + headersEnd.length);
    }
    const keyAt = keyEnd === undefined ? -1 : find(rest, keyEnd, 'key separator');
    if (keyEnd !== undefined && keyAt >= 0) {
      key = toNull(rest.subarray(0, keyAt));
      rest = rest.subarray(keyAt + keyEnd.length);
    }
    return { headers: parseHeaders === undefined || headers === null ? [] : parseHeaders(headers), key, value: toNull(rest) };
  };
}

function headersParser(
  format: HeadersFormat,
  toNull: (bytes: Buffer) => Buffer | null,
  ignoresErrors: boolean,
): (text: Buffer) => LineRecord['headers'] {
  const separator = new RegExp(
    format.isSeparatorRegex === true ? binary(format.separator) : RegExp.escape(binary(format.separator)),
    'g',
  );
  const keyEnd = Buffer.from(format.keySeparator);
  return (text) => {
    // A line contains no \n, so it can stand for the separator. Splitting at a pattern would also return the pattern's groups.
    const pairs = text.toString('latin1').replaceAll(separator, '\n').split('\n');
    while (text.length > 0 && pairs.at(-1) === '') pairs.pop();
    return pairs.map((characters) => {
      const pair = Buffer.from(characters, 'latin1');
      const at = pair.indexOf(keyEnd);
      if (at >= 0) return { key: pair.subarray(0, at).toString(), value: toNull(pair.subarray(at + keyEnd.length)) };
      if (ignoresErrors) return { key: pair.toString(), value: null };
      throw new UsageError(`no separator "${format.keySeparator}" in a header: ${startOf(pair)}`);
    });
  };
}

function formatParser(format: string, toNull: (bytes: Buffer) => Buffer | null): (line: Buffer) => LineRecord {
  const pieces = unescapeText(format)
    .replace(/\r?\n$/, '')
    .split(/(%[kv%])/);
  const names: string[] = pieces.filter((piece) => piece === '%k' || piece === '%v');
  if (!names.includes('%v') || new Set(names).size !== names.length)
    throw new UsageError('--format requires exactly one %v and at most one %k');
  const source = pieces
    .map((piece) => (piece === '%k' ? '(.*?)' : piece === '%v' ? '(.*)' : RegExp.escape(binary(piece === '%%' ? '%' : piece))))
    .join('');
  const pattern = new RegExp(`^${source}$`, 's');
  return (line) => {
    const match = pattern.exec(line.toString('latin1'));
    if (match === null) throw new UsageError(`the line does not match --format: ${startOf(line)}`);
    const part = (name: string): Buffer | null =>
      names.includes(name) ? toNull(Buffer.from(match[names.indexOf(name) + 1] as string, 'latin1')) : null;
    return { headers: [], key: part('%k'), value: part('%v') };
  };
}

/** Converts text to a string with one character per UTF-8 byte, which is the form in which lines are matched. */
function binary(text: string): string {
  return Buffer.from(text).toString('latin1');
}

function startOf(line: Buffer): string {
  return line.subarray(0, 80).toString();
}

/** Expands the escape sequences \n, \t, \r, \0 and \\. */
export function unescapeText(text: string): string {
  const characters: ReadonlyMap<string, string> = new Map([
    ['n', '\n'],
    ['t', '\t'],
    ['r', '\r'],
    ['0', '\0'],
  ]);
  return text.replace(/\\(.)/gs, (_whole, character: string) => characters.get(character) ?? character);
}

/** Returns a copy of the properties in which the values of `names` have their escape sequences expanded. */
export function unescapeValues(properties: ReadonlyMap<string, string>, names: readonly string[]): Map<string, string> {
  return new Map(Array.from(properties, ([name, value]) => [name, names.includes(name) ? unescapeText(value) : value]));
}

/** Parses a `-H` argument of the form "name:value". */
export function parseHeader(text: string): { key: string; value: string } {
  const header = parseHeaderText(text);
  if (typeof header === 'string') throw new UsageError(`--header: ${header}`);
  return header;
}
