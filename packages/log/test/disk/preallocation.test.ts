/** Tests how preallocated space is counted, on a model of one volume. The `disks` suite covers real file systems. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Preallocation, xfsType } from '../../src/disk/preallocation.ts';

const mebibyte = 1 << 20;
const totalMiB = 1_000;
const ext4Type = 0xef53;
const directory = join('/', 'data');

function newVolume(type: number) {
  const files = new Map<string, { sizeMiB: number; allocatedMiB: number; dev: number }>();
  const state = { nowMs: 0, othersMiB: 0 };
  const preallocation = new Preallocation({
    statfs: () => {
      const usedMiB = [...files.values()].reduce((sum, { allocatedMiB, dev }) => sum + (dev === 1 ? allocatedMiB : 0), 0);
      return { type, frsize: 4_096, blocks: totalMiB * 256, bavail: (totalMiB - usedMiB - state.othersMiB) * 256 };
    },
    stat: (path) => {
      state.nowMs++;
      const file = path === directory ? { sizeMiB: 0, allocatedMiB: 0, dev: 1 } : files.get(path);
      return file && { dev: file.dev, size: file.sizeMiB * mebibyte, blocks: file.allocatedMiB * 2_048 };
    },
    monotonicMs: () => state.nowMs,
  });
  preallocation.space(directory);
  return {
    files,
    state,
    /** Appends to a file and closes it. */
    grow: (name: string, sizeMiB: number, allocatedMiB: number, dev = 1): void => {
      const path = join(directory, name);
      const formerMiB = files.get(path)?.sizeMiB ?? 0;
      files.set(path, { sizeMiB, allocatedMiB, dev });
      preallocation.onOpen(7, path);
      preallocation.onWrite(7, formerMiB * mebibyte, (sizeMiB - formerMiB) * mebibyte);
      preallocation.onClose(7);
    },
    freeMiB: (): number => Math.round(preallocation.space(directory).freeBytes / mebibyte),
  };
}

test('B10: space that XFS has preallocated counts as free, until the file is deleted', () => {
  const { grow, freeMiB, files, state } = newVolume(xfsType);
  for (const name of ['a', 'b']) grow(name, 40, 80);
  assert.equal(freeMiB(), 920);
  files.delete(join(directory, 'a'));
  state.nowMs += 1_000;
  assert.equal(freeMiB(), 960);
});

test("B10: a file's extra blocks count as used on other file systems", () => {
  const { grow, freeMiB } = newVolume(ext4Type);
  grow('a', 40, 80);
  assert.equal(freeMiB(), 920);
});

test('B10: the preallocation of a file on another device does not count', () => {
  const { grow, freeMiB } = newVolume(xfsType);
  grow('linked', 40, 80, 2);
  assert.equal(freeMiB(), totalMiB);
});

test('B10: between scans, preallocated space that was taken back or filled is not counted twice', () => {
  const { grow, freeMiB, state } = newVolume(xfsType);
  grow('a', 40, 80);
  assert.equal(freeMiB(), 960);
  const scannedMs = state.nowMs;
  grow('a', 40, 40);
  assert.equal(freeMiB(), 960);
  grow('a', 70, 80);
  assert.equal(freeMiB(), 930);
  state.othersMiB = 900;
  assert.ok(freeMiB() <= 60, "another program's files count at once");
  assert.equal(state.nowMs, scannedMs, 'no file was scanned again');
  state.nowMs += 1_000;
  assert.equal(freeMiB(), 30);
});
