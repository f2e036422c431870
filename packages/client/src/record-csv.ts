/**
 * The CSV form of a record, shared by the CLI's output and the console's downloads. It is meant for spreadsheets, so it changes
 * text that they would run as a formula. The JSON form (`recordData`) is the one that keeps every byte.
 */
import { isUtf8 } from 'node:buffer';
import { stringify } from 'csv-stringify/sync';
import { bytesData } from './record-data.ts';
import type { ConsumedRecord } from './records.ts';

export type RecordPosition = Pick<ConsumedRecord, 'topic' | 'partition' | 'offset'>;

export const csvHeader = 'topic,partition,offset,timestamp,key,value,headers,keyFormat,valueFormat,error\n';

/**
 * Matches the start of a formula wherever a cell can begin. The library's `escape_formulas` checks only a field's first
 * character. But spreadsheets can trim spaces, and where the separator is a semicolon or a tab, they split a quoted field there
 * and at line breaks.
 */
const formulaStart = /(^|[;\t\r\n])((?:[^\S\t\r\n]|["\0])*[=+\-@\uff1d\uff0b\uff0d\uff20])/g;

export function csvRowOf({ topic, partition, offset, timestamp, key, value, headers }: ConsumedRecord): string {
  const [keyCell, valueCell] = [cellOf(key), cellOf(value)];
  const headerData = headers.map((header) => ({ key: header.key, value: bytesData(header.value) }));
  const headersCell = headers.length === 0 ? null : JSON.stringify(headerData);
  const data = [keyCell.text, valueCell.text, headersCell, keyCell.format, valueCell.format];
  return rowOf([topic, partition, offset, timeOf(timestamp), ...data, null]);
}

/** Returns a row that explains why the record at this position is missing. */
export function csvErrorRowOf({ topic, partition, offset }: RecordPosition, error: string): string {
  return rowOf([topic, partition, offset, null, null, null, null, null, null, error]);
}

function rowOf(cells: readonly (string | number | null)[]): string {
  const escaped = cells.map((cell) => (typeof cell === 'string' ? cell.replaceAll(formulaStart, "$1'$2") : cell));
  return stringify([escaped], { quoted_string: true, escape_formulas: true });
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
