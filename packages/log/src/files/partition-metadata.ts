/**
 * Reads and writes Kafka's `partition.metadata`, which binds a partition directory to a topic id. This keeps a deleted topic's
 * directory from being used for a new topic with the same name (A25).
 *
 * The format has no checksum, and a wrong id would make the broker replace the log with an empty one. So the id is stored a
 * second time, with its CRC, in the name of an empty file. That needs no sync and never goes stale, because a directory's id
 * never changes.
 */

import { utf8Decode, utf8Encode } from '@jackdaw/base';
import { crc32c } from '@jackdaw/protocol';
import { join } from 'node:path';
import { isTransientError, readSmallFile, StorageError, writeFully, type Fs } from '../disk/fs.ts';
import { replaceFileNow } from './checkpoint-file.ts';
import type { DamageListener } from './damaged-file.ts';
import { partitionMetadataFile, topicIdCopyPrefix } from './file-names.ts';

/** Writes and fsyncs the file. Its directory entry becomes durable with the log's first flush. Rejects with StorageError. */
export async function writeTopicId(
  fs: Fs,
  directory: string,
  topicId: string,
  syncs?: { run(sync: () => Promise<void>): Promise<void> },
): Promise<void> {
  const temporary = join(directory, `${partitionMetadataFile}.tmp`);
  const file = fs.open(temporary, 'write');
  try {
    fs.truncate(file, 0);
    writeFully(fs, file, [encodePartitionMetadata(topicId)], 0);
    await (syncs?.run(() => fs.dataSync(file)) ?? fs.dataSync(file));
  } finally {
    fs.close(file);
  }
  fs.rename(temporary, join(directory, partitionMetadataFile));
  createCopy(fs, directory, topicId);
}

/**
 * Returns the topic id of a partition directory, or null if it has none. Restores a damaged `partition.metadata` from the copy,
 * and creates the copy in a directory that Kafka or an older release wrote. Throws StorageError `corrupt` if the file is
 * unreadable and there is no copy.
 */
export function loadTopicId(fs: Fs, directory: string, onDamagedFile?: DamageListener): string | null {
  const path = join(directory, partitionMetadataFile);
  const bytes = readSmallFile(fs, path);
  const stored = bytes === null ? null : (/^version: 0\r?\ntopic_id: ([\w-]{22})\s*$/.exec(utf8Decode(bytes))?.[1] ?? null);
  const copy = readCopy(fs, directory);
  if (copy === null && bytes !== null && stored === null)
    throw new StorageError('corrupt', path, `${path} is not a valid version 0 partition metadata file`);
  try {
    if (copy === null && stored !== null) createCopy(fs, directory, stored);
    if (copy !== null && copy !== stored) {
      onDamagedFile?.({
        path,
        problem: `it does not contain the expected topic id ${copy}`,
        consequence: 'it is restored from its copy',
        outcome: 'repaired',
      });
      replaceFileNow(fs, path, encodePartitionMetadata(copy));
    }
  } catch (error) {
    // Ignore a transient error such as a full disk. The next startup retries the write.
    if (!isTransientError(error)) throw error;
  }
  return copy ?? stored;
}

function encodePartitionMetadata(topicId: string): Uint8Array {
  return utf8Encode(`version: 0\ntopic_id: ${topicId}`);
}

function copyName(topicId: string): string {
  return `${topicIdCopyPrefix}${topicId}.${crc32c(utf8Encode(topicId)).toString(16)}`;
}

function createCopy(fs: Fs, directory: string, topicId: string): void {
  fs.close(fs.open(join(directory, copyName(topicId)), 'write'));
}

function readCopy(fs: Fs, directory: string): string | null {
  for (const name of fs.list(directory)) {
    if (!name.startsWith(topicIdCopyPrefix)) continue;
    const topicId = name.slice(topicIdCopyPrefix.length, name.lastIndexOf('.'));
    if (name === copyName(topicId)) return topicId;
  }
  return null;
}
