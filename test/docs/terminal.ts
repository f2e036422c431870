/**
 * Runs the manual's commands as a user would type them: in one directory, with `jackdaw` on the PATH.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { until } from '@jackdaw/harness';
import { root } from './manual.ts';

/** The timeout per command, sized for a busy machine. Most take less than a second, but some run a part of the tests. */
const timeoutMs = 120_000;
const pollIntervalMs = 20;
/** How long a command without output must keep running to count as working. */
const silentMs = 500;

export interface Finished {
  readonly code: number | null;
  readonly output: string;
}

export interface Running {
  readonly child: ChildProcess;
  readonly output: () => string;
  readonly closed: Promise<unknown>;
}

export class Terminal {
  readonly directory: string;
  readonly #env: NodeJS.ProcessEnv;
  readonly #open = new Set<Running>();

  constructor(directory: string, env: Readonly<Record<string, string>>) {
    this.directory = directory;
    const bin = join(directory, '.bin');
    mkdirSync(bin, { recursive: true });
    const script = `#!/bin/sh\nexec '${process.execPath}' '${root}packages/cli/bin/jackdaw.js' "$@"\n`;
    writeFileSync(join(bin, 'jackdaw'), script, { mode: 0o755 });
    const inherited = Object.entries(process.env).filter(([name]) => !/^(JACKDAW|KAFKA|NODE_|npm_)/i.test(name));
    const path = [bin, process.env['PATH'] ?? ''].join(delimiter);
    this.#env = { ...Object.fromEntries(inherited), PATH: path, HOME: directory, NO_COLOR: '1', NO_UPDATE_NOTIFIER: '1', ...env };
  }

  /** Runs a command to completion. */
  async run(text: string): Promise<Finished> {
    const running = this.#start(text);
    const timer = setTimeout(() => signal(running, 'SIGKILL'), timeoutMs);
    await running.closed;
    clearTimeout(timer);
    return finished(running);
  }

  /** Starts a command and waits until its output matches `prints`. Without a pattern, waits until it has run briefly. */
  async watch(text: string, prints: RegExp | undefined): Promise<Running> {
    const running = this.#start(text);
    const beganMs = performance.now();
    const works = (): boolean => prints?.test(running.output()) ?? performance.now() - beganMs > silentMs;
    const check = (): boolean => {
      if (works()) return true;
      if (running.child.exitCode !== null) throw new Error(`${text}: it does not work, and printed\n${running.output()}`);
      return false;
    };
    await until(text, check, { timeoutMs, intervalMs: pollIntervalMs, lastSeen: () => running.output() });
    return running;
  }

  /** Interrupts a command as Ctrl-C would, and waits for it to exit. */
  async interrupt(running: Running): Promise<Finished> {
    signal(running, 'SIGINT');
    const timer = setTimeout(() => signal(running, 'SIGKILL'), timeoutMs);
    await running.closed;
    clearTimeout(timer);
    return finished(running);
  }

  /** Interrupts all running commands, newest first. */
  async close(): Promise<void> {
    for (const running of [...this.#open].toReversed()) await this.interrupt(running);
  }

  #start(text: string): Running {
    // Use a separate process group, so that the whole pipeline receives Ctrl-C.
    const child = spawn('bash', ['-o', 'pipefail', '-c', text], {
      cwd: this.directory,
      env: this.#env,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let output = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (chunk: string) => (output += chunk));
    }
    const running = { child, output: () => output, closed: once(child, 'close') };
    this.#open.add(running);
    const forget = (): void => void this.#open.delete(running);
    void running.closed.then(forget, forget);
    return running;
  }
}

/** Returns the output and the exit code as a shell reports it, which is 130 after Ctrl-C. */
function finished({ child, output }: Running): Finished {
  return { code: child.signalCode === 'SIGINT' ? 130 : child.exitCode, output: output() };
}

function signal({ child }: Running, name: NodeJS.Signals): void {
  if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
  process.kill(-child.pid, name);
}
