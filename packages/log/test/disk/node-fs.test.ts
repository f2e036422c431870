/** Runs the `Fs` conformance suite on the real disk, and tests how system errors are reported. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { NodeFs } from '../../src/disk/node-fs.ts';
import { fsConformance } from './fs-conformance.ts';
import { temporaryDirectory } from '../support.ts';

fsConformance('NodeFs', () => ({ fs: new NodeFs(), root: temporaryDirectory() }));

test('a write to a full device fails with noSpace', { skip: !existsSync('/dev/full') && 'needs /dev/full' }, (t) => {
  const fs = new NodeFs();
  const file = fs.open('/dev/full', 'write');
  t.after(() => fs.close(file));
  const bytes = new Uint8Array(1);
  for (const buffers of [[bytes], [bytes, bytes]]) {
    assert.throws(() => fs.write(file, buffers, 0), { name: 'StorageError', kind: 'noSpace' });
  }
});

test(
  'a failed write, read or removal is a StorageError',
  { skip: process.platform === 'win32' && 'needs POSIX errors' },
  async (t) => {
    const fs = new NodeFs();
    const path = join(temporaryDirectory(), 'directory');
    fs.makeDirectory(path);
    const directory = fs.open(path, 'read');
    t.after(() => fs.close(directory));
    const expected = { name: 'StorageError', kind: 'io' };
    assert.throws(() => fs.write(directory, [new Uint8Array(1)], 0), expected);
    await assert.rejects(fs.read(directory, new Uint8Array(1), 0), expected);
    await assert.rejects(fs.remove(path), { ...expected, path });
  },
);

test("a directory in an overlay's lower layer can be renamed, even while a file is open", async (t) => {
  const root = temporaryDirectory();
  const [lower, upper, work, merged] = [join(root, 'lower'), join(root, 'upper'), join(root, 'work'), join(root, 'merged')];
  // The last directory is what a crash during an earlier rename has left.
  for (const path of [upper, work, merged, join(lower, 'a-0', 'inner'), join(lower, '.jackdaw-renaming', 'stale')])
    mkdirSync(path, { recursive: true });
  for (const name of ['0.log', 'inner/file']) writeFileSync(join(lower, 'a-0', name), 'old');
  const options = `lowerdir=${lower},upperdir=${upper},workdir=${work},redirect_dir=off`;
  try {
    execFileSync('mount', ['-t', 'overlay', '-o', options, 'jackdaw-test', merged], { stdio: 'pipe' });
  } catch {
    return t.skip('overlayfs cannot be mounted here');
  }
  try {
    const [from, to] = [join(merged, 'a-0'), join(merged, 'a-0.1-stray')];
    assert.throws(() => renameSync(from, to), { code: 'EXDEV' });
    const fs = new NodeFs();
    const file = fs.open(join(from, '0.log'), 'write');
    await fs.moveDirectory(from, to);
    fs.write(file, [Buffer.from(' and new')], 3);
    fs.close(file);
    assert.deepEqual(readdirSync(merged), ['a-0.1-stray']);
    assert.equal(readFileSync(join(to, '0.log'), 'utf8'), 'old and new');
    assert.equal(readFileSync(join(to, 'inner', 'file'), 'utf8'), 'old');
  } finally {
    execFileSync('umount', ['-l', merged]);
  }
});
