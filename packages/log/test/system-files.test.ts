/** Tests the Windows and macOS file handling, simulated by operations that fail and by an in-memory lock. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { lockDirectory, systemProcesses, type Processes } from '../src/directories/directory-lock.ts';
import { readSmallFile, StorageError } from '../src/disk/fs.ts';
import { MemoryFs } from '../src/disk/memory-fs.ts';
import { holdFile, retryIfDenied, retryUntilAllowed, removeFile, removeTree } from '../src/system-files.ts';
import { putFile, temporaryDirectory } from './support.ts';

/** Returns a function that throws `code` for its first `times` calls, and then returns the call count. */
function failing(times: number, code = 'EPERM'): () => number {
  let calls = 0;
  return () => {
    if (calls++ < times) throw Object.assign(new Error(`${code}: not now`), { code });
    return calls;
  };
}

test('a briefly denied operation is retried, while permanent denials and other errors are thrown', async () => {
  for (const code of ['EPERM', 'EACCES', 'EBUSY']) assert.equal(retryIfDenied(failing(3, code), 100), 4);
  assert.throws(() => retryIfDenied(failing(1_000), 10), /EPERM/);
  const missing = failing(1, 'ENOENT');
  assert.throws(() => retryIfDenied(missing, 100), /ENOENT/);
  assert.equal(missing(), 2, 'not called again');
  // The retry timer is unref'd, so keep the process alive explicitly.
  const alive = setInterval(() => {}, 1_000);
  assert.equal(await retryUntilAllowed(failing(5)), 6);
  await assert.rejects(retryUntilAllowed(failing(1, 'ENOSPC')), /ENOSPC/);
  clearInterval(alive);
});

test('removing files and trees does not follow links and tolerates missing paths', () => {
  const directory = temporaryDirectory();
  const outside = join(directory, 'outside');
  writeFileSync(outside, 'stays');
  mkdirSync(join(directory, 'Jürgen/数据'), { recursive: true });
  writeFileSync(join(directory, 'Jürgen/数据/a'), '');
  symlinkSync(directory, join(directory, 'Jürgen/link'));
  removeTree(join(directory, 'Jürgen'));
  removeTree(join(directory, 'Jürgen'));
  assert.equal(existsSync(join(directory, 'Jürgen')), false);
  removeFile(outside);
  removeFile(outside);
  assert.equal(existsSync(outside), false);
});

test('holdFile takes an exclusive lock on Windows and macOS, and returns null on Linux', () => {
  const path = join(temporaryDirectory(), 'held');
  const held = holdFile(path);
  if (process.platform !== 'win32' && process.platform !== 'darwin') assert.equal(held, null);
  else {
    assert.ok(held !== null && held !== 'taken');
    assert.equal(holdFile(path), 'taken');
    held.release();
  }
});

/** Simulates a process on a platform with OS-level file locks. `locks` holds the machine's locked paths. */
function onMachine(processId: number, { locks, alive }: { locks: Set<string>; alive: Set<number> }): Processes {
  return {
    self: { processId, startTime: '', bootId: '' },
    isAlive: (identity) => alive.has(identity.processId),
    hold: (path) => {
      if (locks.has(path)) return 'taken';
      locks.add(path);
      return { descriptor: 0, release: () => locks.delete(path) };
    },
  };
}

test('with OS-level locks, a crashed process has a stale lock even if its pid is reused', () => {
  const fs = new MemoryFs();
  fs.makeDirectory('/data');
  const machine = { locks: new Set<string>(), alive: new Set([1, 2]) };
  lockDirectory(fs, '/data', { processes: onMachine(1, machine), token: 'a' });
  const second = { processes: onMachine(2, machine), token: 'b' };
  assert.throws(() => lockDirectory(fs, '/data', second), /in use by process 1;/);
  // The OS has released the lock, and another program now has the pid.
  machine.locks.clear();
  const lock = lockDirectory(fs, '/data', second);
  assert.match(Buffer.from(readSmallFile(fs, '/data/.lock') ?? []).toString(), /"processId":2/);
  lock.release();
  assert.deepEqual([fs.list('/data'), machine.locks.size], [[], 0]);
});

test('an older release that uses only the lock file and a newer release exclude each other', () => {
  const fs = new MemoryFs();
  fs.makeDirectory('/data');
  const machine = { locks: new Set<string>(), alive: new Set([1, 2]) };
  const { hold: _none, ...old } = onMachine(1, machine);
  const former = lockDirectory(fs, '/data', { processes: old, token: 'a' });
  const present = { processes: onMachine(2, machine), token: 'b' };
  assert.throws(() => lockDirectory(fs, '/data', present), /in use by process 1;/);
  assert.equal(machine.locks.size, 0, 'nothing is held after a rejection');
  former.release();
  lockDirectory(fs, '/data', present);
  assert.throws(() => lockDirectory(fs, '/data', { processes: old, token: 'c' }), /in use by process 2;/);
});

test('an unreadable lock file is reported as held by another process', () => {
  const fs = new MemoryFs();
  fs.makeDirectory('/data');
  putFile(fs, '/data/.lock', Buffer.from('{"processId":'));
  const processes = { ...systemProcesses(), hold: () => 'taken' as const };
  const isNamed = (error: unknown): boolean => error instanceof StorageError && /in use by another process;/.test(error.message);
  assert.throws(() => lockDirectory(fs, '/data', { processes, token: 'a' }), isNamed);
});
