/**
 * The file format of the sync journal: a header with the file's secret, followed by frames that each hold the tails of many
 * logs.
 *
 *     header: "jackdaw journal 1\n" | secret (22)
 *     frame:  magic (4) | length (4) | CRC-32C of the rest (4) | secret (22) | generation (4) | number (8) | entries
 *     entry:  length of the name (2) | name | topic id (22) | from (8) | to (8) | length (4) | batches
 *
 * Files are reused from the start, so old frames follow the new ones. The search for the next frame after a corrupt one passes
 * through record data, which clients control. The secret prevents clients from forging a frame there.
 */
import { utf8Decode, utf8Encode, type Offset } from '@jackdaw/base';
import { crc32c } from '@jackdaw/protocol';

const signature = utf8Encode('jackdaw journal 1\n');
/** The length of a UUID in Kafka's string format, as used for the secret and for topic ids. */
export const idBytes = 22;
export const frameMagic = 0x4a4b_4452;
export const frameHeaderBytes = 12 + idBytes + 12;
export const entryHeaderBytes = 2 + idBytes + 8 + 8 + 4;

/** The header has a page to itself, so that writing frames never touches its sectors. */
export const firstFramePosition = 4096;

/** A `from` value for a control entry: the log no longer needs the frames numbered below `to`. */
export const settledMark = -1;
/** A `from` value for a control entry: the log was truncated to offset `to`. */
export const truncatedMark = -2;

/**
 * The log name in the control entry that releases the journal's other file, which means that no log needs that file and it may be
 * overwritten. Older Jackdaw releases treat this as an entry for a nonexistent log.
 */
export const everyLog = '';

/** The journaled tail of one log, consisting of whole batches. */
export interface JournalEntry {
  /** `<topic>-<partition>`. */
  readonly name: string;
  readonly topicId: string;
  /** The first offset. Earlier offsets were already durable, in the segments or in earlier frames. */
  readonly from: Offset;
  readonly to: Offset;
  readonly batches: Uint8Array;
}

/** A journal entry whose batches have yet to be copied into the frame. */
export interface EntryToWrite extends Omit<JournalEntry, 'batches'> {
  readonly sizeBytes: number;
  readonly copyTo: (target: Uint8Array) => void;
}

export interface JournalFrame {
  readonly sizeBytes: number;
  /** Incremented each time the journal switches files. */
  readonly generation: number;
  /** The frame's sequence number, consecutive across both files. */
  readonly number: number;
  readonly entries: readonly JournalEntry[];
}

export function encodeHeader(secret: string): Uint8Array {
  const bytes = new Uint8Array(firstFramePosition);
  bytes.set(signature);
  bytes.set(utf8Encode(secret), signature.length);
  return bytes;
}

/** Returns the secret from a journal file's header, or null if the header is invalid. */
export function secretOf(file: Uint8Array): string | null {
  if (!signature.every((byte, i) => file[i] === byte)) return null;
  const secret = utf8Decode(file.subarray(signature.length, signature.length + idBytes));
  return /^[\w-]{22}$/.test(secret) ? secret : null;
}

export function sizeOfEntry({ name, sizeBytes }: EntryToWrite): number {
  return entryHeaderBytes + name.length + sizeBytes;
}

export function encodeFrame(
  secret: string,
  { generation, number, entries }: Pick<JournalFrame, 'generation' | 'number'> & { readonly entries: readonly EntryToWrite[] },
): Uint8Array {
  let sizeBytes = frameHeaderBytes;
  for (const entry of entries) sizeBytes += sizeOfEntry(entry);
  const bytes = Buffer.allocUnsafeSlow(sizeBytes);
  bytes.writeUInt32BE(frameMagic, 0);
  bytes.writeUInt32BE(sizeBytes, 4);
  bytes.write(secret, 12, 'latin1');
  bytes.writeUInt32BE(generation, 12 + idBytes);
  bytes.writeDoubleBE(number, 16 + idBytes);
  let at = frameHeaderBytes;
  for (const entry of entries) at = writeEntry(bytes, at, entry);
  bytes.writeUInt32BE(crc32c(bytes, 12), 8);
  return bytes;
}

function writeEntry(bytes: Buffer, start: number, { name, topicId, from, to, sizeBytes, copyTo }: EntryToWrite): number {
  let at = bytes.writeUInt16BE(name.length, start);
  at += bytes.write(name, at, 'latin1');
  bytes.fill(0, at, at + idBytes);
  bytes.write(topicId, at, idBytes, 'latin1');
  at = bytes.writeDoubleBE(from, at + idBytes);
  at = bytes.writeDoubleBE(to, at);
  at = bytes.writeUInt32BE(sizeBytes, at);
  copyTo(bytes.subarray(at, at + sizeBytes));
  return at + sizeBytes;
}

/** Parses the frame header at the start of `bytes` without verifying the CRC. Returns null if there is none. */
export function readFrameHeader(bytes: Buffer): (Omit<JournalFrame, 'entries'> & { readonly secret: string }) | null {
  if (bytes.length < frameHeaderBytes || bytes.readUInt32BE(0) !== frameMagic) return null;
  return {
    secret: bytes.toString('latin1', 12, 12 + idBytes),
    generation: bytes.readUInt32BE(12 + idBytes),
    number: bytes.readDoubleBE(16 + idBytes),
    sizeBytes: bytes.readUInt32BE(4),
  };
}

/** Returns the frame at the start of `bytes`, or null if it is invalid. */
export function readFrame(bytes: Buffer, secret: string): JournalFrame | null {
  const header = readFrameHeader(bytes);
  if (header?.secret !== secret) return null;
  const { generation, number, sizeBytes } = header;
  if (sizeBytes < frameHeaderBytes || sizeBytes > bytes.length) return null;
  if (bytes.readUInt32BE(8) !== crc32c(bytes, 12, sizeBytes)) return null;
  const entries: JournalEntry[] = [];
  for (let at = frameHeaderBytes; at < sizeBytes;) {
    const { entry, next } = readEntry(bytes, at);
    entries.push(entry);
    at = next;
  }
  return { sizeBytes, generation, number, entries };
}

/** The entry's header must lie inside `file`. */
export function readEntry(file: Buffer, start: number): { entry: JournalEntry; next: number } {
  const nameEnd = start + 2 + file.readUInt16BE(start);
  const name = file.toString('latin1', start + 2, nameEnd);
  const topicId = file.toString('latin1', nameEnd, nameEnd + idBytes).replaceAll('\0', '');
  const at = nameEnd + idBytes;
  const next = at + 20 + file.readUInt32BE(at + 16);
  const entry = {
    name,
    topicId,
    from: file.readDoubleBE(at),
    to: file.readDoubleBE(at + 8),
    batches: file.subarray(at + 20, next),
  };
  return { entry, next };
}
