/**
 * Formats a record as a server-sent event. A key or value that is not in the requested format is sent as text or `{"base64":
 * …}` with an error field, so that one such record cannot block the stream permanently.
 */
import type { Slices } from '@jackdaw/base';
import { bytesData, type ConsumedRecord } from '@jackdaw/client';
import { ApiError } from '@jackdaw/http';
import { RestError } from '../http/rest-error.ts';
import { base64Of } from '../json/json-text.ts';
import { decodeData, type DataFormat } from '../records/data-formats.ts';
import { statusMember } from '../records/record-statuses.ts';
import type { SchemaCodecs } from '../records/schema-codecs.ts';

export interface ShownFormats {
  readonly key: DataFormat;
  readonly value: DataFormat;
  readonly slices: Slices;
  readonly schemas: SchemaCodecs;
}

export async function eventText(record: ConsumedRecord, id: string, shown: ShownFormats): Promise<string> {
  const { partition, offset, timestamp, headers } = record;
  const shownHeaders = headers.map(({ key: name, value }) => ({ name, value: value === null ? null : base64Of(value) }));
  const parts = [
    `"partition":${partition},"offset":${offset},"timestamp":${timestamp}${statusMember(record)}`,
    await dataText('key', record, { format: shown.key, shown }),
    await dataText('value', record, { format: shown.value, shown }),
    `"headers":${JSON.stringify(shownHeaders)}`,
  ];
  return `id: ${id}\ndata: {${parts.join(',')}}\n\n`;
}

/** Returns the JSON member for a key or a value, and one for its error or warning if it has one. */
export async function dataText(
  name: 'key' | 'value',
  record: ConsumedRecord,
  { format, shown: { slices, schemas } }: { readonly format: DataFormat; readonly shown: ShownFormats },
): Promise<string> {
  try {
    let warning = '';
    const onViolation = (violation: string): void => void (warning = `,"${name}_warning":${JSON.stringify(violation)}`);
    const source = { what: `this ${name}`, record: 'this record', slices, schemas, isConfluentRoute: false, onViolation };
    const json = await decodeData(format, record, name, source);
    return `"${name}":${json}${warning}`;
  } catch (error) {
    const isTooExpensive = error instanceof ApiError && error.code === 'CONVERSION_FAILED';
    if (!(error instanceof RestError) && !isTooExpensive) throw error;
    return `"${name}":${JSON.stringify(bytesData(record[name]))},"${name}_error":${JSON.stringify(error.message)}`;
  }
}
