/**
 * Decodes text files as editors and Windows save them: with a byte-order mark, in UTF-16, or in a legacy code page.
 *
 * The byte-order mark is dropped and UTF-16 is converted to UTF-8. UTF-32 and unmarked UTF-16 are rejected with an error that
 * names the encoding.
 */
import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { TextDecoder } from 'node:util';
import { UsageError } from '../failure.ts';

interface Encoding {
  readonly name: 'utf-8' | 'utf-16le' | 'utf-16be';
  readonly markBytes: number;
}

/** Strips the byte-order mark from a chunked stream and converts UTF-16 to UTF-8. Other bytes pass through unchanged. */
export async function* stripBom(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void> {
  let start = Buffer.alloc(0);
  let decoder: TextDecoder | undefined;
  let isStarted = false;
  for await (const chunk of input) {
    if (isStarted) {
      yield decodedBy(decoder, chunk);
      continue;
    }
    start = Buffer.concat([start, chunk]);
    if (mayBeMark(start)) continue;
    isStarted = true;
    const { name, markBytes } = encodingOf(start);
    if (name !== 'utf-8') decoder = new TextDecoder(name);
    yield decodedBy(decoder, start.subarray(markBytes));
  }
  if (!isStarted) yield start.subarray(encodingOf(start).markBytes);
  else if (decoder !== undefined) yield Buffer.from(decoder.decode());
}

/**
 * Reads a small text file. Without a byte-order mark it is decoded as UTF-8, or if that fails, as Latin-1 like Java properties
 * files.
 */
export function readTextFile(file: string): string {
  return decodeText(readFileSync(file));
}

/** Decodes the contents of a file, as {@link readTextFile} does. */
export function decodeText(bytes: Buffer): string {
  const { name, markBytes } = encodingOf(bytes);
  const text = bytes.subarray(markBytes);
  try {
    return new TextDecoder(name, { fatal: true }).decode(text);
  } catch {
    return text.toString('latin1');
  }
}

/**
 * Like {@link decodeText}, but throws if the text appears to be in a Windows code page. Decoding it as Latin-1 would silently
 * change the schema.
 */
export function decodeSchema(bytes: Buffer): string {
  const text = decodeText(bytes);
  // Bytes 0x80 to 0x9f reveal a Windows code page, where they are € and typographic quotes. In Latin-1 they are control
  // characters.
  const at = isUtf8(bytes) || encodingOf(bytes).markBytes === 2 ? -1 : text.search(/[\u0080-\u009f]/);
  if (at < 0) return text;
  throw new UsageError(
    `the schema is neither UTF-8 nor Latin-1, at byte ${at + 1}`,
    'convert it to UTF-8, for example with iconv',
  );
}

function decodedBy(decoder: TextDecoder | undefined, bytes: Buffer): Buffer {
  return decoder === undefined ? bytes : Buffer.from(decoder.decode(bytes, { stream: true }));
}

const marks: readonly (readonly [bytes: readonly number[], name: Encoding['name'] | 'UTF-32'])[] = [
  [[0xff, 0xfe, 0, 0], 'UTF-32'],
  [[0, 0, 0xfe, 0xff], 'UTF-32'],
  [[0xef, 0xbb, 0xbf], 'utf-8'],
  [[0xff, 0xfe], 'utf-16le'],
  [[0xfe, 0xff], 'utf-16be'],
];

/**
 * Whether these bytes could be the start of a byte-order mark. Any other input is passed on at once, so that typed lines are
 * not delayed.
 */
function mayBeMark(start: Buffer): boolean {
  return marks.some(([mark]) => start.length < mark.length && start.every((byte, i) => byte === mark[i]));
}

function encodingOf(start: Buffer): Encoding {
  const found = marks.find(([mark]) => mark.every((byte, i) => start[i] === byte));
  if (found?.[1] === 'UTF-32')
    throw new UsageError('UTF-32 input is not supported', 'convert it to UTF-8, for example with iconv');
  if (found !== undefined) return { name: found[1], markBytes: found[0].length };
  if (isUnmarkedUtf16(start))
    throw new UsageError('the text looks like UTF-16 without a byte-order mark', 'convert it to UTF-8, for example with iconv');
  return { name: 'utf-8', markBytes: 0 };
}

/** Whether the text starts with ASCII characters interleaved with zero bytes. */
function isUnmarkedUtf16(start: Buffer): boolean {
  const pairs = Math.min(start.length >> 1, 32);
  const isText = (byte: number | undefined): boolean =>
    byte !== undefined && ((byte >= 32 && byte < 127) || (byte > 8 && byte < 14));
  const areLetters = (offset: number): boolean =>
    Array.from({ length: pairs }).every((_unused, i) => isText(start[2 * i + offset]) && start[2 * i + 1 - offset] === 0);
  return pairs >= 2 && (areLetters(0) || areLetters(1));
}
