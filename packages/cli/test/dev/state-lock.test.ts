/** Tests that concurrent `dev` commands do not overwrite each other's changes. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { brokerPaths, expectState, writeState } from '../../src/dev/state.ts';

test('concurrent changes are all kept, even after a killed command left the lock', async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-state-'));
  context.after(() => rmSync(directory, { recursive: true, force: true }));
  const broker = { id: 1, port: 1, grpcPort: 2, adminPort: 3, process: null, ...brokerPaths(directory, 1) };
  writeState(directory, { version: 1, clusterId: 'dev', sets: [], brokers: [broker] });
  const lock = join(directory, 'dev.json.lock');
  const script = `
    const { changeState } = await import(${JSON.stringify(new URL('../../src/dev/state.js', import.meta.url).href)});
    for (let i = 0; i < 100; i++) changeState(process.argv[1], (state) => ({ ...state, sets: [...state.sets, 'x'] }));`;
  const change = () => promisify(execFile)(process.execPath, ['--input-type=module', '-e', script, directory]);
  mkdirSync(lock);
  utimesSync(lock, 1, 1);
  await change();
  await Promise.all([change(), change(), change()]);
  assert.equal(expectState(directory).sets.length, 400);
});
