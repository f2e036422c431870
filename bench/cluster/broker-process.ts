/**
 * Runs one broker as a child process that can be stopped, killed and restarted. Its output goes to a file.
 *
 * If the broker exits unexpectedly, `expectAlive` throws an error that includes the end of that file.
 */
import type { ChildProcess } from 'node:child_process';
import { environmentWithout, RestartableProcess } from '@jackdaw/harness';
import { BenchError } from '../run/bench-error.ts';

export interface LaunchCommand {
  readonly file: string;
  readonly args: readonly string[];
  /** Extra environment variables that this broker implementation is normally started with. */
  readonly environment?: NodeJS.ProcessEnv;
  /** Whether the process handles the IPC messages defined in measure/probe-link.ts. */
  readonly hasProbe: boolean;
}

/**
 * The variables that configure Node, Java or the brokers are not inherited. They would distort measurements: loading extra CA
 * certificates alone can take an eighth of a node's startup time.
 */
export const configuringVariables = /^(NODE|JAVA|JDK|KAFKA|JACKDAW)_/;

export class BrokerProcess {
  readonly nodeId: number;
  readonly outputFile: string;
  readonly #command: LaunchCommand;
  readonly #process: RestartableProcess;

  constructor(nodeId: number, outputFile: string, command: LaunchCommand) {
    this.nodeId = nodeId;
    this.outputFile = outputFile;
    this.#command = command;
    this.#process = new RestartableProcess({ name: `broker ${nodeId}`, outputFile, hasIpc: command.hasProbe });
  }

  get isRunning(): boolean {
    return this.#process.isRunning;
  }

  /** The child process to send probe messages to. Undefined if the broker has no probe or is not running. */
  get probed(): ChildProcess | undefined {
    return this.#command.hasProbe ? this.#process.child : undefined;
  }

  /** The process id. Throws if the broker is not running. */
  get pid(): number {
    this.expectAlive();
    const { pid } = this.#process;
    if (pid === undefined) throw new BenchError(`broker ${this.nodeId} is not running`);
    return pid;
  }

  start(): void {
    const { file, args, environment } = this.#command;
    this.#process.start({ file, args, env: { ...environmentWithout(configuringVariables), ...environment } });
  }

  /** Sends the signal and waits for the process to exit. May be called again while an earlier stop is pending. */
  stop(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    return this.#process.stop(signal);
  }

  /** Throws if the process has exited unexpectedly. */
  expectAlive(): void {
    this.#process.expectAlive();
  }
}
