/**
 * Runs one broker as a child process that can be stopped, killed and restarted. Its output goes to a file.
 *
 * If the broker exits unexpectedly, `expectAlive` throws an error that includes the end of that file.
 */
import { spawn, type ChildProcess, type StdioOptions } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { BenchError } from '../run/bench-error.ts';
import { adopt } from './cleanup.ts';

export interface LaunchCommand {
  readonly file: string;
  readonly args: readonly string[];
  /** Extra environment variables that this broker implementation is normally started with. */
  readonly environment?: NodeJS.ProcessEnv;
  /** Whether the process handles the IPC messages defined in measure/probe-link.ts. */
  readonly hasProbe: boolean;
}

const outputTailBytes = 1_500;

export class BrokerProcess {
  readonly nodeId: number;
  readonly #outputFile: string;
  readonly #command: LaunchCommand;
  #child: ChildProcess | undefined;
  /** The process that has been signalled to stop but has not exited yet. */
  #ending: ChildProcess | undefined;
  #crash: BenchError | undefined;

  constructor(nodeId: number, outputFile: string, command: LaunchCommand) {
    this.nodeId = nodeId;
    this.#outputFile = outputFile;
    this.#command = command;
  }

  get isRunning(): boolean {
    return this.#child !== undefined;
  }

  /** The child process to send probe messages to. Undefined if the broker has no probe or is not running. */
  get probed(): ChildProcess | undefined {
    return this.#command.hasProbe ? this.#child : undefined;
  }

  /** The process id. Throws if the broker is not running. */
  get pid(): number {
    this.expectAlive();
    const pid = this.#child?.pid;
    if (pid === undefined) throw new BenchError(`broker ${this.nodeId} is not running`);
    return pid;
  }

  start(): void {
    if (this.#child !== undefined) throw new BenchError(`broker ${this.nodeId} runs already`);
    const output = openSync(this.#outputFile, 'a');
    const { file, args, environment, hasProbe } = this.#command;
    const stdio: StdioOptions = hasProbe ? ['ignore', output, output, 'ipc'] : ['ignore', output, output];
    const child = adopt(spawn(file, args, { stdio, env: { ...brokerEnvironment(), ...environment } }));
    closeSync(output);
    this.#crash = undefined;
    this.#child = child;
    child.on('error', (error) => this.#onEnd(child, error.message));
    child.on('exit', (code, signal) => this.#onEnd(child, signal ?? `exit code ${code}`));
  }

  /** Sends the signal and waits for the process to exit. May be called again while an earlier stop is pending. */
  async stop(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const child = this.#child ?? this.#ending;
    if (child === undefined) return;
    this.#child = undefined;
    this.#ending = child;
    const ended = once(child, 'exit');
    child.kill(signal);
    await ended;
    if (this.#ending === child) this.#ending = undefined;
  }

  /** Suspends the process. Its connections stay open and silent, like those of a machine that has died. */
  pause(): void {
    this.#child?.kill('SIGSTOP');
  }

  resume(): void {
    this.#child?.kill('SIGCONT');
  }

  /** Throws if the process has exited unexpectedly. */
  expectAlive(): void {
    if (this.#crash !== undefined) throw this.#crash;
  }

  #onEnd(child: ChildProcess, reason: string): void {
    if (this.#child !== child) return;
    this.#child = undefined;
    const outputTail = readFileSync(this.#outputFile, 'utf8').slice(-outputTailBytes).trim();
    this.#crash = new BenchError(`broker ${this.nodeId} ended by itself (${reason}); it said: ${outputTail || 'nothing'}`);
  }
}

/**
 * Returns this process's environment without the variables that configure Node, Java or the brokers. They would distort
 * measurements: loading extra CA certificates alone can take an eighth of a node's startup time.
 */
function brokerEnvironment(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(NODE|JAVA|JDK|KAFKA|JACKDAW)_/.test(name)));
}
