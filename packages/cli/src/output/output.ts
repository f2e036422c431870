/**
 * All command output goes through an Output: results to stdout in the selected format, and messages to stderr.
 *
 * A command describes its result once, as a Listing (rows, columns and plain data), and the format determines the text. The
 * `kafka` format matches Kafka's own tools, and falls back to the table where they have no equivalent.
 *
 * Control characters are escaped in messages, in the human-readable formats, and in every format on a terminal.
 */
import { withDataDir, completeCommand, expandCommands, type Invocation } from '../invocation.ts';
import { renderTable, type Column } from './table.ts';
import { paintMarked, printable, printableDocument, withColors } from './printable.ts';
import { paintNothing, type Paint } from './style.ts';

export const outputFormats = ['table', 'wide', 'json', 'ndjson', 'yaml', 'kafka', 'name'] as const;
export type OutputFormat = (typeof outputFormats)[number];

/** The subset of a writable stream that Output uses, so that tests can substitute their own. */
export interface TextSink {
  write(text: string | Uint8Array, callback?: (error?: Error | null) => void): unknown;
  readonly isTTY?: boolean;
  readonly columns?: number;
  readonly rows?: number;
  /** The number of buffered bytes not yet flushed. */
  readonly writableLength?: number;
  readonly errored?: Error | null;
}

export interface OutputOptions {
  readonly format: OutputFormat;
  readonly isQuiet: boolean;
  readonly isVerbose: boolean;
  readonly stdout: TextSink;
  readonly stderr: TextSink;
  readonly colorStdout: boolean;
  readonly colorStderr: boolean;
  /** Used to expand the commands quoted in messages and hints. */
  readonly call: Invocation;
}

/** A tabular command result. */
export interface Listing<Row> {
  readonly rows: readonly Row[];
  readonly columns: readonly Column<Row>[];
  /** Returns a row's text for `-o name`. */
  readonly name: (row: Row) => string;
  /** Returns a row's value for json, ndjson and yaml. Defaults to the row itself. */
  readonly data?: (row: Row) => unknown;
  /** If set, json and yaml print this instead of the list of rows. */
  readonly document?: unknown;
  /** Returns the complete output for `-o kafka`. */
  readonly kafka?: () => readonly string[];
  /** Shown instead of an empty table. */
  readonly whenEmpty?: string;
}

/** A command result that describes a single object. */
export interface Sheet {
  readonly data: unknown;
  readonly name: string;
  readonly lines: (paint: Paint, isWide: boolean) => readonly string[];
  readonly kafka?: () => readonly string[];
}

export class Output {
  readonly format: OutputFormat;
  readonly isVerbose: boolean;
  readonly stderr: TextSink;
  readonly #options: OutputOptions;
  #call: Invocation;
  #messages: TextSink;
  #failure: Error | undefined;

  constructor(options: OutputOptions) {
    this.#options = options;
    this.#call = options.call;
    this.format = options.format;
    this.isVerbose = options.isVerbose;
    this.stderr = options.stderr;
    this.#messages = options.stderr;
  }

  get paint(): Paint {
    return this.#options.colorStdout ? paintMarked : paintNothing;
  }

  get paintErr(): Paint {
    return this.#options.colorStderr ? paintMarked : paintNothing;
  }

  /** True for the human-readable formats. */
  get isHumanReadable(): boolean {
    return this.format === 'table' || this.format === 'wide';
  }

  /** The terminal's height in lines, or Infinity if stdout is not a terminal. */
  get screenLines(): number {
    return this.#options.stdout.rows ?? Infinity;
  }

  get isTerminal(): boolean {
    return this.#options.stdout.isTTY === true;
  }

  line(text: string): void {
    this.#options.stdout.write(`${this.escaped(text)}\n`);
  }

  /** Returns the text as `line` prints it. */
  escaped(text: string): string {
    if (!this.isTerminal && !this.isHumanReadable) return withColors(text);
    const isDocument = this.format === 'json' || this.format === 'ndjson' || this.format === 'yaml';
    // Apply `printable` in the document formats too, because some commands print a line of plain text whatever the format.
    return isDocument ? printableDocument(text).split('\n').map(printable).join('\n') : printable(text);
  }

  /** Prints without escaping. The caller must escape text from the cluster if stdout is a terminal. */
  raw(text: string | Uint8Array): void {
    this.#options.stdout.write(text);
  }

  /** True while stdout has unflushed data, as with a pipe to a slow reader. */
  get isPending(): boolean {
    return (this.#options.stdout.writableLength ?? 0) > 0;
  }

  /** The error that made stdout unwritable. It is cached because Node's stream clears it on the next event-loop turn. */
  get failure(): Error | undefined {
    return (this.#failure ??= this.#options.stdout.errored ?? undefined);
  }

  recordFailure(error: Error): void {
    this.#failure ??= error;
  }

  /** Resolves when all printed output has been flushed, the write has failed, or `signal` is aborted. */
  async flush(signal?: AbortSignal): Promise<void> {
    if (!this.isPending || signal?.aborted === true) return;
    await new Promise<void>((resolve) => {
      const onDone = (): void => {
        signal?.removeEventListener('abort', onDone);
        resolve();
      };
      signal?.addEventListener('abort', onDone);
      this.#options.stdout.write('', (error) => {
        if (error instanceof Error) this.recordFailure(error);
        onDone();
      });
    });
  }

  /** Expands the `jackdaw` commands quoted in the text so that they can be run as printed. */
  expandCommands(text: string): string {
    return expandCommands(text, this.#call);
  }

  /** Builds a runnable command line from the arguments that follow the program name. */
  command(commandArgs: string): string {
    return completeCommand(commandArgs, this.#call);
  }

  /** How this program was invoked. */
  get call(): Invocation {
    return this.#call;
  }

  /** Makes `dev` commands in later messages and hints include this data directory. */
  nameCluster(dataDir: string): void {
    this.#call = withDataDir(this.#call, dataDir);
  }

  /** Makes later notes, warnings and errors go to this sink. */
  redirectMessages(sink: TextSink): void {
    this.#messages = sink;
  }

  /** Prints an informational message to stderr, unless `-q` is set. */
  note(text: string): void {
    if (!this.#options.isQuiet) this.#message(this.expandCommands(text));
  }

  warn(text: string): void {
    this.#message(`${this.paintErr('warn', 'warning:')} ${this.expandCommands(text)}`);
  }

  /** Prints `error:` and `hint:` lines to stderr, even with `-q`. */
  errorLines(lines: readonly string[]): void {
    for (const line of lines) {
      const text = line.startsWith('hint:') ? this.expandCommands(line) : line;
      const painted = text.replace(/^(error|hint):/, (label) => this.paintErr(label === 'error:' ? 'bad' : 'accent', label));
      // Continuation lines are indented, so that a name with a line break cannot pass for another message.
      for (const part of painted.replace(/\r?\n(?! )/g, '\n  ').split('\n')) this.#message(part);
    }
  }

  #message(line: string): void {
    this.#messages.write(`${printable(line)}\n`);
  }

  async listing<Row>(listing: Listing<Row>): Promise<void> {
    for (const line of await listingLines(listing, this.format, this.paint)) this.line(line);
    if (listing.rows.length === 0 && this.isHumanReadable && listing.whenEmpty !== undefined) this.note(listing.whenEmpty);
  }

  async sheet(sheet: Sheet): Promise<void> {
    for (const line of await sheetLines(sheet, this.format, this.paint)) this.line(line);
  }
}

/** Formats a listing as lines. Separate from {@link Output} so that `--watch` can redraw them. */
export async function listingLines<Row>(listing: Listing<Row>, format: OutputFormat, paint: Paint): Promise<string[]> {
  const data = listing.data ?? ((row: Row): unknown => row);
  switch (format) {
    case 'json':
      return [jsonText(listing.document ?? listing.rows.map(data), 2)];
    case 'ndjson':
      return listing.rows.map((row) => jsonText(data(row)));
    case 'yaml':
      return [await yamlText(listing.document ?? listing.rows.map(data))];
    case 'name':
      return listing.rows.map(listing.name);
    case 'kafka':
      return listing.kafka === undefined ? tableLines(listing, false, paintNothing) : [...listing.kafka()];
    case 'table':
    case 'wide':
      return listing.rows.length === 0 && listing.whenEmpty !== undefined ? [] : tableLines(listing, format === 'wide', paint);
  }
}

export async function sheetLines(sheet: Sheet, format: OutputFormat, paint: Paint): Promise<string[]> {
  switch (format) {
    case 'json':
      return [jsonText(sheet.data, 2)];
    case 'ndjson':
      return [jsonText(sheet.data)];
    case 'yaml':
      return [await yamlText(sheet.data)];
    case 'name':
      return sheet.name.split('\n');
    case 'kafka':
      return [...(sheet.kafka ?? (() => sheet.lines(paintNothing, false)))()];
    case 'table':
    case 'wide':
      return [...sheet.lines(paint, format === 'wide')];
  }
}

function tableLines<Row>(listing: Listing<Row>, wide: boolean, paint: Paint): string[] {
  return renderTable(listing.rows, listing.columns, { wide, paint });
}

/** Serializes to JSON, converting Maps to objects, Sets to arrays and bigints to strings. */
export function jsonText(value: unknown, indent?: number): string {
  return JSON.stringify(value, (_key, item: unknown) => plainJson(item), indent);
}

function plainJson(item: unknown): unknown {
  if (item instanceof Map) return Object.fromEntries(item);
  if (item instanceof Set) return [...item];
  if (typeof item === 'bigint') return item.toString();
  return item;
}

async function yamlText(value: unknown): Promise<string> {
  const { stringify } = await import('yaml');
  return stringify(JSON.parse(jsonText(value))).trimEnd();
}
