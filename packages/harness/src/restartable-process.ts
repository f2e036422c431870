/**
 * A process that is stopped, killed and started again, and whose runs share an output file. An exit that {@link
 * RestartableProcess.stop} did not request is a crash.
 */
import type { ChildProcess } from 'node:child_process';
import type { LaunchCommand } from './broker-command.ts';
import { TestProcess } from './test-process.ts';

export interface Crash {
  readonly name: string;
  readonly reason: string;
}

export interface RestartableOptions {
  readonly name: string;
  readonly outputFile: string;
  readonly hasIpc?: boolean;
  readonly onCrash?: (crash: Crash) => void;
}

export class RestartableProcess {
  readonly #options: RestartableOptions;
  #latest: TestProcess | undefined;
  /** Whether the exit of the latest process was requested. */
  #isStopped = false;

  constructor(options: RestartableOptions) {
    this.#options = options;
  }

  /** False from the moment that {@link stop} is called. */
  get isRunning(): boolean {
    return !this.#isStopped && this.#latest?.isRunning === true;
  }

  /** Undefined unless the process is running. */
  get child(): ChildProcess | undefined {
    return this.isRunning ? this.#latest?.child : undefined;
  }

  get pid(): number | undefined {
    return this.child?.pid;
  }

  start(command: LaunchCommand): void {
    const { name, onCrash } = this.#options;
    if (this.isRunning) throw new RangeError(`${name} runs already`);
    const started = new TestProcess(command, this.#options);
    this.#latest = started;
    this.#isStopped = false;
    void started.ended.then(({ reason }) => {
      if (this.#latest === started && !this.#isStopped) onCrash?.({ name, reason });
    });
  }

  /** Sends the signal and waits for the process to exit. May be called again while an earlier stop is pending. */
  async stop(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    if (this.#latest?.isRunning !== true) return;
    this.#isStopped = true;
    await this.#latest.stop(signal);
  }

  /** Suspends or resumes the process. While suspended, its connections stay open and silent, like those of a dead machine. */
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.child?.kill(signal);
  }

  /** Throws if the process has crashed since it was last started. */
  expectAlive(): void {
    if (!this.#isStopped) this.#latest?.expectAlive();
  }
}
