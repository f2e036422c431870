/**
 * Tests `dev up` when its terminal is closed or `dev down` is run, and its startup timeout on a busy machine.
 */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { freePorts } from '@jackdaw/testing';
import { ProgressTimeout } from '../../src/dev/readiness.ts';
import { readState } from '../../src/dev/state.ts';

const bin = fileURLToPath(new URL('../../../bin/jackdaw.js', import.meta.url));

async function startInForeground(context: TestContext) {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-hangup-'));
  const [port, grpcPort, adminPort] = (await freePorts(3)).map(String) as [string, string, string];
  const ports = ['--port', port, '--grpc-port', grpcPort, '--admin-port', adminPort];
  const child = spawn(process.execPath, [bin, 'dev', 'up', '-n', '1', '--data-dir', directory, ...ports]);
  context.after(() => {
    child.kill('SIGKILL');
    const pid = readState(directory)?.brokers[0]?.process?.pid;
    if (pid !== undefined) process.kill(pid, 'SIGKILL');
    rmSync(directory, { recursive: true, force: true });
  });
  let output = '';
  while (!output.includes('Ctrl-C stops the cluster')) output += String((await once(child.stdout, 'data')) as [Buffer]);
  return { child, directory };
}

test('dev down ends a dev up that runs in another terminal', async (context) => {
  const { child, directory } = await startInForeground(context);
  const exited = once(child, 'exit');
  assert.equal(spawnSync(process.execPath, [bin, 'dev', 'down', '--data-dir', directory]).status, 0);
  assert.deepEqual(await exited, [0, null]);
});

test('closing the terminal shuts the brokers down gracefully', async (context) => {
  const { child, directory } = await startInForeground(context);
  // A closing terminal causes two SIGHUPs, from the kernel and from the shell.
  child.kill('SIGHUP');
  child.kill('SIGHUP');
  assert.deepEqual(await once(child, 'exit'), [0, null]);
  assert.equal(readState(directory)?.brokers[0]?.process, null);
  assert.ok(existsSync(join(directory, 'broker-1/.kafka_cleanshutdown')));
});

test('the startup timeout is extended while there is progress, up to a fixed limit', () => {
  const timeout = new ProgressTimeout(60, 0);
  const ends = (until: number, signsAt: (nowMs: number) => string): number => {
    let nowMs = 0;
    while (nowMs < until && !timeout.isOver(nowMs, signsAt(nowMs))) nowMs++;
    return nowMs;
  };
  assert.equal(
    ends(1_000, (nowMs) => String(Math.min(nowMs, 300))),
    361,
    'no change since 300',
  );
  assert.ok(new ProgressTimeout(60, 0).isOver(601, 'only complaints'));
});
