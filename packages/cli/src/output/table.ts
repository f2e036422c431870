/**
 * Renders human-readable tables with upper-case headers, padded cells and right-aligned numbers.
 *
 * Widths are measured in terminal cells rather than UTF-16 units, so that wide characters line up. Control characters in
 * client-supplied text (topics, keys, client ids) are escaped, because they could move the cursor or forge lines.
 */
import { maxOf } from '@jackdaw/base';
import { eastAsianWidth } from 'get-east-asian-width';
import { paintNothing, type Paint, type Tone } from './style.ts';

export interface Column<Row> {
  readonly header: string;
  readonly value: (row: Row) => string | number | boolean | null | undefined;
  readonly align?: 'left' | 'right';
  /** Shown only with `-o wide`. */
  readonly wide?: boolean;
  readonly tone?: (row: Row) => Tone;
}

export interface TableOptions {
  readonly wide?: boolean;
  readonly paint?: Paint;
}

const gap = '  ';

/** Renders the table as lines. Without rows, returns only the header. */
export function renderTable<Row>(rows: readonly Row[], columns: readonly Column<Row>[], options: TableOptions = {}): string[] {
  const paint = options.paint ?? paintNothing;
  const shown = columns.filter((column) => column.wide !== true || options.wide === true);
  const cells = rows.map((row) => shown.map((column) => cellText(column.value(row))));
  const widths = shown.map((column, i) =>
    maxOf(
      cells.map((line) => displayWidth(line[i] as string)),
      displayWidth(column.header),
    ),
  );
  const header = shown.map((column, i) => paint('bold', pad(column.header, widths[i] as number, column.align)));
  const body = cells.map((line, r) =>
    shown.map((column, i) =>
      paint(column.tone?.(rows[r] as Row) ?? 'plain', pad(line[i] as string, widths[i] as number, column.align)),
    ),
  );
  return [header, ...body].map((line) => line.join(gap).trimEnd());
}

/** Renders "Name: value" lines with the values aligned. */
export function renderFacts(
  facts: readonly (readonly [name: string, value: string, tone?: Tone])[],
  paint: Paint = paintNothing,
): string[] {
  const width =
    maxOf(
      facts.map(([name]) => displayWidth(name)),
      0,
    ) + 1;
  return facts.map(([name, value, tone]) =>
    `${paint('bold', pad(`${name}:`, width))} ${paint(tone ?? 'plain', escapeControls(value))}`.trimEnd(),
  );
}

function cellText(value: string | number | boolean | null | undefined): string {
  if (value === null || value === undefined || value === '') return '-';
  return escapeControls(String(value));
}

function pad(text: string, width: number, align: 'left' | 'right' = 'left'): string {
  const missing = ' '.repeat(Math.max(0, width - displayWidth(text)));
  return align === 'right' ? missing + text : text + missing;
}

/** Escapes control characters so that data from the cluster cannot control the terminal, or reverse the rest of a line. */
export function escapeControls(text: string): string {
  return text.replace(controlCharacters, (character) => {
    const hex = character.charCodeAt(0).toString(16);
    return hex.length > 2 ? `\\u${hex}` : `\\x${hex.padStart(2, '0')}`;
  });
}

/** Like {@link escapeControls}, for text of several lines: it keeps line breaks and tabs. */
export function escapeControlsInLines(text: string): string {
  return text.replace(/[^\t\n]+/g, (run, at: number) =>
    run.endsWith('\r') && text[at + run.length] === '\n' ? `${escapeControls(run.slice(0, -1))}\r` : escapeControls(run),
  );
}

/** The C0 controls, including tab, DEL, the C1 controls, and the embeddings, overrides and isolates of bidirectional text. */
const controlCharacters = new RegExp('[\\u0000-\\u001f\\u007f-\\u009f\\u202a-\\u202e\\u2066-\\u2069]', 'g');

/** Returns the text's width in terminal cells. Combining marks count as 0, and East Asian wide characters and emoji as 2. */
export function displayWidth(text: string): number {
  let width = 0;
  for (const character of text) width += characterWidth(character);
  return width;
}

function characterWidth(character: string): number {
  const code = character.codePointAt(0) as number;
  if (code < 0x300) return 1;
  if (/^[\p{Mn}\p{Me}\p{Cf}]$/u.test(character)) return 0;
  return eastAsianWidth(code);
}
