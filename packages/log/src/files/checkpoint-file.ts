/**
 * Reads and atomically replaces Kafka's text checkpoints (CheckpointFile): a version, a count, and one entry per line.
 *
 * New content is written to `<name>.tmp`, synced and renamed over the old file, and then the directory is synced. A crash
 * therefore leaves either the old or the new file (B8). An unparsable file is treated as missing, at the cost of a longer
 * recovery.
 *
 * The last entry of an offset checkpoint is `#crc32c 0 -<checksum>`. Kafka reads it as a partition that it does not host, and
 * older Jackdaw releases skip negative offsets. Both drop the entry when they rewrite the file, so the checksum is never stale.
 *
 * In the same way, an entry `#topic-id:<id> 0 -1` gives the topic id of the entries that follow it. Entries name only the
 * topic, so an old copy of the file would otherwise apply to a topic that has been recreated since.
 */

import { utf8Decode, utf8Encode } from '@jackdaw/base';
import { crc32c } from '@jackdaw/protocol';
import { dirname } from 'node:path';
import { readSmallFile, writeFully, type FileHandle, type Fs } from '../disk/fs.ts';

const currentVersion = 0;
/** The topic field of the checksum entry. It is not a legal topic name. */
const checksumName = '#crc32c';
const topicIdPrefix = '#topic-id:';
/** The number of entries that are processed between two checks of a time slice. */
export const entriesPerStep = 128;

/** Replaces the file's content durably, off the event loop. */
export async function replaceFile(fs: Fs, path: string, content: Uint8Array): Promise<void> {
  await replaceContent(fs, path, content);
  await fs.syncDirectory(dirname(path));
}

/** Like `replaceFile`, but a crash may bring the old content back until the caller has synced the directory. */
export async function replaceContent(fs: Fs, path: string, content: Uint8Array): Promise<void> {
  const temporary = `${path}.tmp`;
  const file = writeNew(fs, temporary, content);
  try {
    await fs.dataSync(file);
  } finally {
    fs.close(file);
  }
  fs.rename(temporary, path);
}

/**
 * Like `replaceFile`, but synchronous, for writes that must precede the next operation. It uses a different temporary file,
 * because a concurrent `replaceFile` may have its own open, which blocks a rename on Windows.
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
 * Returns each entry's fields, or null if the file is missing or malformed. An empty file is malformed, because every release
 * syncs the header before it renames the file into place.
 */
export function readCheckpoint(fs: Fs, path: string, fieldsPerLine: number): string[][] | null {
  const bytes = readSmallFile(fs, path);
  if (bytes === null) return null;
  const lines = utf8Decode(bytes).split('\n');
  if (lines.at(-1) === '') lines.pop();
  // Compare as strings, because Number('') is 0.
  if (lines[0]?.trim() !== String(currentVersion) || lines[1]?.trim() !== String(lines.length - 2)) return null;
  const entries = lines.slice(2).map((line) => line.trim().split(/\s+/));
  return entries.every((fields) => fields.length === fieldsPerLine) ? entries : null;
}

/** Maps `<topic>-<partition>` to an offset. */
export type OffsetCheckpoint = Map<string, number>;

/** Maps `<topic>-<partition>` to the id of the topic that an entry was written for. */
export type CheckpointTopicIds = ReadonlyMap<string, string>;

export interface StoredOffsets {
  readonly offsets: OffsetCheckpoint;
  /** Empty if Kafka or an older release wrote the file. */
  readonly topicIds: CheckpointTopicIds;
}

/** Reads Kafka's OffsetCheckpointFile format. If the file is corrupt, calls `onDamage` and returns no entries. */
export function readOffsetCheckpoint(fs: Fs, path: string, onDamage?: (problem: string) => void): StoredOffsets {
  const offsets: OffsetCheckpoint = new Map();
  const topicIds = new Map<string, string>();
  const entries = readCheckpoint(fs, path, 3);
  if (entries === null && fs.stat(path) !== null) onDamage?.('it cannot be parsed');
  if (entries !== null && !hasValidChecksum(entries)) {
    onDamage?.('its checksum does not match');
    return { offsets, topicIds };
  }
  let topicId: string | null = null;
  for (const [topicName = '', partition, offset] of entries ?? []) {
    if (topicName.startsWith(topicIdPrefix)) topicId = topicName.slice(topicIdPrefix.length);
    const value = Number(offset);
    if (!Number.isSafeInteger(value) || value < 0) continue;
    const name = `${topicName}-${partition}`;
    offsets.set(name, value);
    if (topicId !== null) topicIds.set(name, topicId);
  }
  return { offsets, topicIds };
}

/** Whether the file is an offset checkpoint that Kafka or an older release wrote. */
export function lacksChecksum(fs: Fs, path: string): boolean {
  const bytes = readSmallFile(fs, path);
  return bytes !== null && !utf8Decode(bytes).includes(checksumName);
}

/** Verifies the checksum entry. A file without one, as written by Kafka and older releases, is accepted. */
function hasValidChecksum(entries: readonly (readonly string[])[]): boolean {
  const [name, , offset] = entries.at(-1) ?? [];
  if (name !== checksumName && !/^-\d{10}$/.test(offset ?? '')) return true;
  const lines = entries.map((fields) => fields.join(' '));
  return lines.at(-1) === checksumLine(crc32c(utf8Encode(lines.slice(0, -1).join('\n'))));
}

function checksumLine(checksum: number): string {
  // The checksum is stored as a negative offset, so that older releases skip it. Add one so that it is never −0, which they would
  // read as a valid offset.
  return `${checksumName} 0 -${String(checksum + 1).padStart(10, '0')}`;
}

export function encodeOffsetCheckpoint(offsets: OffsetCheckpoint, topicIds: CheckpointTopicIds = new Map()): Uint8Array {
  const steps = encodeOffsetCheckpointInSteps(offsets, topicIds);
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** Like `encodeOffsetCheckpoint`, but yields after every `entriesPerStep` entries. */
export function* encodeOffsetCheckpointInSteps(
  offsets: OffsetCheckpoint,
  topicIds: CheckpointTopicIds,
): Generator<void, Uint8Array> {
  // Entries without a topic id must come first, because a `#topic-id` entry applies to the entries that follow it.
  const byTopicId = new Map<string, string[]>([['', []]]);
  let count = 0;
  for (const [name, offset] of offsets) {
    if (++count % entriesPerStep === 0) yield;
    const dash = name.lastIndexOf('-');
    const topicId = topicIds.get(name) ?? '';
    const group = byTopicId.get(topicId) ?? [`${topicIdPrefix}${topicId} 0 -1`];
    group.push(`${name.slice(0, dash)} ${name.slice(dash + 1)} ${offset}`);
    byTopicId.set(topicId, group);
  }
  const lines: string[] = [];
  for (const group of byTopicId.values()) {
    for (const line of group) if (lines.push(line) % entriesPerStep === 0) yield;
  }
  const chunks = [utf8Encode(`${currentVersion}\n${lines.length + 1}\n`)];
  let checksum = 0;
  for (let start = 0; start < lines.length; start += entriesPerStep) {
    if (start > 0) yield;
    const chunk = utf8Encode(`${lines.slice(start, start + entriesPerStep).join('\n')}\n`);
    // The checksum does not cover the last entry's line break.
    const isLast = start + entriesPerStep >= lines.length;
    checksum = crc32c(chunk, 0, isLast ? chunk.length - 1 : chunk.length, checksum);
    chunks.push(chunk);
  }
  return Buffer.concat([...chunks, utf8Encode(`${checksumLine(checksum)}\n`)]);
}
