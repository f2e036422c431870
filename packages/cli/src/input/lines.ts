/**
 * Splits a terminal, pipe or file stream of any size into lines as data arrives.
 *
 * Only \n and \r\n end a line, because JSON may contain other Unicode line separators. Lines are returned as raw bytes.
 */
import { createReadStream, ReadStream } from 'node:fs';
import type { Readable } from 'node:stream';
import { TextDecoder } from 'node:util';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { UsageError } from '../failure.ts';

/**
 * The maximum line length. It exceeds any broker's record size limit, and keeps a file without newlines from exhausting memory.
 */
const maxLineBytes = 100 * 1024 * 1024;

const lineFeed = 10;
const carriageReturn = 13;

type Chunks = AsyncIterable<Buffer>;

/** Yields each line until the stream ends or `signal` is aborted. `convert` prepares the bytes before they are split. */
export async function* eachLine(
  input: Readable,
  signal: AbortSignal,
  convert?: (chunks: Chunks) => Chunks,
): AsyncGenerator<Buffer, void> {
  for await (const lines of lineBatches(input, signal, convert)) {
    for (const line of lines) {
      yield line;
      if (signal.aborted) return;
    }
  }
}

/** Like {@link eachLine}, but yields all the lines that have arrived together, which saves an `await` for each. */
export async function* lineBatches(
  input: Readable,
  signal: AbortSignal,
  convert: (chunks: Chunks) => Chunks = (chunks) => chunks,
): AsyncGenerator<Iterable<Buffer>, void> {
  /** The chunks of the current, unfinished line. */
  let open: Buffer[] = [];
  let openBytes = 0;
  for await (const chunk of convert(chunksOf(input, signal))) {
    const end = chunk.lastIndexOf(lineFeed) + 1;
    if (end > 0) {
      yield linesOf(open, chunk.subarray(0, end));
      [open, openBytes] = [[], 0];
    }
    if (signal.aborted) return;
    if (end < chunk.length) open.push(chunk.subarray(end));
    openBytes += chunk.length - end;
    if (openBytes > maxLineBytes) throw new UsageError(`a line has more than ${maxLineBytes} bytes`);
  }
  if (open.length > 0 && !signal.aborted) yield [Buffer.concat(open)];
}

/** Splits a chunk that ends with a line feed. `open` has the start of its first line. */
function* linesOf(open: readonly Buffer[], chunk: Buffer): Generator<Buffer, void> {
  for (let start = 0, end = 0; start < chunk.length; start = end + 1) {
    end = chunk.indexOf(lineFeed, start);
    let line = chunk.subarray(start, end);
    if (start === 0 && open.length > 0) line = Buffer.concat([...open, line]);
    yield line[line.length - 1] === carriageReturn ? line.subarray(0, -1) : line;
  }
}

/** Opens a file, or else standard input. A file is read in large chunks, because each read is a round trip to another thread. */
export function openLines(stdin: Readable, file?: string): Readable {
  const highWaterMark = 1024 * 1024;
  if (file !== undefined) return createReadStream(file, { highWaterMark });
  return stdin instanceof ReadStream ? createReadStream('', { fd: 0, autoClose: false, highWaterMark }) : stdin;
}

/** Drops a byte-order mark, and converts the UTF-16 that it may announce to UTF-8. Other bytes are unchanged. */
export async function* withoutByteOrderMark(chunks: Chunks): Chunks {
  /** The first bytes, until there are enough to hold a mark or a typed line. */
  let start: Buffer | null = Buffer.alloc(0);
  let decoder: TextDecoder | null = null;
  for await (let chunk of chunks) {
    if (start !== null) {
      start = Buffer.concat([start, chunk]);
      if (start.length < 3 && !start.includes(lineFeed)) continue;
      const encoding = getBOMEncoding(start);
      if (encoding !== null && encoding !== 'utf-8') decoder = new TextDecoder(encoding, { fatal: true });
      [chunk, start] = [start.subarray(encoding === 'utf-8' ? 3 : 0), null];
    }
    yield decoder === null ? chunk : toUtf8(decoder, chunk);
  }
  if (decoder !== null) yield toUtf8(decoder, undefined);
  if (start !== null && getBOMEncoding(start) === null) yield start;
}

/** `chunk` is undefined at the end of the input. */
function toUtf8(decoder: TextDecoder, chunk: Buffer | undefined): Buffer {
  try {
    return Buffer.from(decoder.decode(chunk, { stream: chunk !== undefined }));
  } catch {
    throw new UsageError('the input starts as UTF-16, but is cut off or continues in another encoding', 'save it as UTF-8');
  }
}

/** Replaces \r\n and a lone \r with \n, so that lines end where Java's `BufferedReader` ends them. Other bytes are unchanged. */
export async function* withJavaLineEnds(chunks: Chunks): Chunks {
  let isAfterCarriageReturn = false;
  for await (const chunk of chunks) {
    const rest: Buffer = isAfterCarriageReturn && chunk[0] === lineFeed ? chunk.subarray(1) : chunk;
    isAfterCarriageReturn = rest.at(-1) === carriageReturn;
    yield rest.includes(carriageReturn) ? Buffer.from(rest.toString('latin1').replaceAll(/\r\n?/g, '\n'), 'latin1') : rest;
  }
}

async function* chunksOf(input: Readable, signal: AbortSignal): AsyncGenerator<Buffer, void> {
  const onAbort = (): void => void input.destroy();
  signal.addEventListener('abort', onAbort, { once: true });
  try {
    if (!signal.aborted) for await (const chunk of input) yield chunk as Buffer;
  } catch (error) {
    // Destroying the stream on abort raises a premature-close error, which is expected.
    if (!signal.aborted) throw error;
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
}
