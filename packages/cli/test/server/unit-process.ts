/** Runs `jackdaw server start` as a process, on ports that leave room for the brokers of `--brokers`. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { brokerCommand, makeDirectory, removeDirectory, TestProcess, untilWith } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';

export const until = untilWith({ timeoutMs: 60_000 });

export interface LogLine {
  readonly msg: string;
  readonly process?: string;
  readonly nodeId?: number | null;
  readonly instance?: number;
  readonly brokerPid?: number;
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
  const directory = makeDirectory('unit');
  const port = await freeRange();
  const stops: (() => Promise<unknown>)[] = [];
  context.after(async () => {
    await Promise.all(stops.map((stop) => stop()));
    removeDirectory(directory);
  });
  const listeners = `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${port + 1}`;
  const common = ['--listeners', listeners, '--data-dir', join(directory, 'data'), '--set', `admin.port=${port + 2}`];
  const start = (...args: string[]) => {
    const unit = new TestProcess(brokerCommand({ args: [...common, ...args], env: { ...process.env, NO_COLOR: '1' } }));
    const ended = unit.ended.then(({ code }) => code);
    const stop = async (signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> => (await unit.stop(signal)).code;
    stops.push(() => stop('SIGKILL'));
    const lines = (): LogLine[] =>
      unit.stdout
        .split('\n')
        .slice(0, -1)
        .map((line) => JSON.parse(line) as LogLine);
    return {
      pid: unit.pid,
      output: unit,
      ended,
      stop,
      lines,
      pidOf: (instance: number): number =>
        Number(lines().findLast((line) => line.instance === instance && line.brokerPid)?.brokerPid),
      whenServing: () => unit.whenReady(() => unit.stderr.includes(' serving on ')),
    };
  };
  return { directory, port, adminPort: port + 2, bootstrap: `127.0.0.1:${port}`, start };
}

export async function freeRange(): Promise<number> {
  for (;;) {
    const [first = 0] = await freePorts(1);
    if ((await Promise.all([1, 2, 10, 11, 20, 21].map((offset) => isFree(first + offset)))).every(Boolean)) return first;
  }
}
