/** Runs `jackdaw server start` as a process, on ports that leave room for the brokers of `--brokers`. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { freePorts } from '@jackdaw/testing';

export const bin = fileURLToPath(new URL('../../../bin/jackdaw.js', import.meta.url));
const timeoutMs = 60_000;

export interface LogLine {
  readonly msg: string;
  readonly process?: string;
  readonly nodeId?: number | null;
  readonly instance?: number;
  readonly brokerPid?: number;
}

export async function until(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  while (!(await isDone())) {
    assert.ok(performance.now() < deadlineMs, `timed out waiting until ${what}`);
    await sleep(50);
  }
}

export async function isFree(port: number): Promise<boolean> {
  const server = createServer().listen(port, '127.0.0.1');
  try {
    await once(server, 'listening');
  } catch {
    return false;
  }
  await new Promise((resolve) => server.close(resolve));
  return true;
}

/** Returns a machine for up to three brokers. Its client port is `port`, followed by the controller port and the admin port. */
export async function newMachine(context: TestContext) {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-unit-'));
  const port = await freeRange();
  const stops: (() => Promise<unknown>)[] = [];
  context.after(async () => {
    await Promise.all(stops.map((stop) => stop()));
    rmSync(directory, { recursive: true, force: true, maxRetries: 10 });
  });
  const listeners = `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${port + 1}`;
  const common = ['--listeners', listeners, '--data-dir', join(directory, 'data'), '--set', `admin.port=${port + 2}`];
  const start = (...args: string[]) => {
    const child = spawn(process.execPath, [bin, 'server', 'start', ...common, ...args], {
      env: { ...process.env, NO_COLOR: '1' },
    });
    const output = { stdout: '', stderr: '' };
    child.stdout.setEncoding('utf8').on('data', (text: string) => (output.stdout += text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (output.stderr += text));
    // The brokers inherit the supervisor's output, so `close` also waits for them.
    const ended = once(child, 'close').then(([code]) => code as number | null);
    const stop = (signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> => (child.kill(signal), ended);
    stops.push(() => stop('SIGKILL'));
    const lines = (): LogLine[] =>
      output.stdout
        .split('\n')
        .slice(0, -1)
        .map((line) => JSON.parse(line) as LogLine);
    return {
      pid: child.pid,
      output,
      ended,
      stop,
      lines,
      pidOf: (instance: number): number =>
        Number(lines().findLast((line) => line.instance === instance && line.brokerPid)?.brokerPid),
      whenServing: () =>
        until('the brokers serve', () => {
          assert.equal(child.exitCode, null, output.stderr);
          return output.stderr.includes(' serving on ');
        }),
    };
  };
  return { directory, port, adminPort: port + 2, bootstrap: `127.0.0.1:${port}`, start };
}

async function freeRange(): Promise<number> {
  for (;;) {
    const [first = 0] = await freePorts(1);
    if ((await Promise.all([1, 2, 10, 11, 20, 21].map((offset) => isFree(first + offset)))).every(Boolean)) return first;
  }
}
