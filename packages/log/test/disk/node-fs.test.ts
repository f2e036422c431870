/** Runs the `Fs` conformance suite on the real disk, and tests how system errors are reported. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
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
