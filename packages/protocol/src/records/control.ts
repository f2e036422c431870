/**
 * Encodes and decodes control records, the markers that end a transaction in a partition (KIP-98).
 *
 * A control batch holds one record. Its key is {version int16, type int16}, and a marker's value is {version int16,
 * coordinatorEpoch int32}. Types other than abort and commit appear only in KRaft logs.
 */
import { readInt16, readInt32, writeInt16, writeInt32 } from './big-endian.ts';
import { RecordCursor } from './cursor.ts';
import { encodeBatch } from './encode.ts';
import { batchProducerEpoch, batchProducerId, batchRecordsCount, batchSizeInBytes } from './header.ts';
import { batchHeaderBytes } from './layout.ts';
import { invalidRecord } from './record-errors.ts';

export const controlAbort = 0;
export const controlCommit = 1;

const keyBytes = 4;
const markerValueBytes = 6;

export interface EndTxnMarker {
  producerId: number;
  producerEpoch: number;
  /** True for a commit marker, false for an abort marker. */
  isCommit: boolean;
  /**
   * The epoch of the transaction coordinator that wrote the marker. A marker with an older epoch than one already seen is
   * fenced.
   */
  coordinatorEpoch: number;
}

/** Encodes a control batch with a single end-of-transaction marker. */
export function encodeEndTxnMarker(
  marker: EndTxnMarker & { timestamp: number; leaderEpoch?: number; baseOffset?: number },
): Uint8Array {
  const key = new Uint8Array(keyBytes);
  writeInt16(key, 2, marker.isCommit ? controlCommit : controlAbort);
  const value = new Uint8Array(markerValueBytes);
  writeInt32(value, 2, marker.coordinatorEpoch);
  return encodeBatch({
    records: [{ key, value, timestamp: marker.timestamp }],
    baseOffset: marker.baseOffset ?? 0,
    leaderEpoch: marker.leaderEpoch ?? -1,
    producerId: marker.producerId,
    producerEpoch: marker.producerEpoch,
    isTransactional: true,
    isControl: true,
  });
}

/** Returns the type from a control record's key. Throws `CorruptRecordError`. The caller should ignore unknown types. */
export function controlRecordType(key: Uint8Array | null): number {
  if (key === null || key.length < keyBytes) invalidRecord('a control record key is shorter than 4 bytes');
  const version = readInt16(key, 0);
  if (version < 0) invalidRecord(`a control record key has version ${version}`);
  return readInt16(key, 2);
}

/**
 * Reads the marker from the control batch at `position`, or returns null if its record has another type. Control batches are
 * never compressed. Throws `CorruptRecordError`.
 */
export function readEndTxnMarker(bytes: Uint8Array, position = 0): EndTxnMarker | null {
  // Kafka's compaction keeps an empty control batch if it is the last remaining batch of its producer.
  if (batchRecordsCount(bytes, position) === 0) return null;
  const end = Math.min(position + batchSizeInBytes(bytes, position), bytes.length);
  const cursor = new RecordCursor(bytes, position + batchHeaderBytes, end);
  cursor.advance();
  const type = controlRecordType(cursor.key());
  if (type !== controlAbort && type !== controlCommit) return null;
  const value = cursor.value();
  if (value === null || value.length < markerValueBytes) invalidRecord('an end-transaction marker is shorter than 6 bytes');
  const version = readInt16(value, 0);
  if (version < 0) invalidRecord(`an end-transaction marker has version ${version}`);
  return {
    producerId: batchProducerId(bytes, position),
    producerEpoch: batchProducerEpoch(bytes, position),
    isCommit: type === controlCommit,
    coordinatorEpoch: readInt32(value, 2),
  };
}
