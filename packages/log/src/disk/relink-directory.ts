/**
 * Renames a directory that the file system refuses to rename. Overlayfs fails with EXDEV for a directory that lies in a lower
 * layer, such as a partition that was created while a container image was built.
 *
 * The files are hard-linked into a new directory, which gets the new name once it is complete. The old directory is then removed.
 * A crash can leave all or part of the old directory behind, but never an incomplete directory under the new name.
 */
import { chmodSync, linkSync, mkdirSync, readdirSync, renameSync, rmdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { removeTree } from '../system-files.ts';

/** The directory in which the links are collected. One name suffices, because the rename is synchronous. */
const stagingName = '.jackdaw-renaming';

/** `from` and `to` must have the same parent. Throws the system's error, or that of `syncDirectory`. */
export function relinkDirectory(from: string, to: string, syncDirectory: (path: string) => void): void {
  const parent = dirname(from);
  const staging = join(parent, stagingName);
  removeTree(staging);
  linkTree(from, staging, syncDirectory);
  renameSync(staging, to);
  syncDirectory(parent);
  // In this order, a partition's topic id is removed after its segments, so recovery can tell to which topic a remainder belongs.
  for (const name of readdirSync(from).sort()) removeTree(join(from, name));
  rmdirSync(from);
}

function linkTree(from: string, to: string, syncDirectory: (path: string) => void): void {
  mkdirSync(to);
  chmodSync(to, statSync(from).mode);
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    if (entry.isDirectory()) linkTree(join(from, entry.name), join(to, entry.name), syncDirectory);
    else linkSync(join(from, entry.name), join(to, entry.name));
  }
  syncDirectory(to);
}
