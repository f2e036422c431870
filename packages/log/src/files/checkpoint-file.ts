/**
 * Kafka's text checkpoints: a version, a count, one entry a line (CheckpointFile), and their atomic replacement.
 *
 * A new content goes to `<name>.tmp`, is synced, renamed over the old one, and the directory is synced: after a crash
 * there is the old file or the new one, never half of one (B8). A file that cannot be parsed counts as absent;
 * the reader of it can always do without, at the price of more recovery.
 *
 * The last entry of an offset checkpoint is `#crc32c 0 -<checksum>`. Kafka reads it as a partition that it does not host, and
 * older Jackdaw releases skip negative offsets. Both drop the entry when they rewrite the file, so the checksum is never stale.
 */

import { utf8Decode, utf8Encode } from '@jackdaw/base';
import { crc32c } from '@jackdaw/protocol';
import { dirname } from 'node:path';
import { readSmallFile, writeFully, type FileHandle, type Fs } from '../disk/fs.ts';

const currentVersion = 0;
/** No topic can have this name. */
const checksumName = '#crc32c';

/** Replaces the file's content durably, off the event loop. */
export async function replaceFile(fs: Fs, path: string, content: Uint8Array): Promise<void> {
  const temporary = `${path}.tmp`;
  const file = writeNew(fs, temporary, content);
  try {
    await fs.dataSync(file);
  } finally {
    fs.close(file);
  }
  fs.rename(temporary, path);
  await fs.syncDirectory(dirname(path));
}

/**
 * As `replaceFile`, before returning: only where the next operation must not come first. By another name than that, which may
 * have its file open meanwhile: Windows then replaces neither.
 */
export function replaceFileNow(fs: Fs, path: string, content: Uint8Array): void {
  const temporary = `${path}.now.tmp`;
  const file = writeNew(fs, temporary, content);
  try {
    fs.dataSyncNow(file);
  } finally {
    fs.close(file);
  }
  fs.rename(temporary, path);
  fs.syncDirectoryNow(dirname(path));
}

function writeNew(fs: Fs, path: string, content: Uint8Array): FileHandle {
  const file = fs.open(path, 'write');
  try {
    fs.truncate(file, 0);
    writeFully(fs, file, [content], 0);
    return file;
  } catch (error) {
    fs.close(file);
    throw error;
  }
}

export function encodeCheckpoint(lines: readonly string[]): Uint8Array {
  return utf8Encode([String(currentVersion), String(lines.length), ...lines, ''].join('\n'));
}

/**
 * The entries' fields, or null when the file is absent or not a whole checkpoint of `fieldsPerLine` fields. An empty file is not
 * a checkpoint: every release writes the header, and syncs it before the file gets its name.
 */
export function readCheckpoint(fs: Fs, path: string, fieldsPerLine: number): string[][] | null {
  const bytes = readSmallFile(fs, path);
  if (bytes === null) return null;
  const lines = utf8Decode(bytes).split('\n');
  if (lines.at(-1) === '') lines.pop();
  // An empty line is a number to the language.
  if (lines[0]?.trim() !== String(currentVersion) || lines[1]?.trim() !== String(lines.length - 2)) return null;
  const entries = lines.slice(2).map((line) => line.trim().split(/\s+/));
  return entries.every((fields) => fields.length === fieldsPerLine) ? entries : null;
}

/** `<topic> <partition> <offset>` lines by `<topic>-<partition>`. */
export type OffsetCheckpoint = Map<string, number>;

/** Kafka's OffsetCheckpointFile. A damaged file reads as empty, after a call to `onDamage`. */
export function readOffsetCheckpoint(fs: Fs, path: string, onDamage?: (problem: string) => void): OffsetCheckpoint {
  const offsets: OffsetCheckpoint = new Map();
  const entries = readCheckpoint(fs, path, 3);
  if (entries === null && fs.stat(path) !== null) onDamage?.('it cannot be parsed');
  if (entries !== null && !hasValidChecksum(entries)) {
    onDamage?.('its checksum is wrong');
    return offsets;
  }
  for (const [topicName, partition, offset] of entries ?? []) {
    const value = Number(offset);
    if (Number.isSafeInteger(value) && value >= 0) offsets.set(`${topicName}-${partition}`, value);
  }
  return offsets;
}

/** Also true for a file without a checksum, as Kafka and older releases write it. */
function hasValidChecksum(entries: readonly (readonly string[])[]): boolean {
  const [name, , offset] = entries.at(-1) ?? [];
  if (name !== checksumName && !/^-\d{10}$/.test(offset ?? '')) return true;
  const lines = entries.map((fields) => fields.join(' '));
  return lines.at(-1) === checksumLine(lines.slice(0, -1));
}

function checksumLine(lines: readonly string[]): string {
  // Plus one, because −0 would pass for an offset.
  return `${checksumName} 0 -${String(crc32c(utf8Encode(lines.join('\n'))) + 1).padStart(10, '0')}`;
}

export function encodeOffsetCheckpoint(offsets: OffsetCheckpoint): Uint8Array {
  const lines: string[] = [];
  for (const [name, offset] of offsets) {
    const dash = name.lastIndexOf('-');
    lines.push(`${name.slice(0, dash)} ${name.slice(dash + 1)} ${offset}`);
  }
  return encodeCheckpoint([...lines, checksumLine(lines)]);
}
