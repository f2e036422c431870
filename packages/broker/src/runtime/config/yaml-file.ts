/**
 * Parses a YAML config file into the same flat entries as a properties file. Keys may be nested or dotted: `log: { retention: {
 * ms: 1 } }` equals `log.retention.ms: 1`. Scalars keep their source text, so that large numbers and version-like ids are not
 * altered.
 */

import { isMap, isScalar, isSeq, Lexer, LineCounter, parseDocument, type Node, type Pair } from 'yaml';
import { encodingProblem, type ParsedFile, type PropertyEntry } from '@jackdaw/client/security';

/** No key has this many parts, so deeper nesting is an error. */
const maxDepth = 16;

export function parseYamlFile(content: string): ParsedFile {
  // YAML treats a lone CR as a line break, but the parser does not.
  const text = content.replaceAll(/\r\n?/g, '\n');
  const lineCounter = new LineCounter();
  const deepLine = tooDeepLine(text);
  if (deepLine !== null) return { ok: false, error: `line ${deepLine}: the nesting is too deep for any config key` };
  // Disable the library's pretty errors and duplicate key check, which can take minutes on a large file.
  const options = { schema: 'failsafe', lineCounter, uniqueKeys: false, prettyErrors: false } as const;
  const document = parseDocument(text, options);
  const problem = encodingProblem(withoutYamlComments(text));
  if (problem !== null) return { ok: false, error: problem };
  const [error] = document.errors;
  if (error !== undefined) {
    const { line, col } = lineCounter.linePos(error.pos[0]);
    return { ok: false, error: `${error.message.split('\n')[0] ?? 'it is not YAML'} at line ${line}, column ${col}` };
  }
  if (document.contents === null) return { ok: true, entries: [] };
  if (!isMap(document.contents)) {
    const hint = /^[\w.]+=/m.test(text) ? '; lines of the form key=value belong in a .properties file' : '';
    return { ok: false, error: `the file must be a map of keys to values${hint}` };
  }
  const flattening: Flattening = { entries: [], lineOf: (offset) => lineCounter.linePos(offset).line, error: null };
  flattenMap(document.contents.items, '', flattening);
  if (flattening.error !== null) return { ok: false, error: flattening.error };
  return { ok: true, entries: flattening.entries };
}

function withoutYamlComments(text: string): string {
  return Array.from(new Lexer().lex(text), (token) => (token.startsWith('#') ? '' : token)).join('');
}

interface Flattening {
  readonly entries: PropertyEntry[];
  readonly lineOf: (offset: number) => number;
  error: string | null;
}

function flattenMap(pairs: readonly Pair[], prefix: string, flattening: Flattening): void {
  const seen = new Set<string>();
  for (const { key, value } of pairs) {
    const line = flattening.lineOf((key as Node | null)?.range?.[0] ?? 0);
    if (!isScalar(key)) {
      flattening.error ??= `line ${line}: a key must be a plain name`;
      return;
    }
    const name = prefix === '' ? String(key.value) : `${prefix}.${String(key.value)}`;
    if (seen.has(name)) flattening.error ??= `line ${line}: duplicate key ${name}; remove one of them`;
    seen.add(name);
    if (name.split('.').length > maxDepth) {
      flattening.error ??= `line ${line}: ${name} is nested more than ${maxDepth} deep`;
      return;
    }
    flattenValue(value as Node | null, { name, line }, flattening);
  }
}

function flattenValue(value: Node | null, at: { name: string; line: number }, flattening: Flattening): void {
  if (value === null) return;
  if (isMap(value)) {
    flattenMap(value.items, at.name, flattening);
    return;
  }
  if (isSeq(value)) {
    const items = value.items.map((item) => (isScalar(item) ? String(item.value) : null));
    if (items.includes(null)) flattening.error ??= `line ${at.line}: ${at.name} must be a list of plain values`;
    else flattening.entries.push({ ...at, value: items.join(',') });
    return;
  }
  if (!isScalar(value)) {
    flattening.error ??= `line ${at.line}: ${at.name} is a YAML alias, which is not allowed in configuration files`;
    return;
  }
  // With the failsafe schema, every scalar is a string.
  const text = typeof value.value === 'string' ? value.value : '';
  // As usual in YAML, a bare `key:`, `~` or `null` leaves the key unset. A quoted '' sets an empty value.
  const isPlain = value.type === 'PLAIN';
  if (isPlain && (text === '' || text === '~' || text === 'null')) return;
  flattening.entries.push({ ...at, value: text });
}

/** Limits on nesting by indentation, by repeated `- ` on one line, and by brackets. Real configurations stay far below them. */
const maxLevels = 32;
const maxIndicators = 8;
const maxBrackets = 64;

const lineStart = /^( *)((?:[-?:][ \t]+)*)/;

/**
 * Returns the first line (1-based) that is nested too deeply, or null. The parser is recursive, so a few kilobytes of `- - - …`
 * would overflow the stack and crash the process. The estimate is an upper bound, because brackets in quotes and comments count
 * too. Config keys have at most nine parts.
 */
function tooDeepLine(text: string): number | null {
  /** The indentation of each enclosing line. */
  const levels: number[] = [];
  let brackets = 0;
  for (const [index, line] of text.split(/\r\n|\n|\r/).entries()) {
    const match = lineStart.exec(line);
    const indentation = match?.[1]?.length ?? 0;
    if (line.length > indentation) {
      while ((levels.at(-1) ?? -1) >= indentation) levels.pop();
      levels.push(indentation);
    }
    const indicators = (match?.[2] ?? '').replaceAll(/\s/g, '').length;
    brackets = deepest(line, brackets);
    if (levels.length > maxLevels || indicators > maxIndicators || brackets > maxBrackets) return index + 1;
  }
  return null;
}

/** Returns the number of open brackets at the end of the line, or stops as soon as it exceeds the limit. */
function deepest(line: string, open: number): number {
  for (let at = 0; at < line.length && open <= maxBrackets; at++) {
    const character = line[at];
    if (character === '[' || character === '{') open++;
    else if ((character === ']' || character === '}') && open > 0) open--;
  }
  return open;
}
