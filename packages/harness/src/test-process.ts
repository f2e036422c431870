/** Runs a child process, usually a broker, and collects its output. The process is killed when this program exits. */
import { spawn, type ChildProcess } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import type { LaunchCommand } from './broker-command.ts';
import { adopt } from './cleanup.ts';
import { HopelessError, until, type UntilOptions } from './until.ts';

export interface TestProcessOptions {
  /** Names the process in errors. Defaults to "the broker". */
  readonly name?: string;
  readonly cwd?: string;
  /** The standard input. */
  readonly input?: string;
  /** Appends both output streams to this file, instead of collecting them in memory. */
  readonly outputFile?: string;
  /** A file descriptor for the standard output, which is then not collected. */
  readonly stdoutFd?: number | undefined;
  /** Opens an IPC channel to {@link TestProcess.child}. */
  readonly hasIpc?: boolean;
}

export interface Ended {
  readonly code: number | null;
  readonly signal: string | null;
  /** The signal, the exit code, or the error that prevented the start, for messages. */
  readonly reason: string;
  /** The output that was collected in memory. */
  readonly output: string;
}

const startTimeoutMs = 60_000;
/** Caps the collected output, so that a broker that floods its log cannot exhaust this process's memory. */
const maxOutputChars = 32 * 1024 * 1024;
const outputTailChars = 6_000;

export class TestProcess {
  readonly name: string;
  readonly child: ChildProcess;
  /** Resolves when the process has exited and its output is complete. Never rejects. */
  readonly ended: Promise<Ended>;
  readonly #outputFile: string | undefined;
  readonly #printed = { stdout: '', stderr: '', both: '' };
  #end: Ended | undefined;

  /** Starts the process without waiting for it. */
  constructor({ file, args, env }: LaunchCommand, options: TestProcessOptions = {}) {
    const { name = 'the broker', cwd, input, outputFile, stdoutFd, hasIpc = false } = options;
    this.name = name;
    this.#outputFile = outputFile;
    const output = outputFile === undefined ? 'pipe' : openSync(outputFile, 'a');
    const stdio = [input === undefined ? 'ignore' : 'pipe', stdoutFd ?? output, output] as const;
    this.child = adopt(spawn(file, args, { cwd, env, stdio: hasIpc ? [...stdio, 'ipc'] : [...stdio] }));
    if (output !== 'pipe') closeSync(output);
    this.child.stdin?.end(input);
    for (const stream of ['stdout', 'stderr'] as const) {
      this.child[stream]?.setEncoding('utf8').on('data', (text: string) => this.#onOutput(stream, text));
    }
    this.ended = new Promise((resolve) => {
      const onEnd = (code: number | null, signal: string | null, reason = signal ?? `exit code ${code}`): void => {
        this.#end ??= { code, signal, reason, output: this.#printed.both };
        resolve(this.#end);
      };
      this.child.on('error', (error) => onEnd(null, null, error.message));
      // `close` also waits for the processes that inherited the pipes, such as a supervisor's brokers.
      this.child.on(output === 'pipe' ? 'close' : 'exit', onEnd);
    });
  }

  /** The process id, or -1 if the process could not be started. */
  get pid(): number {
    return this.child.pid ?? -1;
  }

  get isRunning(): boolean {
    return this.#end === undefined;
  }

  /** Both streams in the order of arrival, or the whole output file. */
  get output(): string {
    return this.#outputFile === undefined ? this.#printed.both : readFileSync(this.#outputFile, 'utf8');
  }

  get stdout(): string {
    return this.#printed.stdout;
  }

  get stderr(): string {
    return this.#printed.stderr;
  }

  /** Throws, with the end of the output, if the process has exited. */
  expectAlive(): void {
    if (this.#end === undefined) return;
    throw new HopelessError(`${this.name} ended by itself (${this.#end.reason}); it said: ${this.#outputTail()}`);
  }

  /** Polls until `isReady`, by default for a minute. Fails at once if the process exits. */
  async whenReady(isReady: () => boolean | Promise<boolean>, options: UntilOptions = {}): Promise<void> {
    const check = async (): Promise<boolean> => {
      if (await isReady()) return true;
      this.expectAlive();
      return false;
    };
    const defaults = { timeoutMs: startTimeoutMs, intervalMs: 20, lastSeen: () => this.#outputTail() };
    await until(`${this.name} is ready`, check, { ...defaults, ...options });
  }

  /** Waits for the process to exit. On timeout, kills it and rejects. */
  whenEnded(timeoutMs: number): Promise<Ended> {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<never>((_, reject) => {
      timer = setTimeout(() => {
        this.child.kill('SIGKILL');
        reject(new Error(`${this.name} did not end within ${timeoutMs} ms:\n${this.#outputTail()}`));
      }, timeoutMs);
    });
    return Promise.race([this.ended, late]).finally(() => clearTimeout(timer));
  }

  /** Sends the signal unless the process has exited, and waits for the exit. */
  stop(signal: NodeJS.Signals, timeoutMs?: number): Promise<Ended> {
    this.child.kill(signal);
    return timeoutMs === undefined ? this.ended : this.whenEnded(timeoutMs);
  }

  #onOutput(stream: 'stdout' | 'stderr', text: string): void {
    if (this.#printed.both.length >= maxOutputChars) return;
    this.#printed[stream] += text;
    this.#printed.both += text;
  }

  #outputTail(): string {
    return this.output.slice(-outputTailChars).trim() || 'nothing';
  }
}
