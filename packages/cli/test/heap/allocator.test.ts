/** Tests that a small broker gets an allocator that returns freed buffers, or says that it lacks one. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { environmentWithout, makeDirectory } from '@jackdaw/harness';
import { allocatorWarnings } from '../../src/heap/allocator-warning.ts';

const mebibyte = 1 << 20;
const launcher = fileURLToPath(new URL('../../../bin/heap-limit.js', import.meta.url));

/** Returns the arena count and the threshold of the process that the launcher would start, or an empty string for none. */
function allocatorAfterLaunch(memoryBytes: number, env: Record<string, string> = {}): string {
  const script = `
    Object.defineProperty(process, 'platform', { value: 'linux' });
    process.constrainedMemory = () => ${memoryBytes};
    process.execve = (file, args, env) => console.log([env.MALLOC_ARENA_MAX, env.MALLOC_MMAP_THRESHOLD_].join());
    require(process.argv[1]).fitHeapLimit(${memoryBytes});`;
  const options = { encoding: 'utf8', env: { ...environmentWithout(/^(MALLOC|NODE_)/), ...env } } as const;
  return execFileSync(process.execPath, ['-e', script, launcher], options).trim();
}

test('the launcher tunes the allocator only for a small broker, and keeps what is set', () => {
  assert.equal(allocatorAfterLaunch(256 * mebibyte), '1,131072');
  assert.equal(allocatorAfterLaunch(256 * mebibyte, { MALLOC_MMAP_THRESHOLD_: '65536' }), '1,65536');
  assert.equal(allocatorAfterLaunch(1024 * mebibyte), '1,');
  assert.equal(allocatorAfterLaunch(1024 * mebibyte, { MALLOC_ARENA_MAX: '2' }), '');
  assert.equal(allocatorAfterLaunch(4096 * mebibyte), '');
});

test('the launcher fits the heap to a limit that Node overlooks, and relaunches only once if glibc drops the variable', () => {
  const script = `
    console.log(process.execArgv.filter((flag) => flag.startsWith('--max-old')).join());
    delete process.env.MALLOC_MMAP_THRESHOLD_;
    require(process.argv[2]).fitHeapLimit(${256 * mebibyte});`;
  const file = join(makeDirectory('launcher'), 'launch.cjs');
  writeFileSync(file, script);
  const options = { encoding: 'utf8', env: environmentWithout(/^(MALLOC|NODE_)/), timeout: 30_000 } as const;
  assert.equal(execFileSync(process.execPath, [file, launcher], options), '\n--max-old-space-size=128\n');
});

test('a small broker without the threshold warns, and names the variable', () => {
  const linux = { platform: 'linux', env: {} } as const;
  assert.match(allocatorWarnings(256 * mebibyte, linux).join(), /256 MiB.*MALLOC_MMAP_THRESHOLD_=131072/);
  assert.deepEqual(allocatorWarnings(256 * mebibyte, { ...linux, env: { MALLOC_MMAP_THRESHOLD_: '131072' } }), []);
  assert.deepEqual(allocatorWarnings(1024 * mebibyte, linux), []);
});
