/**
 * Reads and writes `meta.properties`, which identifies a log directory's cluster and node, and the `.kafka_cleanshutdown`
 * marker (Kafka's MetaProperties version 1 and CleanShutdownFileHandler).
 */

import { utf8Decode, utf8Encode } from '@jackdaw/base';
import { isUuid } from '@jackdaw/protocol';
import { join } from 'node:path';
import { getProperties } from 'properties-file';
import { replaceFile, replaceFileNow } from './checkpoint-file.ts';
import { cleanShutdownFile, metaPropertiesFile } from './file-names.ts';
import { readSmallFile, StorageError, type Fs } from '../disk/fs.ts';

export interface MetaProperties {
  clusterId: string;
  nodeId: number;
  /** Identity of this directory; a wiped disk gets a new one (E9). */
  directoryId: string;
}

/**
 * Returns null if the directory has not been formatted. Throws a `corrupt` StorageError, caused by a SyntaxError, if the file is
 * invalid.
 */
export function readMetaProperties(fs: Fs, directory: string): MetaProperties | null {
  const path = join(directory, metaPropertiesFile);
  const bytes = readSmallFile(fs, path);
  if (bytes === null) return null;
  const values = parseProperties(utf8Decode(bytes));
  const clusterId = values['cluster.id'];
  const nodeId = Number(values['node.id']);
  const directoryId = values['directory.id'];
  const isValid = values['version'] === '1' && Number.isInteger(nodeId);
  if (!isValid || clusterId === undefined || !isPlainText(clusterId) || directoryId === undefined || !isUuid(directoryId)) {
    const message = `${path} is invalid: expected version 1 with cluster.id, node.id and directory.id`;
    throw new StorageError('corrupt', path, message, new SyntaxError(message));
  }
  return { clusterId, nodeId, directoryId };
}

/** Whether the text is printable ASCII. A cluster id must be, because it is sent in a gRPC header. */
function isPlainText(text: string): boolean {
  return /^[\x20-\x7e]+$/.test(text);
}

/** Formats a directory by durably writing its `meta.properties`. */
export function writeMetaProperties(fs: Fs, directory: string, meta: MetaProperties): void {
  const text = [
    '#',
    `cluster.id=${escapeValue(meta.clusterId)}`,
    `directory.id=${meta.directoryId}`,
    `node.id=${meta.nodeId}`,
    'version=1',
    '',
  ];
  replaceFileNow(fs, join(directory, metaPropertiesFile), utf8Encode(text.join('\n')));
}

/** Throws StorageError `corrupt`, naming both ids, when the directory belongs to another cluster or node. */
export function expectSameOwner(
  directory: string,
  found: MetaProperties,
  expected: { clusterId: string | null; nodeId: number },
): void {
  const path = join(directory, metaPropertiesFile);
  if (expected.clusterId !== null && found.clusterId !== expected.clusterId) {
    const message = `log directory ${directory} belongs to cluster ${found.clusterId}, not to cluster ${expected.clusterId}`;
    throw new StorageError('corrupt', path, message);
  }
  if (found.nodeId !== expected.nodeId) {
    const message = `log directory ${directory} belongs to node ${found.nodeId}, not to node ${expected.nodeId}`;
    throw new StorageError('corrupt', path, message);
  }
}

/** Returns no properties for a text with a malformed escape. */
function parseProperties(text: string): Partial<Record<string, string>> {
  try {
    return getProperties(text);
  } catch {
    return {};
  }
}

function escapeValue(value: string): string {
  return value.replaceAll(/[\\:=#!]/g, '\\$&');
}

/** Describes the previous shutdown of a log directory. */
export interface ShutdownMarker {
  isClean: boolean;
  /** The broker epoch stored in the marker, or null if there is none (A18). */
  brokerEpoch: number | null;
}

/** Reads and durably removes the clean shutdown marker. Must be called before the directory is modified (B7). */
export function takeShutdownMarker(fs: Fs, directory: string): ShutdownMarker {
  const path = join(directory, cleanShutdownFile);
  const bytes = readSmallFile(fs, path);
  if (bytes === null) return { isClean: false, brokerEpoch: null };
  fs.unlink(path);
  fs.syncDirectoryNow(directory);
  const match = /"brokerEpoch"\s*:\s*(-?\d+)/.exec(utf8Decode(bytes));
  const brokerEpoch = match === null ? null : Number(match[1]);
  return { isClean: true, brokerEpoch: brokerEpoch !== null && Number.isSafeInteger(brokerEpoch) ? brokerEpoch : null };
}

export function writeShutdownMarker(fs: Fs, directory: string, brokerEpoch: number): Promise<void> {
  const content = JSON.stringify({ version: 0, brokerEpoch });
  return replaceFile(fs, join(directory, cleanShutdownFile), utf8Encode(content));
}
