/**
 * The JSON form of a record, shared by the CLI's output and the console's downloads.
 */
import type { ConsumedRecord } from './records.ts';

/** Fields that the record lacks are undefined, so `JSON.stringify` leaves them out. */
export function recordData(record: ConsumedRecord): object {
  return {
    topic: record.topic,
    partition: record.partition,
    offset: record.offset,
    timestamp: record.timestamp,
    timestampType: record.timestampType,
    leaderEpoch: record.leaderEpoch,
    key: bytesData(record.key),
    value: bytesData(record.value),
    deliveryCount: record.deliveryCount,
    status: record.status,
    headers: record.headers.map(({ key, value }) => ({ key, value: bytesData(value) })),
  };
}

/** Returns the bytes as a string, or as {"base64": …} if they are not valid UTF-8. */
export function bytesData(bytes: Uint8Array | null): string | { base64: string } | null {
  if (bytes === null) return null;
  try {
    return strictDecoder.decode(bytes);
  } catch {
    return { base64: Buffer.from(bytes).toString('base64') };
  }
}

/** Keeps a leading byte-order mark, because it is part of the value. */
const strictDecoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
