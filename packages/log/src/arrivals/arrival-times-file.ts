/**
 * Reads and writes `.jackdaw-arrival-times`, which exists only if the log has had a late batch. Leaders send the same bytes to
 * their followers.
 *
 *     version uint8 | (offset float64 | time in ms float64)* | CRC-32C of all bytes before it uint32
 */
import { crc32c } from '@jackdaw/protocol';
import { join } from 'node:path';
import { readSmallFile } from '../disk/fs.ts';
import { replaceContent } from '../files/checkpoint-file.ts';
import type { DamageListener } from '../files/damaged-file.ts';
import { arrivalTimesFile } from '../files/file-names.ts';
import type { PartitionDirectory } from '../files/partition-directory.ts';
import { ArrivalTimes, type ArrivalMark } from './arrival-times.ts';

const version = 1;
const markBytes = 16;
const overheadBytes = 5;

export function encodeArrivalMarks(marks: readonly ArrivalMark[]): Uint8Array {
  const bytes = Buffer.alloc(overheadBytes + marks.length * markBytes);
  let position = bytes.writeUInt8(version);
  for (const { offset, timeMs } of marks) position = bytes.writeDoubleBE(timeMs, bytes.writeDoubleBE(offset, position));
  bytes.writeUInt32BE(crc32c(bytes, 0, position), position);
  return bytes;
}

/** Returns null if the bytes are corrupt. */
export function decodeArrivalMarks(bytes: Uint8Array): ArrivalMark[] | null {
  if (bytes[0] !== version || bytes.length % markBytes !== overheadBytes) return null;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  if (view.getUint32(bytes.length - 4) !== crc32c(bytes, 0, bytes.length - 4)) return null;
  return Array.from({ length: (bytes.length - overheadBytes) / markBytes }, (_, i) => ({
    offset: view.getFloat64(1 + i * markBytes),
    timeMs: view.getFloat64(9 + i * markBytes),
  }));
}

/** Throws StorageError. */
export function loadArrivalTimes({ fs, path: directory }: PartitionDirectory, onDamagedFile?: DamageListener): ArrivalTimes {
  const path = join(directory, arrivalTimesFile);
  const stat = fs.stat(path);
  if (stat === null) return new ArrivalTimes();
  const marks = decodeArrivalMarks(readSmallFile(fs, path) ?? new Uint8Array(0));
  if (marks !== null) return new ArrivalTimes(marks);
  onDamagedFile?.({
    path,
    problem: 'its checksum does not match',
    consequence: 'records with old timestamps may be kept longer, because retention counts from when the file was last written',
    outcome: 'repaired',
  });
  const arrivals = new ArrivalTimes();
  arrivals.adopt([{ offset: 0, timeMs: stat.modifiedMs }]);
  return arrivals;
}

/** Replaces the file durably. Only one write may be in progress. Rejects with StorageError. */
export async function writeArrivalTimes(arrivals: ArrivalTimes, directory: PartitionDirectory): Promise<void> {
  const { marks } = arrivals;
  await replaceContent(directory.fs, join(directory.path, arrivalTimesFile), encodeArrivalMarks(marks));
  await directory.makeListingDurable();
  arrivals.onSaved(marks);
}
