/**
 * Tests the power failure simulation by preloading the real library into a small process. Synced data must survive, and only
 * unsynced data may be lost. Skipped if there is no C compiler.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { whyNoLibraries } from '../preload/compile.ts';
import type { BrokerLayout } from '../sides/side.ts';
import { buildShim, cutPowerOf, underShim } from './shim.ts';
import { withoutChanges } from './undo.ts';

const base = mkdtempSync(join(tmpdir(), 'jackdaw-undo-'));
after(() => rmSync(base, { recursive: true }));
const library = whyNoLibraries() === undefined ? buildShim(base) : undefined;
const skip = library === undefined ? 'no C compiler' : false;

/**
 * Runs the script with the library preloaded and then cuts the power. Returns the data directory, which is `dir` in the script.
 */
function cutAfter(name: string, script: string, seed: number): string {
  const dataDir = join(base, `${name}-${seed}`, 'data');
  mkdirSync(dataDir, { recursive: true });
  const broker: BrokerLayout = { nodeId: 1, host: '127.0.0.1', port: 0, controllerPort: 0, dataDir, outputFile: '' };
  const code = `const fs = require('node:fs'); const dir = process.argv[1]; ${script}; process.kill(process.pid, 'SIGKILL');`;
  const plain = { file: process.execPath, args: ['-e', code, dataDir], env: process.env };
  const { file, args, env } = underShim({ library: library ?? '', isLying: name === 'lying' }, broker, plain);
  const run = spawnSync(file, args, { env, encoding: 'utf8' });
  assert.equal(run.signal, 'SIGKILL', run.stderr);
  cutPowerOf(broker, new Prng(seed));
  return dataDir;
}

const syncDirectory = 'const d = fs.openSync(dir); fs.fsyncSync(d);';
const writeAndSync = `const f = fs.openSync(dir + '/a', 'w+'); fs.writeSync(f, 'synced'); fs.fdatasyncSync(f); ${syncDirectory}`;
const seeds = Array.from({ length: 8 }, (_, seed) => seed);

test('B1: a file that was synced along with its directory survives every power cut', { skip }, () => {
  for (const seed of seeds) assert.equal(readFileSync(join(cutAfter('synced', writeAndSync, seed), 'a'), 'utf8'), 'synced');
});

test('B2: unsynced appends and overwrites are kept fully, partly or not at all', { skip }, () => {
  const script = `${writeAndSync}; fs.writeSync(f, 'X', 0); fs.writeSync(f, 'y'.repeat(3000), 6)`;
  const contents = seeds.map((seed) => readFileSync(join(cutAfter('appended', script, seed), 'a'), 'utf8'));
  assert.ok(contents.includes('synced'));
  assert.ok(contents.includes(`Xynced${'y'.repeat(3000)}`));
  assert.ok(contents.some((content) => content.length > 6 && content.length < 3006));
});

test('B2: an unsynced truncation can be undone', { skip }, () => {
  const script = `${writeAndSync}; fs.ftruncateSync(f, 2)`;
  const contents = seeds.map((seed) => readFileSync(join(cutAfter('cut', script, seed), 'a'), 'utf8'));
  assert.ok(contents.includes('synced'));
  assert.ok(contents.includes('sy'));
});

test('B8: a create, rename or unlink can be undone if its directory was not synced', { skip }, () => {
  const script = `${writeAndSync}; fs.writeFileSync(dir + '/b', 'b', { flush: true }); fs.renameSync(dir + '/b', dir + '/a')`;
  const names = seeds.map((seed) => {
    const dir = cutAfter('renamed', script, seed);
    return `${readdirSync(dir).sort().join()}=${existsSync(join(dir, 'a')) ? readFileSync(join(dir, 'a'), 'utf8') : ''}`;
  });
  // Syncing b's contents does not make its directory entry durable.
  assert.deepEqual([...new Set(names)].sort(), ['a,b=synced', 'a=b', 'a=synced']);
  const removed = seeds.map((seed) =>
    existsSync(join(cutAfter('removed', `${writeAndSync}; fs.unlinkSync(dir + '/a')`, seed), 'a')),
  );
  assert.deepEqual(new Set(removed), new Set([true, false]));
});

test('B1: synced data can be lost if the disk ignores fsync', { skip }, () => {
  assert.ok(seeds.some((seed) => !existsSync(join(cutAfter('lying', writeAndSync, seed), 'a'))));
});

test('undoing changes in reverse order restores the original contents', () => {
  const changes = [
    { kind: 'write', inode: 1, offset: 2, oldSize: 4, data: Buffer.from('cd') },
    { kind: 'truncate', inode: 1, offset: 1, oldSize: 6, data: Buffer.from('bXXYY') },
  ] as const;
  assert.equal(withoutChanges(Buffer.from('a'), changes).toString(), 'abcd');
});
