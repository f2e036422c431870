/**
 * Verifies the checksum of every block in a LevelDB database's tables before it is opened.
 *
 * LevelDB writes these checksums but, with the options that `level` exposes, does not verify them on reads. A flipped bit in a
 * block's index can hide keys or expose an old value, which for the quorum means a forgotten vote (E2, B3). The check covers
 * the data blocks, the index and the metaindex, and indirectly the footer, which points to both. One flipped bit in a table is
 * corrected, because a sole voter has no other copy.
 *
 * Format (LevelDB's table_format): blocks, each followed by a compression byte and a masked CRC-32C over both. The 48-byte
 * footer holds the block handles of the metaindex and the index, padding and a magic number. An index entry is the shared key
 * length, unshared key length and value length (varints), the key suffix, and a block handle.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessageOf } from '@jackdaw/base';
import { flipBit, StorageError, type DamagedFile } from '@jackdaw/log';
import { crc32c } from '@jackdaw/protocol';
import { correctBit, findBitForMaskedCrc, unmaskCrc } from './level-checksums.ts';
import { varintAt } from './varint.ts';

const footerBytes = 48;
const magic = 0xdb4775248b80fb57n;
/** The compression byte and the checksum that follow each block. */
const trailerBytes = 5;
/**
 * The largest block in which a flipped bit is corrected. At this size, random damage is mistaken for a single flipped bit once in
 * 8,000 cases. Most blocks have 4 KiB.
 */
const maxCorrectedBytes = 64 * 1024;

interface BlockHandle {
  readonly offset: number;
  readonly size: number;
}

interface Problem {
  readonly text: string;
  /** The block that fails its checksum. */
  readonly block?: BlockHandle;
}

/**
 * Checks the live tables, given as sizes by file number. Must run before LevelDB opens the database: it may start a compaction
 * at once, and aborts the process on some damaged blocks. Throws StorageError: `corrupt` with the file and position, or `io`.
 */
export function verifyTables(
  directory: string,
  tables: ReadonlyMap<number, number>,
  onDamagedFile?: (damage: DamagedFile) => void,
): void {
  for (const [number, size] of tables) {
    const file = join(directory, `${String(number).padStart(6, '0')}.ldb`);
    const table = contentOf(directory, file);
    if (table === undefined) continue;
    const corrupt = (text: string): StorageError =>
      new StorageError('corrupt', directory, `the quorum's database is corrupt: ${file}: ${text}`);
    if (table.length !== size) throw corrupt(`it has ${table.length} bytes instead of ${size}`);
    const problem = problemOf(table);
    if (problem === undefined) continue;
    const bit = suspectBits(table, problem).find((suspect) => isIntactWithFlip(table, suspect));
    if (bit === undefined) throw corrupt(problem.text);
    try {
      correctBit({ path: file, content: table }, bit, onDamagedFile);
    } catch (error) {
      throw corrupt(`${problem.text}, and the correction cannot be written: ${errorMessageOf(error)}`);
    }
  }
}

/**
 * Returns the bits that may have flipped in a damaged table: the one that the block's checksum implicates, if any, and then all
 * bits of the footer, which has no checksum.
 */
function suspectBits(table: Uint8Array, { block }: Problem): number[] {
  const footerStart = Math.max(0, table.length - footerBytes);
  const inFooter = Array.from({ length: (table.length - footerStart) * 8 }, (_, bit) => footerStart * 8 + bit);
  if (block === undefined || block.size > maxCorrectedBytes) return inFooter;
  const crcAt = block.offset + block.size + 1;
  if (crcAt + 4 > table.length) return inFooter;
  const stored = new DataView(table.buffer, table.byteOffset + crcAt).getUint32(0, true);
  const found = findBitForMaskedCrc(table.subarray(block.offset, crcAt), stored);
  return found === null ? inFooter : [(found.isInChecksum ? crcAt : block.offset) * 8 + found.bit, ...inFooter];
}

function isIntactWithFlip(table: Uint8Array, bit: number): boolean {
  flipBit(table, bit);
  const isIntact = problemOf(table) === undefined;
  flipBit(table, bit);
  return isIntact;
}

/** Returns undefined for a missing table, which LevelDB reports itself. */
function contentOf(directory: string, file: string): Uint8Array | undefined {
  try {
    return readFileSync(file);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    if ('code' in error && error.code === 'ENOENT') return undefined;
    throw new StorageError('io', directory, `the quorum's database cannot be read: ${file}: ${error.message}`, error);
  }
}

/** Returns undefined if the table is intact. */
function problemOf(table: Uint8Array): Problem | undefined {
  const view = new DataView(table.buffer, table.byteOffset, table.byteLength);
  const end = table.length - footerBytes;
  if (end < 0 || view.getBigUint64(table.length - 8, true) !== magic) return { text: 'its footer has an invalid magic number' };
  const metaindex = handleAt(table, end);
  const index = metaindex && handleAt(table, metaindex.next);
  if (metaindex === undefined || index === undefined) return { text: 'its footer cannot be read' };
  for (const list of [metaindex.handle, index.handle]) {
    const handles = isBlockIntact(view, list) ? handlesIn(table, list) : undefined;
    if (handles === undefined) return { text: `its index at byte ${list.offset} fails the checksum`, block: list };
    const wrong = handles.find((handle) => !isBlockIntact(view, handle));
    if (wrong !== undefined) return { text: `its block at byte ${wrong.offset} fails the checksum`, block: wrong };
  }
  return undefined;
}

function isBlockIntact(view: DataView, { offset, size }: BlockHandle): boolean {
  const end = offset + size;
  if (end + trailerBytes > view.byteLength) return false;
  const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
  return unmaskCrc(view.getUint32(end + 1, true)) === crc32c(bytes, offset, end + 1);
}

/** Returns the block handles in an uncompressed index block, or undefined if it cannot be parsed. */
function handlesIn(table: Uint8Array, { offset, size }: BlockHandle): BlockHandle[] | undefined {
  if (size < 4 || table[offset + size] !== 0) return undefined;
  const restarts = new DataView(table.buffer, table.byteOffset + offset + size - 4).getUint32(0, true);
  const end = offset + size - 4 * (restarts + 1);
  const handles: BlockHandle[] = [];
  for (let at = offset; at < end;) {
    const shared = varintAt(table, at);
    const unshared = shared && varintAt(table, shared.next);
    const length = unshared && varintAt(table, unshared.next);
    if (unshared === undefined || length === undefined) return undefined;
    const valueAt = length.next + unshared.value;
    const found = handleAt(table, valueAt);
    if (found === undefined) return undefined;
    handles.push(found.handle);
    at = valueAt + length.value;
  }
  return handles;
}

function handleAt(table: Uint8Array, at: number): { handle: BlockHandle; next: number } | undefined {
  const offset = varintAt(table, at);
  const size = offset && varintAt(table, offset.next);
  return size && { handle: { offset: offset.value, size: size.value }, next: size.next };
}
