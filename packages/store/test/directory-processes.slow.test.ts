/** Tests that conditional writes to a directory are safe between processes, even if they stall or are killed. */
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { DirectoryStore, workDirectoryName } from '../src/directory/directory-store.ts';
import { StagedChange } from '../src/directory/staged-change.ts';
import { counterProgram } from './counter-process.ts';
import { readText } from './store-contract.ts';

test('processes that are killed at random never write the same version twice', async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'jackdaw-store-'));
  const store = new DirectoryStore(root);
  await store.put('counter', Buffer.from('0'));
  const written: number[] = [];
  const progress = new EventEmitter();
  const start = (): ChildProcess => {
    const child = spawn(process.execPath, [counterProgram, root], { stdio: ['ignore', 'pipe', 'inherit'] });
    createInterface(child.stdout).on('line', (line) => progress.emit('written', written.push(Number(line))));
    return child;
  };
  const kill = async (child: ChildProcess | undefined): Promise<unknown> =>
    child?.kill('SIGKILL') === true && once(child, 'close');
  const children = [start(), start(), start()];
  t.after(async () => {
    await Promise.all(children.map(kill));
    rmSync(root, { recursive: true });
  });

  const kills = 4;
  for (let round = 1; round <= kills; round++) {
    while (written.length < 40 * round) await once(progress, 'written');
    await kill(children.shift());
    children.push(start());
  }
  await Promise.all(children.splice(0).map(kill));
  assert.equal(new Set(written).size, written.length);
  // Each killed process may have written one value without printing it.
  const unreported = Number(await readText(store, 'counter')) - written.length;
  assert.ok(unreported >= 0 && unreported <= kills + 3, `${unreported} unreported writes`);
});

test('a lock whose holder has stalled is broken, and the holder can no longer write', async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'jackdaw-store-'));
  t.after(() => rmSync(root, { recursive: true }));
  const store = new DirectoryStore(root);
  const { etag } = await store.put('manifest', Buffer.from('first'));
  const call = { name: 'stalled', signal: new AbortController().signal, onProgress: () => undefined };
  const stalled = new StagedChange(join(root, workDirectoryName), call);
  await stalled.begin();
  writeFileSync(stalled.file, 'stale');
  await stalled.lock('manifest');

  await store.put('manifest', Buffer.from('second'), { ifMatch: etag });
  assert.throws(() => renameSync(stalled.file, join(root, 'manifest')), { code: 'ENOENT' });
  await stalled.end();
  assert.equal(await readText(store, 'manifest'), 'second');
});
