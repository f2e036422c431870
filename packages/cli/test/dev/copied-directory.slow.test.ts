/**
 * Tests that commands on a copied or moved development cluster directory never affect the original.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { freePorts } from '@jackdaw/testing';
import { identityOf, type ProcessIdentity } from '../../src/dev/process-identity.ts';
import type { DevState } from '../../src/dev/state-format.ts';
import { originalOf, readState, writeState } from '../../src/dev/state.ts';
import { jackdaw } from '../jackdaw-process.ts';

function temporary(context: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-copied-'));
  context.after(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** Writes a state file in the 0.1.0 format, which has absolute paths and no home directory. */
function writeOldState(directory: string, process: ProcessIdentity | null): void {
  const places = { dataDir: join(directory, 'broker-1'), logFile: join(directory, 'broker-1.log') };
  const brokers = [{ id: 1, port: 9092, grpcPort: 9192, adminPort: 9644, ...places, process }];
  mkdirSync(places.dataDir, { recursive: true });
  writeFileSync(join(directory, 'dev.json'), JSON.stringify({ version: 1, clusterId: 'c', sets: [], brokers }));
}

async function runningProcess(context: TestContext): Promise<ProcessIdentity> {
  const child = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)'], { stdio: 'ignore' });
  await once(child, 'spawn');
  context.after(() => child.kill('SIGKILL'));
  return identityOf(child.pid as number) as ProcessIdentity;
}

for (const format of ['0.1.0', 'this version']) {
  test(`a state file of ${format} keeps its processes when moved, but not when copied`, async (context) => {
    const root = temporary(context);
    const [original, copy, moved] = [join(root, 'original'), join(root, 'copy'), join(root, 'moved')];
    const identity = await runningProcess(context);
    writeOldState(original, identity);
    if (format !== '0.1.0') writeState(original, readState(original) as DevState);
    const lock = JSON.stringify({ processId: identity.pid, startTime: '1', bootId: '2', token: 't' });
    writeFileSync(join(original, 'broker-1/.lock'), lock);
    cpSync(original, copy, { recursive: true });

    const copied = readState(copy) as DevState;
    assert.equal(copied.brokers[0]?.process, null);
    assert.equal(copied.brokers[0].dataDir, join(copy, 'broker-1'));
    assert.equal(copied.brokers[0].logFile, join(copy, 'broker-1.log'));
    assert.equal(originalOf(copy, copied), original);
    writeState(copy, copied);
    assert.equal(originalOf(copy, readState(copy) as DevState), undefined, 'with its first state it is a cluster of its own');
    assert.equal(existsSync(join(copy, 'broker-1/.lock')), false, 'a broker can start there');
    assert.equal(readFileSync(join(original, 'broker-1/.lock'), 'utf8'), lock);

    renameSync(original, moved);
    const after = readState(moved) as DevState;
    assert.deepEqual([after.brokers[0]?.process?.pid, after.brokers[0]?.process?.startedAt], [identity.pid, identity.startedAt]);
    assert.equal(after.brokers[0]?.dataDir, join(moved, 'broker-1'));
  });
}

test('a copy of a running cluster starts on its own data once the original stops, then both can run', async (context) => {
  const root = mkdtempSync(join(tmpdir(), 'jackdaw-copied-'));
  const [original, copy] = [join(root, 'original'), join(root, "it's a copy")];
  const dev = async (word: string, directory: string, ...more: string[]): ReturnType<typeof jackdaw> =>
    jackdaw(['dev', word, '--data-dir', directory, ...more]);
  context.after(async () => {
    // Stop the brokers before deleting their directories.
    for (const directory of [original, copy]) if (existsSync(join(directory, 'dev.json'))) await dev('down', directory);
    rmSync(root, { recursive: true, force: true });
  });
  const [kafka, grpc, admin, otherKafka, otherGrpc, otherAdmin] = (await freePorts(6)).map(String) as [string, ...string[]];
  const ports = ['--port', kafka, '--grpc-port', grpc as string, '--admin-port', admin as string];
  const up = await dev('up', original, '-n', '1', '--detach', ...ports);
  assert.equal(up.code, 0, up.stderr);
  const at = ['-b', `127.0.0.1:${kafka}`];
  assert.equal((await jackdaw(['topic', 'create', 'orders', ...at])).code, 0);
  cpSync(original, copy, { recursive: true });

  assert.match((await dev('kill', copy, '1')).stderr, /NOT_RUNNING/);
  assert.match((await dev('down', copy)).stderr, new RegExp(`a copy of ${original}, whose brokers are not affected`));
  const otherPorts = ['--port', otherKafka, '--grpc-port', otherGrpc, '--admin-port', otherAdmin] as string[];
  const rejected = await dev('up', copy, '--detach', ...otherPorts);
  assert.match(rejected.stderr, new RegExp(`SAME_CLUSTER: 127.0.0.1:${kafka} serves .* of which .* is a copy`));

  assert.match((await dev('down', original)).stderr, /^1 broker\(s\) stopped$/m);
  const copied = await dev('up', copy, '--detach', ...otherPorts);
  assert.equal(copied.code, 0, copied.stderr);
  const deleting = jackdaw(['topic', 'delete', 'orders', '-b', `127.0.0.1:${otherKafka}`]);
  const restarted = await dev('up', original, '--detach');
  assert.equal(restarted.code, 0, restarted.stderr);
  assert.equal((await deleting).code, 0);
  assert.equal((await dev('down', copy, '--clean', '-y')).code, 0);
  assert.equal(existsSync(join(copy, 'broker-1')), false);
  assert.equal((await jackdaw(['topic', 'list', '-o', 'name', ...at])).stdout, 'orders\n');
});
