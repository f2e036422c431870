/** Tests the quorum's database on a completely full disk and with corrupt files. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  statSync,
  statfsSync,
  writeFileSync,
} from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { until } from '@jackdaw/harness';
import { StorageError } from '@jackdaw/log';
import { openLevelDatabase } from '../../../src/runtime/database/level-database.ts';
import { verifyTables } from '../../../src/runtime/database/level-tables.ts';
import { syncMarkFile } from '../../../src/runtime/database/sync-mark.ts';

function smallDisk(context: TestContext): string | undefined {
  const path = mkdtempSync(join(tmpdir(), 'jackdaw-level-'));
  try {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64m', 'jackdaw-test', path], { stdio: 'pipe' });
  } catch {
    rmdirSync(path);
    context.skip('tmpfs cannot be mounted here');
    return undefined;
  }
  context.after(() => {
    execFileSync('umount', ['-l', path], { stdio: 'pipe' });
    rmdirSync(path);
  });
  return path;
}

/** Fills the file system completely. `free` releases the space again. */
function fill(path: string): { free: () => void } {
  const ballast = join(path, 'ballast');
  for (const size of [1 << 20, 4_096]) {
    for (let left = statfsSync(path).bavail * statfsSync(path).bsize; left >= size; left -= size) {
      appendFileSync(ballast, Buffer.alloc(size));
    }
  }
  return { free: () => rmSync(ballast) };
}

const value = Buffer.alloc(3_000, 7);

test('B10: the quorum keeps writing on a completely full disk and loses nothing', async (context) => {
  const disk = smallDisk(context);
  if (disk === undefined) return;
  const directory = join(disk, 'raft');
  execFileSync('mkdir', [directory]);
  const db = await openLevelDatabase(directory);
  const put = (key: string): Promise<void> => db.write([{ type: 'put', key, value }], true);
  for (let i = 0; i < 20; i++) await put(`before-${i}`);
  const ballast = fill(disk);
  assert.equal(statfsSync(disk).bavail, 0);
  // Write concurrently, as a snapshot and an entry might.
  await Promise.all([put('full-a'), put('full-b')]);
  for (let i = 0; i < 100; i++) await put(`full-${i}`);
  await db.close();
  ballast.free();
  const again = await openLevelDatabase(directory);
  const keys = (await again.entries('', '~')).map(([key]) => key);
  assert.equal(keys.filter((key) => key.startsWith('before-')).length, 20);
  assert.equal(keys.filter((key) => key.startsWith('full-')).length, 102);
  assert.ok(existsSync(join(directory, 'reserved-space')), 'there is a reserve for the next time');
  await again.close();
});

test('B10: the database uses its reserve to open on a completely full disk', async (context) => {
  const disk = smallDisk(context);
  if (disk === undefined) return;
  const directory = join(disk, 'raft');
  mkdirSync(directory);
  const db = await openLevelDatabase(directory);
  await db.write([{ type: 'put', key: 'a', value }], true);
  await db.close();
  fill(disk);
  const again = await openLevelDatabase(directory);
  assert.deepEqual(await again.get('a'), value);
  await again.write([{ type: 'put', key: 'b', value }], true);
  await again.close();
});

test('B10: the reserved space is reclaimed once the disk has room, even without a write', async (context) => {
  const disk = smallDisk(context);
  if (disk === undefined) return;
  const directory = join(disk, 'raft');
  execFileSync('mkdir', [directory]);
  const reserve = join(directory, 'reserved-space');
  const db = await openLevelDatabase(directory);
  const put = (key: string): Promise<void> => db.write([{ type: 'put', key, value }], true);
  const { size } = statSync(reserve);
  for (let round = 0; round < 3; round++) {
    const ballast = fill(disk);
    await put(`full-${round}`);
    assert.ok(!existsSync(reserve), 'it was needed');
    ballast.free();
    const isReserved = (): boolean => existsSync(reserve) && statSync(reserve).size >= size;
    await until('the space is reserved again', isReserved, { timeoutMs: 10_000, intervalMs: 10 });
  }
  await db.close();
});

test('B10: a write fails with noSpace once the reserved space is exhausted', async (context) => {
  const disk = smallDisk(context);
  if (disk === undefined) return;
  const directory = join(disk, 'raft');
  execFileSync('mkdir', [directory]);
  const db = await openLevelDatabase(directory);
  fill(disk);
  const writeUntilRejected = async (): Promise<never> => {
    for (let i = 0; ; i++) await db.write([{ type: 'put', key: `${i}`, value: Buffer.alloc(100_000, i) }], true);
  };
  await assert.rejects(writeUntilRejected(), (error) => error instanceof StorageError && error.kind === 'noSpace');
  await db.close();
});

test('B16: a corrupt or missing database file is reported as corruption, with the directory', async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-level-'));
  context.after(() => rmSync(directory, { recursive: true }));
  const db = await openLevelDatabase(directory);
  await db.write([{ type: 'put', key: 'a', value }], true);
  await db.close();
  const manifest = readdirSync(directory).find((name) => name.startsWith('MANIFEST')) ?? assert.fail();
  const isDamage = (error: unknown): boolean =>
    error instanceof StorageError && error.kind === 'corrupt' && error.message.includes(directory);
  const whole = readFileSync(join(directory, manifest));
  const flipped = Buffer.from(whole);
  // Flip two bits, because a single flipped bit would be corrected.
  flipped[12] = (flipped[12] ?? 0) ^ 3;
  writeFileSync(join(directory, manifest), flipped);
  await assert.rejects(openLevelDatabase(directory), isDamage);
  writeFileSync(join(directory, manifest), whole);
  writeFileSync(join(directory, 'CURRENT'), 'MANIFEST-000999\n');
  await assert.rejects(openLevelDatabase(directory), isDamage);
  writeFileSync(join(directory, 'CURRENT'), 'MANIFEST-000999');
  await assert.rejects(openLevelDatabase(directory), isDamage);
});

test('an unreadable table is reported as an I/O error, with the file name', (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-level-'));
  context.after(() => rmSync(directory, { recursive: true }));
  // A directory cannot be read as a file, even by root.
  mkdirSync(join(directory, '000005.ldb'));
  assert.throws(
    () => verifyTables(directory, new Map([[5, 100]])),
    (error) => error instanceof StorageError && error.kind === 'io' && error.message.includes('000005.ldb'),
  );
});

test('a sync mark that cannot be written is reported once, and fails no write', async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-level-'));
  context.after(() => rmSync(directory, { recursive: true }));
  const errors: unknown[] = [];
  const db = await openLevelDatabase(directory, undefined, (error) => errors.push(error));
  mkdirSync(join(directory, syncMarkFile));
  for (const key of ['a', 'b', 'c']) await db.write([{ type: 'put', key, value }], true);
  assert.deepEqual(await db.get('c'), value);
  await db.close();
  assert.equal(errors.length, 1);
  assert.match(String(errors[0]), /sync-mark/);
});

test('a failed fsync of the sync mark is reported', async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-level-'));
  context.after(() => rmSync(directory, { recursive: true }));
  const errors: unknown[] = [];
  const db = await openLevelDatabase(directory, undefined, (error) => errors.push(error));
  const file = await open(join(directory, 'CURRENT'));
  const failure = new Error('EIO');
  context.mock.method(Object.getPrototypeOf(file) as FileHandle, 'datasync', () => Promise.reject(failure));
  await file.close();
  await db.write([{ type: 'put', key: 'a', value }], true);
  await db.close();
  assert.deepEqual(errors, [failure]);
});
