/**
 * Tests that `dev` commands do not mistake a running broker for a stopped one, and never delete its data.
 */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { pathToFileURL } from 'node:url';
import { makeDirectory } from '@jackdaw/harness';
import { lockDirectory, NodeFs, systemProcesses } from '@jackdaw/log';
import { brokerSettings } from '../../src/dev/broker-process.ts';
import type { DevState } from '../../src/dev/state-format.ts';
import { brokerPaths, expectBroker, updateBroker, writeState } from '../../src/dev/state.ts';
import { jackdaw } from '../jackdaw-process.ts';

const needsPs = { skip: spawnSync('ps', ['-o', 'lstart=', '-p', String(process.pid)]).status !== 0 && 'needs ps' };

function createCluster(): { directory: string; state: DevState } {
  const directory = makeDirectory('running-brokers');
  const broker = { id: 1, port: 1, grpcPort: 2, adminPort: 3, ...brokerPaths(directory, 1), process: null };
  const state: DevState = { version: 1, clusterId: 'dev-x', sets: [], brokers: [broker] };
  mkdirSync(broker.dataDir);
  writeState(directory, state);
  return { directory, state };
}

/** Starts an idle process with a broker's arguments, and records it with a start time in another time zone and locale. */
function startBroker(context: TestContext, directory: string, state: DevState): void {
  const call = { program: 'jackdaw', dataDirOption: '' };
  const sets = brokerSettings(state, expectBroker(state, 1), { host: 'localhost', call }).flatMap((set) => ['--set', set]);
  const child = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)', 'server', 'start', ...sets], { stdio: 'ignore' });
  context.after(() => child.kill('SIGKILL'));
  updateBroker(directory, 1, { process: { pid: child.pid as number, startedAt: 'Mo  4 Jan 12:44:27 2021' } });
}

/** Runs a `dev` command that cannot see /proc, as on macOS. */
function devWithoutProc(directory: string, words: readonly string[], env: Record<string, string> = {}) {
  const preload = join(directory, 'hide-proc.mjs');
  writeFileSync(
    preload,
    `import fs from 'node:fs';
     import { syncBuiltinESMExports } from 'node:module';
     const { existsSync } = fs;
     fs.existsSync = (path) => path !== '/proc/self/stat' && existsSync(path);
     syncBuiltinESMExports();`,
  );
  const NODE_OPTIONS = `--import=${pathToFileURL(preload).href}`;
  return jackdaw(['dev', ...words, '--data-dir', directory], { env: { NODE_OPTIONS, ...env } });
}

test('without /proc, a broker is recognized in any time zone and locale', needsPs, async (context) => {
  const { directory, state } = createCluster();
  startBroker(context, directory, state);
  assert.match((await devWithoutProc(directory, ['down'])).stderr, /1 broker\(s\) stopped/);
});

test("without /proc, another cluster's broker that has reused the pid is left alone", needsPs, async (context) => {
  const { directory, state } = createCluster();
  startBroker(context, directory, { ...state, clusterId: 'dev-xy' });
  assert.match((await devWithoutProc(directory, ['down'])).stderr, /0 broker\(s\) stopped/);
});

test('if ps fails, dev down --clean fails too and keeps the data', needsPs, async (context) => {
  const { directory, state } = createCluster();
  startBroker(context, directory, state);
  assert.match((await devWithoutProc(directory, ['down', '--clean', '-y'], { PATH: directory })).stderr, /PS_FAILED/);
  assert.ok(existsSync(expectBroker(state, 1).dataDir));
});

test('dev down --clean keeps the data of a running broker that the state file does not list', async () => {
  const { directory, state } = createCluster();
  const { dataDir } = expectBroker(state, 1);
  const lock = lockDirectory(new NodeFs(), dataDir, { processes: systemProcesses(), token: 'broker' });
  const clean = () => jackdaw(['dev', 'down', '--clean', '-y', '--data-dir', directory]);
  assert.match((await clean()).stderr, new RegExp(`ALREADY_RUNNING: broker 1 is still running.* process ${process.pid}`));
  assert.deepEqual([existsSync(dataDir), existsSync(join(directory, 'dev.json'))], [true, true]);
  lock.release();
  assert.equal((await clean()).code, 0);
  assert.equal(existsSync(dataDir), false);
});
