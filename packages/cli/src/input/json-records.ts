/**
 * Parses the lines that `consume -f json` prints back into records, for `produce -f json`. Lines from other tools may
 * also have JSON as the key or value, and a timestamp as text.
 */
import { JsonByte, parseTimestamp, skipJsonSpace } from '@jackdaw/base';
import type { ProducerRecord } from '@jackdaw/client';
import { UsageError } from '../failure.ts';
import { sourceOfField } from './json-fields.ts';

export type JsonRecord = Omit<ProducerRecord, 'topic'> & Required<Pick<ProducerRecord, 'key' | 'headers'>>;

type Fields = Readonly<Partial<Record<string, unknown>>>;

const usedFields: readonly string[] = ['key', 'value', 'headers', 'partition', 'timestamp'];
/** The fields of `consume -f json` output that describe where a record was read. A producer cannot set them. */
const sourceFields: readonly string[] = ['topic', 'offset', 'timestampType', 'leaderEpoch', 'deliveryCount'];
const example = 'a line looks like {"key":"id-7","value":"text"}; only "value" is required';
const decoder = new TextDecoder('utf-8', { fatal: true });

/** `partitionCount` is that of the target topic. If it is null, the records' partitions are dropped. */
export function jsonRecordParser(partitionCount: number | null): (line: Uint8Array) => JsonRecord {
  return (line) => {
    const { partition, ...record } = parseRecord(line);
    if (partition === undefined || partitionCount === null) return record;
    if (partition < partitionCount) return { ...record, partition };
    throw new UsageError(
      `the record is from partition ${partition}, but the topic has ${partitionCount} partition(s)`,
      'add partitions to the topic, or use --repartition',
    );
  };
}

function parseRecord(line: Uint8Array): JsonRecord {
  const fields = parseObject(line);
  if (fields['decoded'] !== undefined)
    throw new UsageError('the record was decoded with its schema, so its bytes are lost', 'add --raw to the consume command');
  if (typeof fields['error'] === 'string') {
    const problem = `the download reports missing records: ${fields['error'].slice(0, 400)}`;
    throw new UsageError(problem, 'to go without them, remove the lines that have an "error" field');
  }
  if (fields['status'] === 'aborted' || fields['status'] === 'unstable') {
    const remedy = 'export with read_committed, which is the default, or remove the "status" field to write the record anyway';
    throw new UsageError(`the record was not committed: its status is ${fields['status']}`, remedy);
  }
  const unknown = Object.keys(fields).find((name) => !usedFields.includes(name) && !sourceFields.includes(name));
  if (unknown !== undefined) throw new UsageError(`unknown field ${JSON.stringify(unknown.slice(0, 80))}`, example);
  const { key = null, value, partition = null, timestamp = null } = fields;
  const headers = fields['headers'] ?? [];
  if (value === undefined) throw new UsageError('the record has no "value"', 'for a tombstone, write "value":null');
  if (!Array.isArray(headers)) throw new UsageError('"headers" is not an array', 'write [{"key":"name","value":"text"}]');
  return {
    key: isJson(key) ? sourceOfField(line, 'key') : parseData(key, '"key"'),
    value: isJson(value) ? sourceOfField(line, 'value') : parseData(value, '"value"'),
    headers: headers.map(parseHeader),
    ...(partition === null ? {} : { partition: parseCount(partition, '"partition"', 0) }),
    ...(timestamp === null ? {} : { timestamp: parseTime(timestamp) }),
  };
}

function parseObject(line: Uint8Array): Fields {
  const isArray = line[skipJsonSpace(line, 0)] === JsonByte.openBracket;
  const hint = isArray ? "write one record per line, not an array; jq -c '.[]' converts one" : example;
  let parsed: unknown;
  try {
    parsed = JSON.parse(decoder.decode(line));
  } catch {
    throw new UsageError('not valid JSON in UTF-8', hint);
  }
  if (!isObject(parsed)) throw new UsageError('not a JSON object', hint);
  return parsed;
}

/** Whether a key or value is JSON to be sent as written, and not one of the forms that `parseData` decodes. */
function isJson(data: unknown): boolean {
  return data !== null && typeof data !== 'string' && !(isObject(data) && Object.keys(data).join() === 'base64');
}

function parseTime(time: unknown): number {
  if (typeof time !== 'string') return parseCount(time, '"timestamp"', -1);
  const ms = /^\d+$/.test(time) ? Number(time) : parseTimestamp(time);
  if (typeof ms === 'string') throw new UsageError(`"timestamp": ${ms}`);
  return parseCount(ms, '"timestamp"', 0);
}

function parseHeader(header: unknown): JsonRecord['headers'][number] {
  if (!isObject(header) || typeof header['key'] !== 'string')
    throw new UsageError('a header has no "key"', 'write [{"key":"name","value":"text"}]');
  return { key: header['key'], value: parseData(header['value'], 'a header\'s "value"') };
}

function parseData(data: unknown, what: string): Uint8Array | null {
  if (data === null) return null;
  if (typeof data === 'string') {
    if (!data.isWellFormed()) throw new UsageError(`${what} is not valid Unicode`, 'write binary data as {"base64":"…"}');
    return Buffer.from(data);
  }
  const base64 = isObject(data) && Object.keys(data).length === 1 ? data['base64'] : undefined;
  if (typeof base64 !== 'string')
    throw new UsageError(`${what} must be a string, null or {"base64":"…"}`, 'to send JSON, put its text in a string');
  const bytes = Buffer.from(base64, 'base64');
  // Validate by encoding again, because Node's base64 decoder silently skips invalid characters.
  if (bytes.toString('base64') !== base64) throw new UsageError(`${what} is not valid base64 with padding`);
  return bytes;
}

function parseCount(count: unknown, what: string, min: number): number {
  if (typeof count === 'number' && Number.isSafeInteger(count) && count >= min) return count;
  throw new UsageError(`${what} must be a whole number of at least ${min}, not ${JSON.stringify(count).slice(0, 80)}`);
}

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
