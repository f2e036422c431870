/**
 * Simulates a power failure by undoing a random part of the changes that were not durable.
 *
 * File contents: the writes since a file's last completed sync are dropped, kept, cut off at some byte, or kept block by block
 * at random (B2). Directory entries: a random suffix of the creates, renames and unlinks since a directory's last completed
 * sync is undone (B8). A synced file therefore keeps its contents, but can lose its name if its directory was not synced.
 */
import { existsSync, linkSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Prng } from '@jackdaw/base';
import type { JournalEntry } from './journal.ts';

type ContentEntry = Extract<JournalEntry, { kind: 'write' | 'truncate' }>;
type NameEntry = Extract<JournalEntry, { path: string }>;

export interface UndoReport {
  /** The number of files whose contents were fully or partly rolled back. */
  readonly filesChanged: number;
  readonly bytesLost: number;
  readonly namesUndone: number;
}

const blockSizes = [512, 4096] as const;

/**
 * Applies the simulated power failure to the files on disk. `paths` maps the inode of every regular file under the root to its
 * path.
 */
export function cutPower(entries: readonly JournalEntry[], paths: ReadonlyMap<number, string>, prng: Prng): UndoReport {
  const pending = pendingEntries(entries);
  let filesChanged = 0;
  let bytesLost = 0;
  for (const [inode, changes] of pending.content) {
    const path = paths.get(inode);
    if (path === undefined) continue;
    const lost = undoContent(path, changes, prng);
    bytesLost += lost;
    if (lost > 0) filesChanged++;
  }
  let namesUndone = 0;
  for (const changes of pending.names.values()) namesUndone += undoNames(changes, prng);
  return { filesChanged, bytesLost, namesUndone };
}

interface Pending {
  /** The unsynced content changes in order, keyed by inode. */
  readonly content: ReadonlyMap<number, readonly ContentEntry[]>;
  /** The unsynced directory changes in order, keyed by directory. */
  readonly names: ReadonlyMap<string, readonly NameEntry[]>;
}

/** Returns the changes that no completed sync covers. A sync covers only what was journaled before it began. */
export function pendingEntries(entries: readonly JournalEntry[]): Pending {
  const syncedUpTo = lastSyncs(entries);
  const content = new Map<number, ContentEntry[]>();
  const names = new Map<string, NameEntry[]>();
  const directoryInodes = new Map<string, number>();
  entries.forEach((entry, at) => {
    if (entry.kind === 'write' || entry.kind === 'truncate') {
      if (at > (syncedUpTo.get(entry.inode) ?? -1)) push(content, entry.inode, entry);
    } else if ('path' in entry) {
      // If an inode is reused for a new file, the old file's changes no longer apply.
      if (entry.kind === 'create') content.delete(entry.inode);
      const directory = dirname(entry.path);
      if (at > (syncedUpTo.get(inodeOf(directory, directoryInodes)) ?? -1)) push(names, directory, entry);
    }
  });
  return { content, names };
}

/** Maps each inode to the journal index at which its latest completed sync began. */
function lastSyncs(entries: readonly JournalEntry[]): Map<number, number> {
  const begun = new Map<number, number>();
  const synced = new Map<number, number>();
  entries.forEach((entry, at) => {
    if (entry.kind === 'syncBegin') begun.set(entry.sync, at);
    if (entry.kind !== 'syncEnd') return;
    const from = begun.get(entry.sync) ?? -1;
    if (from > (synced.get(entry.inode) ?? -1)) synced.set(entry.inode, from);
  });
  return synced;
}

function inodeOf(directory: string, known: Map<string, number>): number {
  let inode = known.get(directory);
  if (inode === undefined) {
    inode = existsSync(directory) ? statSync(directory).ino : -1;
    known.set(directory, inode);
  }
  return inode;
}

/** Rolls back a random part of the file's changes, and returns the number of bytes lost. */
function undoContent(path: string, changes: readonly ContentEntry[], prng: Prng): number {
  const present = readFileSync(path);
  const durable = withoutChanges(present, changes);
  const mixed = mixOf(present, durable, prng);
  if (mixed.equals(present)) return 0;
  writeFileSync(path, mixed);
  return Math.max(1, present.length - mixed.length);
}

/** Returns the file's contents as they were before the changes. */
export function withoutChanges(present: Buffer, changes: readonly ContentEntry[]): Buffer {
  let content = Buffer.from(present);
  for (const { offset, oldSize, data } of changes.toReversed()) {
    content = Buffer.concat([content.subarray(0, oldSize), Buffer.alloc(Math.max(0, oldSize - content.length))]);
    data.copy(content, offset);
  }
  return content;
}

function mixOf(present: Buffer, durable: Buffer, prng: Prng): Buffer {
  const fate = prng.below(4);
  if (fate === 0) return durable;
  if (fate === 1) return present;
  const size = prng.between(Math.min(present.length, durable.length), Math.max(present.length, durable.length));
  // Either keep a prefix (fate 2), or decide for each block. A block that was not persisted has its old contents or zeros.
  const mixed = Buffer.alloc(size);
  present.copy(mixed);
  if (fate === 2) return mixed;
  const blockSize = blockSizes[prng.below(blockSizes.length)] as number;
  for (let start = 0; start < size; start += blockSize) {
    if (prng.chance(0.5)) continue;
    const end = Math.min(size, start + blockSize);
    mixed.fill(0, start, end);
    if (start < durable.length) durable.copy(mixed, start, start, Math.min(end, durable.length));
  }
  return mixed;
}

/** Undoes a random number of one directory's latest changes, and returns that number. */
function undoNames(changes: readonly NameEntry[], prng: Prng): number {
  const undone = changes.slice(prng.below(changes.length + 1)).toReversed();
  for (const change of undone) undoName(change);
  return undone.length;
}

function undoName(change: NameEntry): void {
  const { kind, path } = change;
  if (kind === 'create' || kind === 'mkdir') {
    rmSync(path, { recursive: true, force: true });
    return;
  }
  if (kind === 'rename' && existsSync(path)) renameSync(path, change.from);
  // If the directory's own creation was undone, its files stay lost too.
  if (change.kept !== '' && existsSync(change.kept) && existsSync(dirname(path)) && !existsSync(path))
    linkSync(change.kept, path);
}

function push<K, V>(map: Map<K, V[]>, key: K, value: V): void {
  const list = map.get(key);
  if (list === undefined) map.set(key, [value]);
  else list.push(value);
}
