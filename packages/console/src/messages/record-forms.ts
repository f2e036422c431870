/**
 * Serializes a record that a scan has found, for a download or a resend. The scanning thread passes records on as text.
 */
import { limitTable } from '@jackdaw/base';
import { csvRowOf, recordData, type ConsumedRecord, type ProducerRecord } from '@jackdaw/client';

/**
 * The formats that hold a complete record. `line` is the CLI's JSON format, `csv` is a CSV row, and `stored` is an internal
 * format for resending, which {@link storedRecordOf} parses.
 */
export type WholeForm = 'line' | 'csv' | 'stored';

/**
 * The size limit for a record in a CSV download. Spreadsheets cannot show a larger cell.
 */
export const maxCsvRecordBytes = limitTable.httpDataBytes.value / 2;

type Base64 = string | null;
type StoredRecord = readonly [key: Base64, value: Base64, headers: readonly (readonly [key: string, value: Base64])[]];

/** Returns '' if the text would exceed `maxLength`. The size is checked first, because a huge string would crash the process. */
export function wholeTextOf(record: ConsumedRecord, form: WholeForm, maxLength: number): string {
  if (exceeds(record, form, maxLength)) return '';
  const text = serialize(record, form);
  return text.length > maxLength ? '' : text;
}

export function storedRecordOf(text: string): Required<Pick<ProducerRecord, 'key' | 'value' | 'headers'>> {
  const [key, value, headers] = JSON.parse(text) as StoredRecord;
  return {
    key: bytesOf(key),
    value: bytesOf(value),
    headers: headers.map(([name, data]) => ({ key: name, value: bytesOf(data) })),
  };
}

function serialize(record: ConsumedRecord, form: WholeForm): string {
  if (form === 'line') return `${JSON.stringify(recordData(record))}\n`;
  if (form === 'csv') return csvRowOf(record);
  const headers = record.headers.map(({ key, value }) => [key, base64Of(value)] as const);
  return JSON.stringify([base64Of(record.key), base64Of(record.value), headers] satisfies StoredRecord);
}

function exceeds({ key, value, headers }: ConsumedRecord, form: WholeForm, maxLength: number): boolean {
  const parts = [key, value, ...headers.map((header) => header.value)].filter((bytes) => bytes !== null);
  const size = parts.reduce((sum, { length }) => sum + length, 0);
  if (size > maxLength) return true;
  if (form === 'csv') return size > maxCsvRecordBytes;
  if (form === 'stored' || 6 * size <= maxLength) return false;
  return parts.reduce((sum, bytes) => sum + escapedLengthOf(bytes), 0) > maxLength;
}

/** An upper bound for the length of the bytes as a JSON string. */
function escapedLengthOf(bytes: Uint8Array): number {
  let length = bytes.length;
  for (const byte of bytes) length += byte < 0x20 ? 5 : byte === 0x22 || byte === 0x5c ? 1 : 0;
  return length;
}

function base64Of(bytes: Uint8Array | null): Base64 {
  return bytes === null ? null : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64');
}

function bytesOf(base64: Base64): Uint8Array | null {
  return base64 === null ? null : Buffer.from(base64, 'base64');
}
