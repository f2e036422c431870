/**
 * The conformance suite that every `Fs` implementation must pass.
 */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { readFully, readSmallFile, StorageError, writeFully, type Fs } from '../../src/disk/fs.ts';

interface Fixture {
  fs: Fs;
  root: string;
}

const bytes = (text: string): Uint8Array => Buffer.from(text);
const isKind = (kind: string) => (error: unknown) => error instanceof StorageError && error.kind === kind;

export function fsConformance(name: string, setUp: () => Fixture): void {
  describe(`${name} conforms to the Fs contract`, () => {
    testContents(setUp);
    testNames(setUp);
  });
}

function testContents(setUp: () => Fixture): void {
  test('data written from several buffers is read back at the same position', async () => {
    const { fs, root } = setUp();
    const file = fs.open(`${root}/a`, 'write');
    assert.equal(writeFully(fs, file, [bytes('one'), bytes('two'), bytes('three')], 0), 11);
    writeFully(fs, file, [bytes('TWO')], 3);
    assert.equal(fs.size(file), 11);
    const target = new Uint8Array(20);
    assert.equal(await readFully(fs, file, target, 3), 8);
    assert.equal(Buffer.from(target.subarray(0, 8)).toString(), 'TWOthree');
    assert.equal(fs.readSmall(file, target, 11), 0);
    fs.close(file);
  });

  test('a direct read returns unsynced data at any position, and ends with the file', async () => {
    const { fs, root } = setUp();
    const content = Uint8Array.from({ length: 200_000 }, (_, i) => i % 251);
    const file = fs.open(`${root}/a`, 'write');
    writeFully(fs, file, [content], 0);
    const direct = fs.open(`${root}/a`, 'direct');
    for (const position of [0, 1, 65_535, 65_536, 150_001, 200_000, 300_000]) {
      const target = new Uint8Array(70_001).subarray(1);
      const count = await readFully(fs, direct, target, position);
      assert.deepEqual(target.subarray(0, count), content.subarray(position, position + target.length));
    }
    fs.close(direct);
    fs.close(file);
  });

  test('truncating shortens a file and extends it with zeros', () => {
    const { fs, root } = setUp();
    const file = fs.open(`${root}/a`, 'write');
    writeFully(fs, file, [bytes('abcdef')], 0);
    fs.truncate(file, 2);
    fs.truncate(file, 4);
    fs.close(file);
    assert.deepEqual(readSmallFile(fs, `${root}/a`), new Uint8Array([97, 98, 0, 0]));
  });

  test('a file that is open stays readable after it was unlinked', async () => {
    const { fs, root } = setUp();
    const file = fs.open(`${root}/a`, 'write');
    writeFully(fs, file, [bytes('still here')], 0);
    fs.unlink(`${root}/a`);
    const target = new Uint8Array(10);
    assert.equal(await fs.read(file, target, 0), 10);
    assert.equal(Buffer.from(target).toString(), 'still here');
    fs.close(file);
  });

  test('syncs of files and directories succeed', async () => {
    const { fs, root } = setUp();
    const file = fs.open(`${root}/a`, 'write');
    writeFully(fs, file, [bytes('x')], 0);
    await fs.dataSync(file);
    fs.dataSyncNow(file);
    await fs.syncDirectory(root);
    fs.syncDirectoryNow(root);
    fs.close(file);
  });
}

function testNames(setUp: () => Fixture): void {
  test('read mode requires an existing file, and exclusive mode requires a new one', () => {
    const { fs, root } = setUp();
    assert.throws(() => fs.open(`${root}/a`, 'read'), isKind('notFound'));
    fs.close(fs.open(`${root}/a`, 'exclusive'));
    assert.throws(() => fs.open(`${root}/a`, 'exclusive'), isKind('exists'));
    fs.close(fs.open(`${root}/a`, 'read'));
  });

  test('rename replaces its target, link does not, and unlink tolerates a missing file', () => {
    const { fs, root } = setUp();
    for (const name of ['a', 'b']) {
      const file = fs.open(`${root}/${name}`, 'write');
      writeFully(fs, file, [bytes(name)], 0);
      fs.close(file);
    }
    assert.throws(() => fs.link(`${root}/a`, `${root}/b`), isKind('exists'));
    fs.rename(`${root}/a`, `${root}/b`);
    assert.equal(fs.stat(`${root}/a`), null);
    assert.deepEqual(readSmallFile(fs, `${root}/b`), Uint8Array.from(bytes('a')));
    fs.link(`${root}/b`, `${root}/c`);
    fs.unlink(`${root}/b`);
    fs.unlink(`${root}/b`);
    assert.deepEqual(fs.list(root), ['c']);
    assert.throws(() => fs.rename(`${root}/x`, `${root}/y`), isKind('notFound'));
  });

  test('directories can be created with parents, listed, renamed with their content, and removed when empty', () => {
    const { fs, root } = setUp();
    fs.makeDirectory(`${root}/d/e`);
    fs.makeDirectory(`${root}/d/e`);
    fs.close(fs.open(`${root}/d/e/f`, 'write'));
    assert.equal(fs.stat(`${root}/d/e`)?.isDirectory, true);
    fs.rename(`${root}/d`, `${root}/g`);
    assert.deepEqual(fs.list(`${root}/g/e`), ['f']);
    assert.throws(() => fs.removeDirectory(`${root}/g/e`), StorageError);
    fs.unlink(`${root}/g/e/f`);
    fs.removeDirectory(`${root}/g/e`);
    fs.removeDirectory(`${root}/g/e`);
    assert.deepEqual(fs.list(`${root}/g`), []);
  });
}
