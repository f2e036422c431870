/**
 * Checks LevelDB's write-ahead log and its manifest before LevelDB opens them.
 *
 * LevelDB skips a damaged log record together with the rest of its block, and then deletes the log. The node would forget votes
 * and committed metadata without a word (E2). So one flipped bit is corrected here, and worse damage stops the node while the
 * files are still intact. A wrong correction is unlikely, and every value has a second checksum (`sealed-database.ts`).
 * A torn write is accepted only beyond the length that is known to have been synced (`sync-mark.ts`).
 *
 * Format (LevelDB's log_format): blocks of 32 KiB that hold records. A record is a masked CRC-32C (4 bytes), a length (2), a type
 * (1) and the data; the CRC covers type and data.
 */
import { closeSync, fdatasyncSync, openSync, readdirSync, readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { findFlippedBit, hasUnwrittenSector, singleBitVariants, StorageError, type DamagedFile } from '@jackdaw/log';
import { crc32c } from '@jackdaw/protocol';
import { logFileName, newestLogNumber, readSyncMark, syncMarkFile, type SyncMark } from './sync-mark.ts';

const blockBytes = 32 << 10;
const headerBytes = 7;
const lengthPosition = 4;
const typePosition = 6;
const crcMaskDelta = 0xa282ead8;

/** Throws StorageError: `corrupt` with the file and the position, or `io`. */
export function checkLevelLogs(directory: string, onDamagedFile?: (damage: DamagedFile) => void): void {
  try {
    const mark = readSyncMark(directory);
    const names = readdirSync(directory);
    if (mark !== null) checkFilesExist(directory, names, mark);
    for (const name of names) {
      if (!/^(\d+\.log|MANIFEST-\d+)$/.test(name)) continue;
      const path = join(directory, name);
      const intactBytes = checkLog(directory, path, onDamagedFile);
      if (mark !== null && name === logFileName(mark.logNumber) && intactBytes < mark.syncedBytes)
        throw lostSyncedData(
          directory,
          `${path}: ${mark.syncedBytes} bytes were synced, but only the first ${intactBytes} are intact`,
        );
    }
  } catch (error) {
    if (!(error instanceof Error) || !('code' in error)) throw error;
    // A missing file, or a database that another process is using, is for LevelDB to report.
    if (error.code === 'ENOENT' || error.code === 'EBUSY') return;
    throw new StorageError('io', directory, `cannot open the quorum's database in ${directory}: ${error.message}`, error);
  }
}

/** LevelDB stores its checksums rotated and shifted. */
export function unmaskCrc(masked: number): number {
  const rotated = masked - crcMaskDelta;
  return ((rotated >>> 17) | (rotated << 15)) >>> 0;
}

/** LevelDB would carry on without its log, and without `CURRENT` it would create an empty database and delete the tables. */
function checkFilesExist(directory: string, names: readonly string[], { logNumber }: SyncMark): void {
  if (!names.includes('CURRENT')) throw lostSyncedData(directory, `${join(directory, 'CURRENT')} is missing`);
  // LevelDB deletes a log only after it has created a newer one.
  if (newestLogNumber(names) < logNumber)
    throw lostSyncedData(directory, `${join(directory, logFileName(logNumber))} is missing`);
}

function lostSyncedData(directory: string, problem: string): StorageError {
  const lastResort =
    `If no other voter has the metadata, restore a backup, or remove ${join(directory, syncMarkFile)} ` +
    'to start without the lost changes (keep a copy of the directory)';
  return new StorageError('corrupt', directory, `the quorum's database is damaged: ${problem}. ${lastResort}`);
}

/** Returns the length of the log up to its first torn record. */
function checkLog(directory: string, path: string, onDamagedFile?: (damage: DamagedFile) => void): number {
  const log = readFileSync(path);
  let start = 0;
  for (; start + headerBytes <= log.length; start = nextRecord(log, start)) {
    if (isValid(log, start)) continue;
    const bit = flippedBit(log, start);
    if (bit === null && isTornWrite(log, start)) break;
    if (bit === null) {
      const message = `the quorum's database is damaged: ${path}: its record at ${start} is not what was written`;
      throw new StorageError('corrupt', directory, message);
    }
    const position = start + (bit >>> 3);
    log.writeUInt8(log.readUInt8(position) ^ (1 << (bit & 7)), position);
    writeByte(path, log, position);
    onDamagedFile?.({
      path,
      problem: `a bit has flipped at byte ${position}`,
      consequence: 'the bit is corrected, and nothing is lost',
    });
  }
  return start;
}

function endOfRecord(log: Buffer, start: number): number {
  return start + headerBytes + log.readUInt16LE(start + lengthPosition);
}

/** The last bytes of a block are padding if no header fits there. */
function nextRecord(log: Buffer, start: number): number {
  const end = endOfRecord(log, start);
  const leftBytes = blockBytes - (end % blockBytes);
  return leftBytes < headerBytes ? end + leftBytes : end;
}

function isValid(log: Buffer, start: number, end = endOfRecord(log, start)): boolean {
  return end <= log.length && crc32c(log, start + typePosition, end) === unmaskCrc(log.readUInt32LE(start));
}

/** The one bit, counted from the start of the record, whose flip explains the wrong CRC. */
function flippedBit(log: Buffer, start: number): number | null {
  const lengths = singleBitVariants(log.readUInt16LE(start + lengthPosition), 16);
  const inLength = lengths.findIndex((length) => isValid(log, start, start + headerBytes + length));
  if (inLength >= 0) return lengthPosition * 8 + inLength;
  if (endOfRecord(log, start) > log.length) return null;
  const covered = log.subarray(start + typePosition, endOfRecord(log, start));
  const [crc, stored] = [crc32c(covered), log.readUInt32LE(start)];
  const inCrc = singleBitVariants(stored, 32).findIndex((masked) => unmaskCrc(masked) === crc);
  if (inCrc >= 0) return inCrc;
  const inData = findFlippedBit(covered, unmaskCrc(stored));
  return typeof inData === 'number' ? typePosition * 8 + inData : null;
}

/** Not every write is synced, so after a power cut valid records may follow a torn one. */
function isTornWrite(log: Buffer, start: number): boolean {
  const end = endOfRecord(log, start);
  if (end <= log.length) return hasUnwrittenSector(log.subarray(start, end), start);
  // The file ends early, unless the length is damaged and more records follow.
  for (let at = start + headerBytes; at + headerBytes <= log.length; at++) {
    const type = log.readUInt8(at + typePosition);
    if (type >= 1 && type <= 4 && isValid(log, at)) return hasUnwrittenSector(log.subarray(start, at), start);
  }
  return true;
}

function writeByte(path: string, content: Buffer, position: number): void {
  const file = openSync(path, 'r+');
  try {
    writeSync(file, content, position, 1, position);
    fdatasyncSync(file);
  } finally {
    closeSync(file);
  }
}
