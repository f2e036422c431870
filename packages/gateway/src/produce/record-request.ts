/**
 * Parses the body of a v2 produce request: `{"records": [{"key": …, "value": …, "partition": 0}]}`.
 */
import { limitTable, type Slices } from '@jackdaw/base';
import type { RecordPart } from '@jackdaw/client';
import { expectNoMisuse, type RequestScope } from '@jackdaw/http';
import { maxNameLength } from '@jackdaw/protocol';
import { restCodes, RestError } from '../http/rest-error.ts';
import { JsonCursor, textIn } from '../json/json-cursor.ts';
import type { MaybePromise } from '../maybe-promise.ts';
import { sendCostOf } from './producers.ts';

export interface RecordRequest {
  /** Parses the records again, and passes each to `onRecord`. Keeping them all would take more memory and time. */
  readonly forEachRecord: (onRecord: OnRecord) => Promise<unknown>;
  /** Whether any record has a key, and a value, that is not null. */
  readonly hasData: Readonly<Record<RecordPart, boolean>>;
  /** Fields such as `value_schema_id`, by name. */
  readonly schemas: ReadonlyMap<string, Buffer>;
}

export interface RequestedRecord {
  /** The raw JSON, or null if the field is missing or null. */
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly partition: number | null;
}

type OnRecord = (record: RequestedRecord) => MaybePromise<void>;

/** The estimated memory for a record's part of the response. */
const resultBytes = 256;
const schemaFields = new Set(['key', 'value'].flatMap((part) => [`${part}_schema`, `${part}_schema_id`, `${part}_message_name`]));
const bodyFields = ['records', ...schemaFields];

/**
 * Checks the body's structure, and then waits until it can reserve all the memory that the records will need until the brokers
 * acknowledge them.
 */
export async function recordRequestOf(
  bytes: Buffer,
  slices: Slices,
  scope: Pick<RequestScope, 'maxStepBytes' | 'admitStep' | 'reserve'>,
): Promise<RecordRequest> {
  const recordCost = sendCostOf(resultBytes);
  const maxRecords = Math.max(1, Math.floor((scope.maxStepBytes - bytes.length) / recordCost));
  let count = 0;
  const hasData = { key: false, value: false };
  const schemas = await readBodyFields(bytes, slices, ({ key, value }) => {
    hasData.key ||= key !== null;
    hasData.value ||= value !== null;
    if (++count <= maxRecords) return;
    const remedy = `split it, or raise ${limitTable.apiMemory.key}`;
    throw new RestError(restCodes.tooLarge, `a request of this size may have at most ${maxRecords} records; ${remedy}`);
  });
  if (count === 0) {
    throw new RestError(restCodes.invalidPayload, 'Payload error. records is missing or empty; send {"records":[{"value":…}]}');
  }
  await scope.admitStep(bytes.length + count * recordCost);
  scope.reserve(count * resultBytes);
  return { forEachRecord: (onRecord) => readBodyFields(bytes, slices, onRecord), hasData, schemas };
}

/** Passes each record to `onRecord`, and returns the schema fields. */
async function readBodyFields(bytes: Buffer, slices: Slices, onRecord: OnRecord): Promise<RecordRequest['schemas']> {
  const cursor = new JsonCursor(bytes);
  const schemas = new Map<string, Buffer>();
  const given = new Map<string, unknown>();
  for (const name of cursor.members('the body')) {
    given.set(name, true);
    if (slices.isOver) await new Promise<void>(slices.next);
    if (name === 'records') {
      for (const _record of cursor.elements('records')) {
        if (slices.isOver) await new Promise<void>(slices.next);
        const handling = onRecord(recordAt(cursor));
        if (handling instanceof Promise) await handling;
      }
    } else if (schemaFields.has(name)) {
      const value = cursor.value();
      if (!isUnset(value)) schemas.set(name, value);
    } else if (cursor.takesNull() || (isUnset(cursor.value()) && name !== 'partition')) given.delete(name);
  }
  cursor.expectEnd();
  expectNoMisuse(Object.fromEntries(given), bodyFields, { unsupported: ['partition', 'key', 'headers'] });
  return schemas;
}

function recordAt(cursor: JsonCursor): RequestedRecord {
  let key: Buffer | null = null;
  let value: Buffer | null = null;
  let partition: number | null = null;
  for (const name of cursor.members('a record')) {
    if (name === 'key') key = cursor.takesNull() ? null : cursor.value();
    else if (name === 'value') value = cursor.takesNull() ? null : cursor.value();
    else if (name === 'partition') partition = cursor.takesNull() ? null : wholeIn(cursor.value(), name);
    // Reject unknown fields. If a misspelled `value` were ignored, the record would be written as a tombstone.
    else throw new RestError(restCodes.invalidPayload, `unknown record field ${shownName(name)}; use key, value and partition`);
  }
  return { key, value, partition };
}

/**
 * Whether a raw JSON value is a placeholder, such as `null`, `""` or `0`, that clients send for a schema field that they do not
 * use.
 */
export function isUnset(value: Buffer): boolean {
  return value.length <= 'false'.length && ['null', '""', '0', 'false', '{}', '[]'].includes(value.toString('latin1'));
}

/** Accepts a number in quotes too, as the REST Proxy does. */
export function wholeIn(value: Buffer, name: string): number {
  const digits = /^("?)(\d{1,16})\1$/.exec(value.toString('latin1', 0, 20))?.[2];
  if (digits !== undefined && Number.isSafeInteger(Number(digits))) return Number(digits);
  throw new RestError(restCodes.badRequest, `${name} is ${value.toString('utf8', 0, 40)}; it must be a non-negative integer`);
}

export function shownName(name: string): string {
  return JSON.stringify(name.slice(0, 60));
}

export function nameIn(value: Buffer, field: string): string {
  const name = textIn(value);
  if (name.length <= maxNameLength) return name;
  throw new RestError(restCodes.badRequest, `${field} has ${name.length} characters; the limit is ${maxNameLength}`);
}
