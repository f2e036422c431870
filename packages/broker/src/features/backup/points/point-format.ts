/**
 * The format of a restore point, which is one object:
 *
 *     magic int32 | version int16 | header | CRC-32C of all bytes before it
 *     bundles | partitions, with their extents and, in version 2, their arrival marks
 *     the encrypted metadata snapshot
 *     CRC-32C of all bytes before it
 *
 * The header can be read by itself. The catalog has only ids, offsets and sizes, so the brokers can continue a backup after the
 * key has changed. The encryption authenticates everything before the snapshot.
 */
import { Slices, type EventLoop, type Randomness } from '@jackdaw/base';
import type { ArrivalMark } from '@jackdaw/log';
import { crc32c, ProtocolError, Reader, Writer } from '@jackdaw/protocol';
import { backupDamaged, BackupError } from './backup-error.ts';
import type { BackupKey } from './backup-key.ts';
import type { Bundle, Extent, PartitionBackup } from './catalog.ts';

export interface PointHeader {
  /** The points of a backup are numbered from 1. */
  readonly sequence: number;
  /** The wall-clock time by which the point's partition offsets had all been recorded. */
  readonly timeMs: number;
  readonly clusterId: string;
  /** How often the metadata quorum has been recovered after losing its majority. Never decreases from one point to the next. */
  readonly quorumGeneration: number;
  readonly keyId: string;
  readonly topics: number;
  readonly partitions: number;
  /** The size of one copy of all record batches. */
  readonly sizeBytes: number;
}

export interface RestorePoint {
  readonly header: PointHeader;
  readonly bundles: readonly Bundle[];
  readonly partitions: readonly PartitionBackup[];
  /** Returns the body of a metadata snapshot. Throws BackupError. */
  readonly openMetadata: (key: BackupKey) => Uint8Array;
}

export interface PointContent {
  readonly header: PointHeader;
  readonly partitions: readonly PartitionBackup[];
  readonly metadata: Uint8Array;
}

export const maxHeaderBytes = 1024;
/** "JDRP" */
const magic = 0x4a44_5250;
const firstVersion = 1;
/** Written only if a partition has arrival marks, which needs `jackdaw.version` 8. Release 0.8.0 can read every other point. */
const arrivalsVersion = 2;
const versionPosition = 4;
const crcBytes = 4;
const maxClusterIdLength = 256;

/** Encodes a restore point in time slices, so the caller must not modify `partitions` until the promise resolves. */
export async function encodePoint(
  { header, partitions, metadata }: PointContent,
  key: BackupKey,
  platform: EventLoop & { readonly random: Randomness },
): Promise<Buffer> {
  const slices = new Slices('restore point', platform);
  const version = partitions.some(({ arrivalMarks }) => arrivalMarks.length > 0) ? arrivalsVersion : firstVersion;
  const indexes = new Map<Bundle, number>();
  const ofBundles = new Writer();
  const ofPartitions = new Writer();
  const indexOf = (bundle: Bundle): number => {
    const known = indexes.get(bundle);
    if (known !== undefined) return known;
    ofBundles.int64(bundle.sequence);
    ofBundles.int64(bundle.id);
    ofBundles.int32(bundle.sizeBytes);
    return indexes.set(bundle, indexes.size).size - 1;
  };
  ofPartitions.int32(partitions.length);
  for (const partition of partitions) {
    if (slices.isOver) await new Promise<void>(slices.next);
    writePartition(ofPartitions, partition, indexOf);
    if (version === arrivalsVersion) writeArrivalMarks(ofPartitions, partition.arrivalMarks);
  }
  const start = new Writer();
  writeHeader(start, header, version);
  start.uint32(crc32c(start.toBytes()));
  start.int32(indexes.size);
  const clear = Buffer.concat([start.toBytes(), ofBundles.toBytes(), ofPartitions.toBytes()]);
  const bytes = Buffer.concat([clear, key.seal(metadata, clear, platform.random), Buffer.alloc(crcBytes)]);
  bytes.writeUInt32BE(crc32c(bytes, 0, bytes.length - crcBytes), bytes.length - crcBytes);
  return bytes;
}

/** Decodes the first `maxHeaderBytes` of a point. Throws BackupError. */
export function decodePointHeader(bytes: Uint8Array, sequence: number): PointHeader {
  try {
    return readHeader(bytes, new Reader(bytes), sequence);
  } catch (error) {
    throw error instanceof ProtocolError ? backupDamaged(`restore point ${sequence} has a malformed header`) : error;
  }
}

/** Rejects with BackupError. */
export async function decodePoint(bytes: Buffer, sequence: number, loop: EventLoop): Promise<RestorePoint> {
  const header = decodePointHeader(bytes, sequence);
  const body = bytes.subarray(0, -crcBytes);
  if (crc32c(body) !== bytes.readUInt32BE(body.length)) throw backupDamaged(`restore point ${sequence} fails its checksum`);
  const slices = new Slices('restore point', loop);
  const reader = new Reader(body);
  const bundles: Bundle[] = [];
  const partitions: PartitionBackup[] = [];
  try {
    readHeader(body, reader, sequence);
    const hasArrivals = body.readInt16BE(versionPosition) === arrivalsVersion;
    for (let left = reader.int32(); left > 0; left--) {
      bundles.push({ sequence: reader.int64(), id: reader.int64(), sizeBytes: reader.int32() });
    }
    for (let left = reader.int32(); left > 0; left--) {
      if (slices.isOver) await new Promise<void>(slices.next);
      partitions.push({ ...readPartition(reader, bundles), arrivalMarks: hasArrivals ? readArrivalMarks(reader) : [] });
    }
  } catch (error) {
    throw error instanceof ProtocolError ? backupDamaged(`restore point ${sequence} is malformed`) : error;
  }
  const { position } = reader;
  const openMetadata = (key: BackupKey): Uint8Array => {
    if (key.id !== header.keyId) {
      const problem = `restore point ${sequence} was encrypted with key ${header.keyId}, but the given key is ${key.id}`;
      throw new BackupError('WRONG_KEY', problem, 'use the jackdaw.backup.encryption.key that the cluster had at that time');
    }
    const metadata = key.open(body.subarray(position), body.subarray(0, position));
    if (metadata === null) throw backupDamaged(`restore point ${sequence} has been altered`);
    return metadata;
  };
  return { header, bundles, partitions, openMetadata };
}

function writeHeader(writer: Writer, header: PointHeader, version: number): void {
  writer.int32(magic);
  writer.int16(version);
  writer.int64(header.sequence);
  writer.int64(header.timeMs);
  writer.string(header.clusterId.slice(0, maxClusterIdLength));
  writer.int32(header.quorumGeneration);
  writer.string(header.keyId);
  writer.int32(header.topics);
  writer.int32(header.partitions);
  writer.int64(header.sizeBytes);
}

function readHeader(bytes: Uint8Array, reader: Reader, sequence: number): PointHeader {
  if (reader.int32() !== magic) throw backupDamaged(`the object of restore point ${sequence} is not a restore point`);
  const found = reader.int16();
  const header = {
    sequence: reader.int64(),
    timeMs: reader.int64(),
    clusterId: reader.string(),
    quorumGeneration: reader.int32(),
    keyId: reader.string(),
    topics: reader.int32(),
    partitions: reader.int32(),
    sizeBytes: reader.int64(),
  };
  const crc = crc32c(bytes, 0, reader.position);
  if (reader.uint32() !== crc) throw backupDamaged(`restore point ${sequence} fails its checksum`);
  if (header.sequence !== sequence) throw backupDamaged(`the object of restore point ${sequence} holds point ${header.sequence}`);
  if (found === firstVersion || found === arrivalsVersion) return header;
  const problem = `restore point ${sequence} has format ${found}, but this release reads only up to format ${arrivalsVersion}`;
  throw new BackupError('NEWER_BACKUP', problem, 'use the release that made the backup, or a later one');
}

function writePartition(writer: Writer, backup: PartitionBackup, indexOf: (bundle: Bundle) => number): void {
  writer.uuid(backup.topicId);
  writer.unsignedVarint(backup.partition);
  writer.int32(backup.leaderEpoch);
  writer.int64(backup.startOffset);
  writer.boolean(backup.mayBeCompacted);
  writer.int64(backup.extents[0]?.baseOffset ?? backup.startOffset);
  writer.unsignedVarint(backup.extents.length);
  for (const extent of backup.extents) {
    writer.int64(extent.endOffset);
    writer.int32(extent.lastEpoch);
    writer.uint32(extent.lastBatchCrc);
    writer.unsignedVarint(indexOf(extent.bundle));
    writer.unsignedVarint(extent.position);
    writer.unsignedVarint(extent.sizeBytes);
    writer.uint32(extent.crc);
    writer.unsignedVarint(extent.level);
  }
}

function readPartition(reader: Reader, bundles: readonly Bundle[]): Omit<PartitionBackup, 'arrivalMarks'> {
  const [topicId, partition, leaderEpoch, startOffset] = [reader.uuid(), reader.unsignedVarint(), reader.int32(), reader.int64()];
  const mayBeCompacted = reader.boolean();
  const firstOffset = reader.int64();
  const extents: Extent[] = [];
  for (let left = reader.unsignedVarint(); left > 0; left--) {
    extents.push({
      baseOffset: extents.at(-1)?.endOffset ?? firstOffset,
      endOffset: reader.int64(),
      lastEpoch: reader.int32(),
      lastBatchCrc: reader.uint32(),
      bundle: readBundle(reader, bundles),
      position: reader.unsignedVarint(),
      sizeBytes: reader.unsignedVarint(),
      crc: reader.uint32(),
      level: reader.unsignedVarint(),
    });
  }
  return { topicId, partition, leaderEpoch, startOffset, mayBeCompacted, extents };
}

function writeArrivalMarks(writer: Writer, marks: readonly ArrivalMark[]): void {
  writer.unsignedVarint(marks.length);
  for (const { offset, timeMs } of marks) {
    writer.int64(offset);
    writer.int64(timeMs);
  }
}

function readArrivalMarks(reader: Reader): ArrivalMark[] {
  const marks: ArrivalMark[] = [];
  for (let left = reader.unsignedVarint(); left > 0; left--) marks.push({ offset: reader.int64(), timeMs: reader.int64() });
  return marks;
}

function readBundle(reader: Reader, bundles: readonly Bundle[]): Bundle {
  const bundle = bundles[reader.unsignedVarint()];
  if (bundle === undefined) throw new ProtocolError('an extent refers to a bundle that is not listed');
  return bundle;
}
