/**
 * Tests that `dev` commands without --data-dir find the cluster that `npm start` keeps in ./data.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { brokerPaths, writeState } from '../../src/dev/state.ts';
import { jackdaw, type Finished } from '../jackdaw-process.ts';

interface Directories {
  readonly usual: string;
  readonly ofStart: string;
  readonly dev: (...words: string[]) => Promise<Finished>;
}

function createDirectories(context: TestContext): Directories {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-find-'));
  context.after(() => rmSync(directory, { recursive: true, force: true }));
  const usual = join(directory, 'usual');
  return {
    usual,
    ofStart: join(directory, 'data'),
    dev: (...words) => jackdaw(['dev', ...words], { cwd: directory, env: { JACKDAW_DEV_DIR: usual } }),
  };
}

/** Creates the state of a stopped single-broker cluster. */
function makeCluster(directory: string, clusterId: string): void {
  const broker = { id: 1, port: 1, grpcPort: 2, adminPort: 3, ...brokerPaths(directory, 1), process: null };
  mkdirSync(broker.dataDir, { recursive: true });
  writeState(directory, { version: 1, clusterId, sets: [], brokers: [broker] });
}

test('without a default cluster, commands use ./data and include it in their hints', async (context) => {
  const { ofStart, dev } = createDirectories(context);
  assert.match((await dev('status')).stderr, /NO_CLUSTER/);
  makeCluster(ofStart, 'of-start');
  assert.match((await dev('status', '-o', 'json')).stdout, /"clusterId": "of-start"/);
  assert.match((await dev('kill', '1')).stderr, /hint: start it with `.*jackdaw\.js'? dev start 1 --data-dir data`/);
});

test('the default cluster takes precedence, and --clean requires --data-dir for any other', async (context) => {
  const { usual, ofStart, dev } = createDirectories(context);
  makeCluster(ofStart, 'of-start');
  const rejected = await dev('down', '--clean');
  assert.match(rejected.stderr, /NO_CLUSTER: .* but there is one in .*data\nhint: .*dev down --clean --data-dir data`/);
  assert.equal(rejected.code, 1);
  assert.ok(existsSync(join(ofStart, 'dev.json')));
  makeCluster(usual, 'usual');
  assert.match((await dev('status', '-o', 'json')).stdout, /"clusterId": "usual"/);
  assert.equal((await dev('down', '--clean', '-y')).code, 0);
  assert.deepEqual([existsSync(join(usual, 'dev.json')), existsSync(join(ofStart, 'dev.json'))], [false, true]);
});
