/**
 * The batch that goes to a target: always the same for the same note and records, also when another leader makes it.
 */
import { utf8Encode, type Offset } from '@jackdaw/base';
import {
  codecGzip,
  codecNone,
  encodeBatch,
  type CodecId,
  type Codecs,
  type RecordHeader,
  type RecordToWrite,
} from '@jackdaw/protocol';
import type { RoundNote, Shipment } from './notes.ts';
import { attemptHeader, attemptOf, scheduleHeaders } from './plan-record.ts';
import type { StoredRecord } from './stored-record.ts';

/** The partition where records waited. */
export interface DeadLetterOrigin {
  readonly topic: string;
  readonly partition: number;
  readonly isRetry: boolean;
}

export interface ComposedFrom {
  readonly records: ReadonlyMap<Offset, StoredRecord>;
  readonly origin: DeadLetterOrigin;
  /** Of a batch, as the target takes it. */
  readonly maxBytes: number;
  readonly codecs: Codecs;
}

export function compose(
  { producerId, atMs }: Pick<RoundNote, 'producerId' | 'atMs'>,
  { offsets, baseSequence, reasons }: Shipment,
  from: ComposedFrom,
): Uint8Array {
  const encode = (withContent: boolean, codec: CodecId): Uint8Array => {
    const records = offsets.map((offset, index) => recordFor(offset, { reason: reasons?.[index], withContent, atMs, from }));
    return encodeBatch({ records, producerId, producerEpoch: 0, baseSequence, codec }, from.codecs);
  };
  const batch = encode(true, codecNone);
  if (batch.length <= from.maxBytes) return batch;
  // It may have come compressed, and fits only so.
  const packed = encode(true, codecGzip);
  // Of a dead letter that no topic takes, it is at least known that it is there.
  return packed.length <= from.maxBytes || reasons === undefined ? packed : encode(false, codecGzip);
}

function recordFor(
  offset: Offset,
  how: { readonly reason: string | undefined; readonly withContent: boolean; readonly atMs: number; readonly from: ComposedFrom },
): RecordToWrite {
  const { reason, withContent, atMs: timestamp, from } = how;
  const { key = null, value = null, headers = [], omitted } = from.records.get(offset) ?? {};
  if (reason === undefined) return { key, value, timestamp, headers: headersOf(headers, from.origin) };
  const message = omitted === undefined ? reason : `${reason} Its content is omitted: ${omitted.reason}.`;
  const why = deadLetterHeaders({ offset, message, attempts: attemptOf(headers) }, from.origin);
  // Consumers of a dead-letter topic trust these headers, so only the broker's own may arrive.
  const kept = headers.filter((header) => !header.key.startsWith('__dlq.'));
  return withContent
    ? { key, value, timestamp, headers: [...kept, ...why] }
    : { key: null, value: null, timestamp, headers: why };
}

/** At most, with room for the batch around it. */
export function sizeOf({ key, value, headers = [] }: Pick<RecordToWrite, 'key' | 'value' | 'headers'>): number {
  const fixedBytes = 120;
  const ofHeaders = headers.reduce((sum, header) => sum + 3 * header.key.length + (header.value?.length ?? 0) + 10, 0);
  return fixedBytes + (key?.length ?? 0) + (value?.length ?? 0) + ofHeaders;
}

function headersOf(headers: readonly RecordHeader[], { isRetry }: DeadLetterOrigin): RecordHeader[] {
  const kept = headers.filter(({ key }) => !scheduleHeaders.has(key) && (key !== attemptHeader || !isRetry));
  if (!isRetry) return kept;
  return [...kept, { key: attemptHeader, value: utf8Encode(String(attemptOf(headers) + 1)) }];
}

/** As Kafka names them for share groups (KIP-1191); there is no group here. */
function deadLetterHeaders(
  { offset, message, attempts }: { readonly offset: Offset; readonly message: string; readonly attempts: number },
  { topic, partition, isRetry }: DeadLetterOrigin,
): RecordHeader[] {
  const count = isRetry ? { 'delivery.count': attempts + 1 } : {};
  return Object.entries({ topic, partition, offset, ...count, message }).map(([name, value]) => {
    return { key: `__dlq.errors.${name}`, value: utf8Encode(String(value)) };
  });
}
