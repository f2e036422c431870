/**
 * The CSV form of a record, shared by the CLI's output and the console's downloads. It is meant for spreadsheets, so it changes
 * text that they would run as a formula. The JSON form (`recordData`) is the one that keeps every byte.
 */
import { isUtf8 } from 'node:buffer';
import { bytesData } from './record-data.ts';
import type { ConsumedRecord } from './records.ts';

export type RecordPosition = Pick<ConsumedRecord, 'topic' | 'partition' | 'offset'>;

export const csvHeader = 'topic,partition,offset,timestamp,key,value,headers,keyFormat,valueFormat,error\n';

/** Spreadsheets also accept the full-width forms of these signs. */
const formulaSigns = '=+-@\uff1d\uff0b\uff0d\uff20';
const negativeNumber = /^-\d+(?:\.\d+)?(?:e[+-]?\d+)?$/i;
const mayNeedEscaping = /^\W|[";\t\r\n]/;
const [quote = 0, apostrophe = 0, semicolon, tab, carriageReturn, lineFeed] = Buffer.from('"\';\t\r\n');

export function csvRowOf({ topic, partition, offset, timestamp, key, value, headers, status }: ConsumedRecord): string {
  const [keyCell, valueCell] = [cellOf(key), cellOf(value)];
  const headerData = headers.map((header) => ({ key: header.key, value: bytesData(header.value) }));
  const headersCell = headers.length === 0 ? null : JSON.stringify(headerData);
  const data = [keyCell.text, valueCell.text, headersCell, keyCell.format, valueCell.format];
  return rowOf([topic, partition, offset, timeOf(timestamp), ...data, status ?? null]);
}

/** Returns a row that explains why the record at this position is missing. */
export function csvErrorRowOf({ topic, partition, offset }: RecordPosition, error: string): string {
  return rowOf([topic, partition, offset, null, null, null, null, null, null, error]);
}

function rowOf(cells: readonly (string | number | null)[]): string {
  return `${cells.map((cell) => (typeof cell === 'string' ? quoted(cell) : (cell ?? ''))).join(',')}\n`;
}

/**
 * Quotes a text, and inserts an apostrophe wherever a formula could start. It copies bytes, because `replaceAll`, which CSV
 * libraries use, needs 30 times the size of a JSON text with many quotes.
 */
function quoted(text: string): string {
  if (negativeNumber.test(text) || !mayNeedEscaping.test(text)) return `"${text}"`;
  const bytes = Buffer.from(text);
  const out = Buffer.allocUnsafe(2 * bytes.length + 3);
  let length = 0;
  out[length++] = quote;
  // Some spreadsheets strip a leading tab or carriage return before they look for a formula.
  if (bytes[0] === tab || bytes[0] === carriageReturn) out[length++] = apostrophe;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at] ?? 0;
    if ((at === 0 || isSeparator(bytes[at - 1])) && startsFormula(bytes, at)) out[length++] = apostrophe;
    if (byte === quote) out[length++] = quote;
    out[length++] = byte;
  }
  out[length++] = quote;
  return out.toString('utf8', 0, length);
}

/** Where the separator is a semicolon or a tab, spreadsheets split a quoted field there and at line breaks. */
function isSeparator(byte: number | undefined): boolean {
  return byte === semicolon || byte === tab || byte === carriageReturn || byte === lineFeed;
}

/** Spreadsheets can skip spaces, quotes and zero bytes before the sign. */
function startsFormula(bytes: Buffer, start: number): boolean {
  for (let at = start; at < bytes.length && !isSeparator(bytes[at]);) {
    const byte = bytes[at] ?? 0;
    const size = byte < 0x80 ? 1 : byte < 0xe0 ? 2 : 3;
    const character = size === 1 ? String.fromCharCode(byte) : bytes.toString('utf8', at, at + size);
    if (character.trim() !== '' && byte !== quote && byte !== 0) return formulaSigns.includes(character);
    at += size;
  }
  return false;
}

function cellOf(bytes: Uint8Array | null): { readonly text: string | null; readonly format: 'text' | 'hex' | 'null' } {
  if (bytes === null) return { text: null, format: 'null' };
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  // Write data with a zero byte as hex too, because many CSV readers reject that byte. Hex is used because base64 can start with
  // a plus sign, which a spreadsheet takes for a formula.
  const isText = isUtf8(buffer) && !buffer.includes(0);
  return isText ? { text: buffer.toString(), format: 'text' } : { text: `0x${buffer.toString('hex')}`, format: 'hex' };
}

/** A timestamp that is not a date, such as Kafka's -1 for "none", stays a number. */
function timeOf(timestamp: number): string | number {
  const date = new Date(timestamp);
  return timestamp < 0 || Number.isNaN(date.getTime()) ? timestamp : date.toISOString();
}
