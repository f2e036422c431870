/**
 * Tests that the commands in hints can be run as printed and target the same cluster as the original command.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { GlobalArgs } from '../src/global-args.ts';
import { invocationOf, completeCommand, shellQuote, expandCommands } from '../src/invocation.ts';
import { jackdaw } from './jackdaw-process.ts';

const args: GlobalArgs = {
  'bootstrap-server': 'prod:9092',
  profile: undefined,
  'command-config': 'my file',
  'command-property': ['sasl.password=x', 'acks=all'],
  output: undefined,
  quiet: false,
  verbose: false,
  color: true,
  timeout: '30s',
  yes: false,
};

test('a suggested command repeats the connection options and masks secrets', () => {
  const call = invocationOf(args, {});
  const options = "-b prod:9092 --command-config 'my file' -X 'sasl.password=…' -X acks=all";
  assert.equal(expandCommands('see `jackdaw topic list`, or wait', call), `see \`jackdaw topic list ${options}\`, or wait`);
  assert.equal(completeCommand('topic list -b other:1', call), 'jackdaw topic list -b other:1');
  assert.equal(completeCommand('dev up', call), 'jackdaw dev up');
  assert.equal(completeCommand('topic --help', call), 'jackdaw topic --help');
  const dev = invocationOf({ ...args, 'data-dir': "it's here" } as GlobalArgs, { npm_command: 'start' });
  assert.equal(completeCommand('dev down', dev), String.raw`npx jackdaw dev down --data-dir 'it'\''s here'`);
});

test('a backtick in a quoted argument does not end a suggested command', () => {
  const call = { program: 'jackdaw', connection: ' -b prod:9092', dataDirOption: '', directory: null };
  const command = `jackdaw acl remove ${shellQuote("User:it's `id`", 'linux')}`;
  assert.equal(expandCommands(`run \`${command}\``, call), `run \`${command} -b prod:9092\``);
});

test('arguments are quoted for the shell of each platform', () => {
  assert.deepEqual(
    ['a-b/c.d', 'a b', '$x'].map((word) => shellQuote(word, 'linux')),
    ['a-b/c.d', "'a b'", "'$x'"],
  );
  assert.equal(shellQuote('C:\\my data', 'win32'), '"C:\\my data"');
});

test('a hint to delete a cluster includes its directory and works when pasted into a shell', async (context) => {
  const root = mkdtempSync(join(tmpdir(), 'jackdaw-hint-'));
  context.after(() => rmSync(root, { recursive: true, force: true }));
  const clusters = ['default/jackdaw/dev', "a cluster's $HOME"].map((name) => join(root, name)) as [string, string];
  for (const directory of clusters) {
    const place = { dataDir: join(directory, 'broker-1'), logFile: join(directory, 'broker-1.log') };
    mkdirSync(join(place.dataDir, 'orders-0'), { recursive: true });
    const brokers = [{ id: 1, port: 1, grpcPort: 2, adminPort: 3, ...place, process: null }];
    writeFileSync(join(directory, 'dev.json'), JSON.stringify({ version: 1, clusterId: 'c', sets: [], brokers }));
  }
  const env = { XDG_STATE_HOME: join(root, 'default'), JACKDAW_DEV_DIR: '' };
  const rejected = await jackdaw(['dev', 'up', '-n', '3', '--data-dir', clusters[1]], { env });
  assert.equal(rejected.code, 2);
  const hinted = /`([^`]+ dev down --clean [^`]+)`/.exec(rejected.stderr)?.[1] ?? '';
  const runInShell = (line: string): string =>
    execFileSync('sh', ['-c', `${line} 2>&1`], { env: { ...process.env, ...env }, encoding: 'utf8' });
  assert.throws(() => runInShell(hinted), { status: 2, stdout: /add --yes/ });
  const said = runInShell(`${hinted} --yes`);
  assert.match(said, /the data of 1 broker\(s\) in .* will be permanently deleted: 1 topic\(s\), /);
  assert.deepEqual(
    clusters.map((directory) => existsSync(join(directory, 'broker-1'))),
    [true, false],
  );
});
