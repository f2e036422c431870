/**
 * Verifies LevelDB's write-ahead log and manifest before LevelDB opens them.
 *
 * LevelDB skips a corrupt log record and the rest of its block, and then deletes the log. The node would silently lose votes
 * and committed metadata (E2). A single flipped bit is therefore corrected here, and worse corruption stops the node while the
 * files are still untouched. A record has at most 32 KiB, which makes a wrong correction unlikely. A
 * torn write is accepted only beyond the length that is known to have been synced (`sync-mark.ts`).
 *
 * Format (LevelDB's log_format): 32 KiB blocks of records. A record is a masked CRC-32C (4 bytes), a length (2), a type (1) and
 * the data. The CRC covers the type and the data.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { hasUnwrittenSector, sectorBytes, singleBitVariants, StorageError, type DamagedFile } from '@jackdaw/log';
import { crc32c } from '@jackdaw/protocol';
import { correctBit, findBitForMaskedCrc, unmaskCrc } from './level-checksums.ts';
import { parseManifest, type Manifest } from './level-manifest.ts';
import { logFileName, newestLogNumber, readSyncMark, syncMarkFile, type SyncMark } from './sync-mark.ts';

const blockBytes = 32 << 10;
const headerBytes = 7;
const lengthPosition = 4;
const typePosition = 6;
const fullRecord = 1;
const lastFragment = 4;

/** Returns the current manifest, if there is one. Throws StorageError: `corrupt` with the file and the position, or `io`. */
export function checkLevelLogs(directory: string, onDamagedFile?: (damage: DamagedFile) => void): Manifest | null {
  try {
    const mark = readSyncMark(directory);
    const names = readdirSync(directory);
    const current = names.includes('CURRENT') ? readFileSync(join(directory, 'CURRENT'), 'utf8').trim() : null;
    checkCurrent(directory, names, current);
    if (mark !== null) checkNewestLog(directory, names, mark);
    let manifest: Manifest | null = null;
    for (const name of names) {
      if (!/^(\d+\.log|MANIFEST-\d+)$/.test(name)) continue;
      const path = join(directory, name);
      const intact = checkLog(directory, path, unsyncedFrom(name, mark), onDamagedFile);
      const intactBytes = intact.length;
      if (name === current) manifest = parseManifest(recordsOf(intact));
      if (mark !== null && name === logFileName(mark.logNumber) && intactBytes < mark.syncedBytes)
        throw lostSyncedData(
          directory,
          `${path}: ${mark.syncedBytes} bytes were synced, but only the first ${intactBytes} are intact`,
        );
    }
    if (mark !== null && manifest !== null) checkOldestLog(directory, names, manifest);
    return manifest;
  } catch (error) {
    if (!(error instanceof Error) || !('code' in error)) throw error;
    // A missing file, or a database that another process is using, is for LevelDB to report.
    if (error.code === 'ENOENT' || error.code === 'EBUSY') return null;
    throw new StorageError('io', directory, `cannot open the quorum's database in ${directory}: ${error.message}`, error);
  }
}

/**
 * Throws if an existing database has lost its `CURRENT` file, because LevelDB would then create an empty database and delete the
 * tables. LevelDB writes `CURRENT` before its first log, so a crash during creation leaves at most a manifest.
 */
function checkCurrent(directory: string, names: readonly string[], current: string | null): void {
  const isNew = current === null && !names.some((name) => name === syncMarkFile || /^\d+\.(log|ldb)$/.test(name));
  if (isNew || (current !== null && names.includes(current))) return;
  const problem = `${join(directory, 'CURRENT')} ${current === null ? 'is missing' : 'names no existing manifest'}`;
  const manifest = newestCompleteManifest(directory, names);
  const remedy =
    manifest === undefined
      ? 'No usable manifest is left. If no other voter has the metadata, restore a backup'
      : `Write the single line ${manifest}, including the line break, to that file. That repairs it without removing anything`;
  throw new StorageError('corrupt', directory, `the quorum's database is corrupt: ${problem}. ${remedy}`);
}

/**
 * Returns the name of the newest complete manifest, since a crash may leave two. A manifest is complete once it has the record
 * that names the oldest write-ahead log.
 */
function newestCompleteManifest(directory: string, names: readonly string[]): string | undefined {
  const manifests = names.filter((name) => /^MANIFEST-\d+$/.test(name)).sort();
  return manifests.findLast((name) => {
    const manifest = parseManifest(recordsOf(checkLog(directory, join(directory, name), Infinity)));
    return manifest !== null && manifest.logNumber > 0;
  });
}

/** Throws if the write-ahead log that the sync mark names has been lost. LevelDB would silently open without it. */
function checkNewestLog(directory: string, names: readonly string[], { logNumber }: SyncMark): void {
  // The marked log may be gone if a newer one exists, because LevelDB deletes a log only after it has created its successor.
  if (newestLogNumber(names) < logNumber)
    throw lostSyncedData(directory, `${join(directory, logFileName(logNumber))} is missing`);
}

/**
 * Throws if the manifest names a write-ahead log that has been deleted. That means the manifest has lost its last records, and
 * LevelDB would drop the table into which that log was written.
 */
function checkOldestLog(directory: string, names: readonly string[], { logNumber }: Manifest): void {
  if (logNumber === 0 || names.includes(logFileName(logNumber)) || newestLogNumber(names) < logNumber) return;
  throw lostSyncedData(directory, `the manifest refers to ${join(directory, logFileName(logNumber))}, which is missing`);
}

function lostSyncedData(directory: string, problem: string): StorageError {
  const lastResort =
    `If no other voter has the metadata, restore a backup, or remove ${join(directory, syncMarkFile)} ` +
    'to start without the lost changes (keep a copy of the directory)';
  return new StorageError('corrupt', directory, `the quorum's database is corrupt: ${problem}. ${lastResort}`);
}

/** Returns the position from which a write-ahead log is not known to have been synced. Returns Infinity for a manifest. */
function unsyncedFrom(name: string, mark: SyncMark | null): number {
  if (!name.endsWith('.log')) return Infinity;
  const logNumber = Number.parseInt(name, 10);
  if (mark === null || logNumber > mark.logNumber) return 0;
  return logNumber === mark.logNumber ? mark.syncedBytes : Infinity;
}

/** Returns the log up to its first torn record. */
function checkLog(directory: string, path: string, unsyncedStart: number, onDamagedFile?: (damage: DamagedFile) => void): Buffer {
  const log = readFileSync(path);
  let start = 0;
  for (; start + headerBytes <= log.length; start = nextRecord(log, start)) {
    if (isValid(log, start)) continue;
    const bit = flippedBit(log, start);
    if (bit === null && (isTornWrite(log, start) || (start >= unsyncedStart && hasPartlyWrittenSector(log, start)))) break;
    if (bit === null) {
      const message = `the quorum's database is corrupt: ${path}: the record at byte ${start} fails its checksum`;
      throw new StorageError('corrupt', directory, message);
    }
    correctBit({ path, content: log }, start * 8 + bit, onDamagedFile);
  }
  return log.subarray(0, start);
}

/** The data of the complete records in a checked log. A record that spans blocks is stored in fragments. */
function recordsOf(log: Buffer): Buffer[] {
  const records: Buffer[] = [];
  let fragments: Buffer[] = [];
  for (let start = 0; start + headerBytes <= log.length; start = nextRecord(log, start)) {
    fragments.push(log.subarray(start + headerBytes, endOfRecord(log, start)));
    const type = log.readUInt8(start + typePosition);
    if (type !== fullRecord && type !== lastFragment) continue;
    records.push(Buffer.concat(fragments));
    fragments = [];
  }
  return records;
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

/** Finds the single flipped bit that explains the CRC mismatch. Returns its position within the record, or null. */
function flippedBit(log: Buffer, start: number): number | null {
  const lengths = singleBitVariants(log.readUInt16LE(start + lengthPosition), 16);
  const inLength = lengths.findIndex((length) => isValid(log, start, start + headerBytes + length));
  if (inLength >= 0) return lengthPosition * 8 + inLength;
  if (endOfRecord(log, start) > log.length) return null;
  const found = findBitForMaskedCrc(log.subarray(start + typePosition, endOfRecord(log, start)), log.readUInt32LE(start));
  return found === null ? null : found.bit + (found.isInChecksum ? 0 : typePosition * 8);
}

/**
 * Whether the invalid record at `start` looks like a write that a crash interrupted. Not every write is synced, so after a power
 * cut valid records may follow a torn one.
 */
function isTornWrite(log: Buffer, start: number): boolean {
  const end = endOfRecord(log, start);
  if (end <= log.length) return hasUnwrittenSector(log.subarray(start, end), start);
  // The record extends past the end of the file. That is a torn write, unless valid records follow: then its length field may be
  // damaged.
  for (let at = start + headerBytes; at + headerBytes <= log.length; at++) {
    const type = log.readUInt8(at + typePosition);
    if (type >= 1 && type <= 4 && isValid(log, at)) return hasUnwrittenSector(log.subarray(start, at), start);
  }
  return true;
}

/**
 * Whether a sector that holds part of the record at `start` turns to zeros within that record. LevelDB writes a large record in
 * several pieces, and the disk may have stored a sector between two of them. Other damage can look the same, so this counts only
 * beyond the sync mark. The mark may lag, which is why damage without this pattern is refused even there.
 */
function hasPartlyWrittenSector(log: Buffer, start: number): boolean {
  const end = Math.min(endOfRecord(log, start), log.length);
  for (let sector = start - (start % sectorBytes); sector < end; sector += sectorBytes) {
    const lastOfRecord = Math.min(end, sector + sectorBytes) - 1;
    if (log.subarray(lastOfRecord, sector + sectorBytes).every((byte) => byte === 0)) return true;
  }
  return false;
}
