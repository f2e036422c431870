/**
 * Reads the metadata of a KRaft-mode Kafka cluster from its files: the latest snapshot (KIP-630), then the log from the
 * snapshot's end offset.
 *
 * Any missing or corrupt data is an error, because a skipped record could be the one that deleted a user.
 */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import {
  batchBaseOffset,
  batchCodec,
  batchLastOffset,
  batchMagic,
  batchMaxTimestamp,
  codecNone,
  CorruptRecordError,
  decodeRecords,
  isControlBatch,
  ProtocolError,
  Reader,
  type Codecs,
  type DecodedRecord,
} from '@jackdaw/protocol';
import { CommandError } from '../failure.ts';
import { readSegment, type SegmentBatch } from '../segment-file.ts';

export interface KafkaRecord {
  readonly type: number;
  readonly version: number;
  /** Positioned at the record's first field. */
  readonly reader: Reader;
}

export interface MetadataRead {
  readonly files: readonly string[];
  /** The timestamp of the last batch. Later changes are not in these files. */
  readonly writtenMs: number;
}

interface MetadataFile {
  readonly path: string;
  readonly isSnapshot: boolean;
  /** A segment's base offset or a snapshot's end offset. Null for a snapshot whose file name does not contain the offset. */
  readonly offset: number | null;
}

type OnRecord = (record: KafkaRecord) => void;

const partitionName = '__cluster_metadata-0';
/** Kafka's ControlRecordType. */
const controlTypes = { leaderChange: 2, snapshotHeader: 3, snapshotFooter: 4 } as const;
/** The frame version that starts every metadata record (see Kafka's `AbstractApiMessageSerde`). */
const frameVersion = 1;
const inputHint = `specify a Kafka controller's ${partitionName} directory, or the latest *.checkpoint file in it`;
const recopyHint = 'copy the files again, or copy them from another controller';
/** No codecs are needed: Kafka does not compress its metadata, and compressed batches are rejected. */
const noCodecs = {} as Codecs;

/**
 * Calls `onRecord` for each metadata record in the given files or directories. Throws CommandError, including when `onRecord`
 * throws a ProtocolError.
 */
export function readKafkaMetadata(paths: readonly string[], onRecord: OnRecord): MetadataRead {
  const all = paths
    .flatMap((path) => reading(path, () => filesAt(path).map(identify)))
    .sort((a, b) => (a.offset ?? -1) - (b.offset ?? -1));
  const snapshot = all.findLast(({ isSnapshot }) => isSnapshot);
  const unnamed = all.find(({ offset }) => offset === null);
  if (unnamed !== undefined && all.length > 1) {
    throw failure(
      unnamed.path,
      "the snapshot's file name does not include its end offset",
      'specify only this file, or restore its original name',
    );
  }
  const position = { nextOffset: snapshot?.offset ?? 0, writtenMs: 0 };
  const segments = all.filter(({ isSnapshot }) => !isSnapshot);
  const first = segments.findLastIndex(({ offset }) => (offset ?? 0) <= position.nextOffset);
  const needed = segments.slice(Math.max(0, first));
  if (snapshot !== undefined) position.writtenMs = readSnapshot(snapshot.path, onRecord);
  for (const { path } of needed) readLog(path, position, onRecord);
  const files = [...(snapshot === undefined ? [] : [snapshot]), ...needed].map(({ path }) => path);
  return { files, writtenMs: position.writtenMs };
}

function filesAt(path: string): string[] {
  if (!statSync(path).isDirectory()) return [path];
  if (existsSync(join(path, partitionName))) return filesAt(join(path, partitionName));
  const files = readdirSync(path)
    .filter((name) => /^\d{20}(-\d{10}\.checkpoint|\.log)$/.test(name))
    .map((name) => join(path, name))
    // A newly rolled segment is empty until the next record is written.
    .filter((file) => !file.endsWith('.log') || statSync(file).size > 0);
  if (files.length === 0)
    throw failure(path, 'it contains no snapshot (*.checkpoint) and no segment (*.log) with records', inputHint);
  return files;
}

/** Classifies a file as a snapshot or a segment by its first batch, because copied files may have been renamed. */
function identify(path: string): MetadataFile {
  if (!statSync(path).isFile()) throw failure(path, 'it is neither a file nor a directory', inputHint);
  const first: SegmentBatch[] = [];
  try {
    readSegment(path, Infinity, (batch) => first.push(batch) === 0);
  } catch (error) {
    if (!(error instanceof CorruptRecordError)) throw error;
  }
  const [batch] = first;
  if (batch === undefined || batchMagic(batch.bytes, 0) !== 2) {
    throw failure(path, `its ${statSync(path).size} bytes do not start with a Kafka record batch`, inputHint);
  }
  if (!batch.hasValidCrc) throw damagedAt(path, 0);
  const type = controlTypeOf(path, batch);
  if (type === controlTypes.snapshotHeader) {
    const named = /^(\d{20})-\d{10}\.checkpoint$/.exec(basename(path));
    return { path, isSnapshot: true, offset: named === null ? null : Number(named[1]) };
  }
  const offset = batchBaseOffset(batch.bytes, 0);
  // A metadata log always starts with the first leader's LeaderChange record.
  if (offset === 0 && type !== controlTypes.leaderChange) throw notMetadata(path);
  return { path, isSnapshot: false, offset };
}

/** Replays a snapshot's records and returns the timestamp of its last batch. */
function readSnapshot(path: string, onRecord: OnRecord): number {
  const last = { type: null as number | null, writtenMs: 0 };
  eachBatchOf(path, (batch) => {
    last.type = controlTypeOf(path, batch);
    last.writtenMs = batchMaxTimestamp(batch.bytes, 0);
    if (last.type === null) for (const record of recordsOf(path, batch)) onRecord(unframed(path, record));
  });
  if (last.type !== controlTypes.snapshotFooter) throw failure(path, 'the snapshot is truncated: it has no footer', recopyHint);
  return last.writtenMs;
}

function readLog(path: string, position: { nextOffset: number; writtenMs: number }, onRecord: OnRecord): void {
  eachBatchOf(path, (batch) => {
    const { bytes } = batch;
    const { nextOffset } = position;
    if (batchLastOffset(bytes, 0) < nextOffset) return;
    const records = isControlBatch(bytes, 0) ? [] : recordsOf(path, batch).filter(({ offset }) => offset >= nextOffset);
    const framed = records.map((record) => unframed(path, record));
    const baseOffset = batchBaseOffset(bytes, 0);
    if (baseOffset > nextOffset) {
      throw failure(path, `offsets ${nextOffset} to ${baseOffset - 1} are missing from the files`, inputHint);
    }
    for (const record of framed) onRecord(record);
    position.nextOffset = batchLastOffset(bytes, 0) + 1;
    position.writtenMs = batchMaxTimestamp(bytes, 0);
  });
}

function eachBatchOf(path: string, onBatch: (batch: SegmentBatch) => void): void {
  let reached = 0;
  const { validBytes, trailingBytes } = reading(path, () => {
    try {
      return readSegment(path, Infinity, (batch) => {
        if (!batch.hasValidCrc) throw damagedAt(path, batch.position);
        onBatch(batch);
        reached = batch.position + batch.bytes.length;
        return true;
      });
    } catch (error) {
      if (!(error instanceof CorruptRecordError || error instanceof ProtocolError)) throw error;
      throw failure(path, `the batch at byte ${reached} cannot be read: ${error.message}`, recopyHint);
    }
  });
  if (trailingBytes === 0) return;
  throw failure(
    path,
    `it is truncated: the last ${trailingBytes} bytes, from byte ${validBytes}, are not a complete batch`,
    recopyHint,
  );
}

/** Returns the batch's control record type, or null for a data batch. */
function controlTypeOf(path: string, batch: SegmentBatch): number | null {
  if (!isControlBatch(batch.bytes, 0)) return null;
  // The key is an int16 version followed by an int16 type.
  const key = recordsOf(path, batch)[0]?.key;
  if (key?.length !== 4) throw notMetadata(path);
  return new Reader(key, 2).int16();
}

function recordsOf(path: string, { bytes }: SegmentBatch): DecodedRecord[] {
  if (batchCodec(bytes, 0) !== codecNone) throw notMetadata(path);
  return decodeRecords(bytes, noCodecs, { maxDecompressedBytes: 0 });
}

function unframed(path: string, { key, value }: DecodedRecord): KafkaRecord {
  if (key !== null || value?.[0] !== frameVersion) throw notMetadata(path);
  const reader = new Reader(value, 1);
  return { type: reader.unsignedVarint(), version: reader.unsignedVarint(), reader };
}

/** Runs `read` and converts file system and corrupt-record errors into a CommandError that names the file. */
function reading<T>(path: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (error instanceof CorruptRecordError) throw failure(path, error.message, recopyHint);
    if (error instanceof CommandError || !(error instanceof Error && 'syscall' in error)) throw error;
    const isMissing = 'code' in error && error.code === 'ENOENT';
    throw failure(path, isMissing ? 'no such file or directory' : error.message, inputHint);
  }
}

function damagedAt(path: string, position: number): CommandError {
  return failure(path, `the batch at byte ${position} is corrupt: checksum mismatch`, recopyHint);
}

function notMetadata(path: string): CommandError {
  return failure(path, "it contains a topic's records, not Kafka metadata", inputHint);
}

function failure(path: string, problem: string, hint: string): CommandError {
  return new CommandError('INVALID_METADATA_FILE', `${path}: ${problem}`, { hint });
}
