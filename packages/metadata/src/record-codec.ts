/**
 * Serializes metadata records. Each is framed as in Kafka's `MetadataRecordSerde` (frame version, type, version, body).
 *
 * A Raft entry's payload is a format byte followed by length-prefixed frames, and is applied atomically. An unknown format,
 * type or version comes from a newer release. Guessing could corrupt the cluster's state, so the node fails to start (F15).
 */

import { decodeWhole, ProtocolError, Reader, writeBody, Writer, type MessageSchema } from '@jackdaw/protocol';
import { expectDefined, type RaftIndex, type Term } from '@jackdaw/base';
import { finish, type Steps } from './steps.ts';
import { recordsOf } from './image-records.ts';
import { MetadataImage } from './image.ts';
import { recordTables, type MetadataRecord, type RecordType } from './records.ts';

/** Thrown if the metadata log contains data that this build cannot read. The node must not start. */
export class MetadataFormatError extends Error {
  override readonly name = 'MetadataFormatError';
}

const payloadFormat = 1;
const frameVersion = 1;
const recordsInStep = 10;

const tables: Readonly<Record<RecordType, MessageSchema>> = recordTables;
const typeByKey = new Map((Object.keys(recordTables) as RecordType[]).map((type) => [tables[type].key, type]));
/** These writers can be shared, because encoding is synchronous and returns copies. */
const frameWriter = new Writer();
const payloadWriter = new Writer();

/** Encodes records as the payload of one Raft entry. */
export function encodeRecordBatch(records: readonly MetadataRecord[]): Uint8Array {
  return joinFrames(records.map(encodeRecord));
}

/** Joins already encoded records into the payload of one Raft entry. */
export function joinFrames(frames: readonly Uint8Array[]): Uint8Array {
  payloadWriter.reset();
  payloadWriter.unsignedVarint(payloadFormat);
  for (const frame of frames) payloadWriter.compactByteString(frame);
  return payloadWriter.toBytes();
}

/** The records of an entry's payload, in order. Throws {@link MetadataFormatError} when they cannot be read. */
export function decodeRecordBatch(payload: Uint8Array): MetadataRecord[] {
  return wrapFormatErrors(() => {
    const reader = new Reader(payload);
    const format = reader.unsignedVarint();
    if (format !== payloadFormat) throw new MetadataFormatError(`unknown format ${format} of a metadata log entry`);
    const records: MetadataRecord[] = [];
    while (reader.position < payload.length) records.push(decodeRecord(reader.compactByteString()));
    return records;
  });
}

/** Encodes one record with Kafka's framing. */
export function encodeRecord(record: MetadataRecord): Uint8Array {
  const table = tables[record.type];
  frameWriter.reset();
  frameWriter.unsignedVarint(frameVersion);
  frameWriter.unsignedVarint(expectDefined(table.key, `${table.name} has no number`));
  // Always write the latest version.
  const version = table.versions[1];
  frameWriter.unsignedVarint(version);
  writeBody(table, version, { writer: frameWriter, draft: record });
  return frameWriter.toBytes();
}

export function decodeRecord(frame: Uint8Array): MetadataRecord {
  return wrapFormatErrors(() => {
    const reader = new Reader(frame);
    const frameFormat = reader.unsignedVarint();
    if (frameFormat !== frameVersion) throw new MetadataFormatError(`unknown frame version ${frameFormat} of a metadata record`);
    const key = reader.unsignedVarint();
    const version = reader.unsignedVarint();
    const type = typeByKey.get(key);
    if (type === undefined) throw new MetadataFormatError(`unknown metadata record type ${key}`);
    const table = tables[type];
    if (version < table.versions[0] || version > table.versions[1]) {
      throw new MetadataFormatError(`unknown version ${version} of the metadata record ${type}`);
    }
    return { type, ...(decodeWhole(table, version, reader) as object) } as MetadataRecord;
  });
}

/** Encodes the image as the body of a Raft snapshot. */
export function encodeSnapshot(image: MetadataImage): Uint8Array {
  return finish(encodeSnapshotInSteps(image));
}

/** Like `encodeSnapshot`, but in steps of under a millisecond. The image must not change between steps. */
export function* encodeSnapshotInSteps(image: MetadataImage): Steps<Uint8Array> {
  const writer = new Writer();
  writer.unsignedVarint(payloadFormat);
  let count = 0;
  for (const record of recordsOf(image)) {
    writer.compactByteString(encodeRecord(record));
    if (++count % recordsInStep === 0) yield;
  }
  return writer.toBytes();
}

/** Decodes a snapshot taken at entry `at`. */
export function decodeSnapshot(payload: Uint8Array, at: { index: RaftIndex; term: Term }): MetadataImage {
  return MetadataImage.fromRecords(decodeRecordBatch(payload), at);
}

function wrapFormatErrors<T>(decode: () => T): T {
  try {
    return decode();
  } catch (cause) {
    if (cause instanceof ProtocolError) throw new MetadataFormatError('a metadata record cannot be read', { cause });
    throw cause;
  }
}
