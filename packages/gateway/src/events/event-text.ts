/**
 * Formats a record as a server-sent event. A key or value that is not in the requested format is sent as text or `{"base64":
 * …}` with an error field, so that one such record cannot block the stream permanently.
 */
import type { Slices } from '@jackdaw/base';
import { bytesData, type ConsumedRecord, type RecordPart } from '@jackdaw/client';
import { ApiError } from '@jackdaw/http';
import { RestError } from '../http/rest-error.ts';
import type { Json, JsonOutput } from '../json/json-output.ts';
import { base64Of } from '../json/json-text.ts';
import { andThen, type MaybePromise } from '../maybe-promise.ts';
import { decodeData, type DataFormat } from '../records/data-formats.ts';
import { statusMember } from '../records/record-statuses.ts';
import type { SchemaCodecs } from '../records/schema-codecs.ts';

export interface ShownFormats {
  readonly key: DataFormat;
  readonly value: DataFormat;
  readonly slices: Slices;
  readonly schemas: SchemaCodecs;
}

export function writeEvent(output: JsonOutput, record: ConsumedRecord, id: string, shown: ShownFormats): MaybePromise<void> {
  const { partition, offset, timestamp, headers } = record;
  output.write(`id: ${id}\ndata: {"partition":${partition},"offset":${offset},"timestamp":${timestamp}${statusMember(record)}`);
  return andThen(writeKeyAndValue(output, record, shown), () => {
    const shownHeaders = headers.map(({ key: name, value }) => ({ name, value: value === null ? null : base64Of(value) }));
    output.write(headers.length === 0 ? ',"headers":[]}\n\n' : `,"headers":${JSON.stringify(shownHeaders)}}\n\n`);
  });
}

/** Writes the JSON members for the key and the value, and for their errors or warnings. Each member starts with a comma. */
export function writeKeyAndValue(output: JsonOutput, record: ConsumedRecord, shown: ShownFormats): MaybePromise<void> {
  return andThen(writeData(output, record, 'key', shown), () => writeData(output, record, 'value', shown));
}

function writeData(output: JsonOutput, record: ConsumedRecord, part: RecordPart, shown: ShownFormats): MaybePromise<void> {
  const { slices, schemas } = shown;
  let warning: string | null = null;
  const onViolation = (violation: string): void => void (warning = violation);
  const onDecoded = (json: Json): void => {
    output.write(json);
    if (warning !== null) output.write(`,"${part}_warning":${JSON.stringify(warning)}`);
  };
  const onError = (error: unknown): void => {
    const isTooExpensive = error instanceof ApiError && error.code === 'CONVERSION_FAILED';
    if (!(error instanceof RestError) && !isTooExpensive) throw error;
    output.write(`${JSON.stringify(bytesData(record[part]))},"${part}_error":${JSON.stringify(error.message)}`);
  };
  output.write(part === 'key' ? ',"key":' : ',"value":');
  try {
    const json = decodeData(shown[part], record, part, { describe, slices, schemas, isConfluentRoute: false, onViolation });
    return json instanceof Promise ? json.then(onDecoded, onError) : onDecoded(json);
  } catch (error) {
    return onError(error);
  }
}

function describe(_record: ConsumedRecord, part: string): string {
  return `this ${part}`;
}
