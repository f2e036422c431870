/**
 * The control record that ends the copied part of a mirrored partition.
 *
 * Its batch has a reserved producer id, which makes every replica forget the source cluster's producers. Its value is {version
 * int16, tag int32}. Clients skip it, like every control record of an unknown type.
 */
import { readInt32, writeInt16, writeInt32 } from './big-endian.ts';
import { controlRecordType } from './control.ts';
import { RecordCursor } from './cursor.ts';
import { encodeBatch } from './encode.ts';
import { batchRecordsCount, batchSizeInBytes } from './header.ts';
import { batchHeaderBytes } from './layout.ts';

/** The control record type that marks the end of mirroring. It is far above Kafka's own types, to avoid collisions. */
const controlMirrorEnd = 0x4a4d;
const keyBytes = 4;
const valueBytes = 6;

export interface MirrorEnd {
  readonly producerId: number;
  /**
   * Identifies the topic that wrote this record. If the source was itself a promoted mirror, its end record is copied too, and
   * has a different tag.
   */
  readonly tag: number;
  readonly timestamp: number;
  readonly leaderEpoch: number;
  readonly baseOffset: number;
}

export function encodeMirrorEnd({ producerId, tag, timestamp, leaderEpoch, baseOffset }: MirrorEnd): Uint8Array {
  const key = new Uint8Array(keyBytes);
  writeInt16(key, 2, controlMirrorEnd);
  const value = new Uint8Array(valueBytes);
  writeInt32(value, 2, tag);
  return encodeBatch({
    records: [{ key, value, timestamp }],
    baseOffset,
    leaderEpoch,
    producerId,
    producerEpoch: 0,
    isControl: true,
  });
}

/** Returns the tag of the control batch's record, or null if the record has another type. Throws `CorruptRecordError`. */
export function readMirrorEndTag(batch: Uint8Array): number | null {
  if (batchRecordsCount(batch, 0) === 0) return null;
  const cursor = new RecordCursor(batch, batchHeaderBytes, Math.min(batchSizeInBytes(batch, 0), batch.length));
  cursor.advance();
  const value = controlRecordType(cursor.key()) === controlMirrorEnd ? cursor.value() : null;
  return value === null || value.length < valueBytes ? null : readInt32(value, 2);
}
