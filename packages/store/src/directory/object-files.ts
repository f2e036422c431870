/**
 * Maps objects to files. An object is a plain file with the same bytes, at the path that its key names, so that ordinary tools
 * can copy a store to a bucket and back.
 */
import type { BigIntStats } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { compareKeys } from '../object-keys.ts';
import type { ObjectInfo } from '../object-store.ts';
import type { StoreCall } from '../store-calls.ts';
import { missing, tryFileCall } from './file-calls.ts';

/** Escapes the characters that Windows forbids. A leading dot is escaped too, so that hidden files are never objects. */
const unsafeCharacters = /[<>:"\\|?*%]|^\.|[. ]$/g;

export function pathOf(root: string, key: string): string {
  return join(root, ...key.split('/').map(fileNameOf));
}

function fileNameOf(segment: string): string {
  return segment.replaceAll(unsafeCharacters, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`);
}

/**
 * Converts a file name back to the segment of an object key that it encodes. Returns null for a name that the store cannot have
 * written.
 */
function segmentOf(fileName: string): string | null {
  const segment = fileName.replaceAll(/%([2-7][\dA-F])/g, (_escape, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  return fileNameOf(segment) === fileName ? segment : null;
}

/**
 * Builds an object's metadata from its file's stats. The ETag consists of the modification time and size, which identify a
 * version because every write gives the file a later time than the one it replaces.
 */
export function objectInfoOf(key: string, { size, mtimeNs, mtimeMs }: BigIntStats): ObjectInfo {
  return { key, sizeBytes: Number(size), etag: `"${mtimeNs.toString(16)}-${size.toString(16)}"`, modifiedMs: Number(mtimeMs) };
}

export async function statObject(root: string, key: string, call: StoreCall): Promise<ObjectInfo | null> {
  const stats = await tryFileCall(call, missing, () => stat(pathOf(root, key), { bigint: true }));
  return stats?.isFile() === true ? objectInfoOf(key, stats) : null;
}

export interface Walk {
  readonly root: string;
  readonly prefix: string;
  readonly startAfter: string;
  /** Whether to yield each non-empty subfolder's name instead of its keys. */
  readonly groupsFolders: boolean;
}

/** Yields the keys that start with the prefix, in order. */
export async function* walkKeys(walk: Walk, call: StoreCall): AsyncGenerator<string> {
  const { root, prefix, startAfter } = walk;
  const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1);
  const entries = await tryFileCall(call, missing, () => readdir(pathOf(root, folder), { withFileTypes: true }));
  const names = (entries ?? []).flatMap((entry) => {
    const segment = segmentOf(entry.name);
    if (segment === null) return [];
    const name = entry.isDirectory() ? `${folder}${segment}/` : folder + segment;
    const containsStart = !walk.groupsFolders && entry.isDirectory() && startAfter.startsWith(name);
    return name.startsWith(prefix) && (containsStart || compareKeys(name, startAfter) > 0) ? [name] : [];
  });
  for (const name of names.sort(compareKeys)) {
    if (!name.endsWith('/')) yield name;
    else if (!walk.groupsFolders) yield* walkKeys({ ...walk, prefix: name }, call);
    else if ((await walkKeys({ root, prefix: name, startAfter: '', groupsFolders: false }, call).next()).done !== true)
      yield name;
  }
}
