/**
 * Starts, kills and restarts long-running Java programs, such as Kafka Connect workers, from a properties file. They share the
 * driver's process group, so they are killed with it.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { openSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** The driver's temporary directory, which the runner creates and removes. */
export const workDirectory = tmpdir();

export class Worker {
  readonly #className: string;
  readonly #properties: string;
  readonly #log: string;
  #child: ChildProcess | null = null;

  /** `className` is a main class in the `CLIENT_LIBS` jars that takes a properties file as its argument. */
  constructor(className: string, properties: Readonly<Record<string, string>>) {
    const name = className.split('.').at(-1);
    this.#className = className;
    this.#properties = join(workDirectory, `${name}.properties`);
    this.#log = join(workDirectory, `${name}.log`);
    const lines = Object.entries(properties).map(([key, value]) => `${key}=${value}\n`);
    writeFileSync(this.#properties, lines.join(''));
  }

  start(): void {
    const output = openSync(this.#log, 'a');
    const classPath = `${process.env['CLIENT_LIBS']}/*`;
    const args = ['-Xmx512M', '-XX:TieredStopAtLevel=1', '-cp', classPath, this.#className, this.#properties];
    this.#child = spawn('java', args, { stdio: ['ignore', output, output] });
  }

  async kill(): Promise<void> {
    const child = this.#child;
    if (child === null || child.exitCode !== null) return;
    child.kill('SIGKILL');
    await once(child, 'exit');
  }

  /** Throws if the worker has exited unexpectedly, with the last error from its log. */
  expectRunning(): void {
    if (this.#child?.exitCode === null) return;
    const errors = readFileSync(this.#log, 'utf8')
      .split('\n')
      .filter((line) => /exception|error/i.test(line));
    throw new Error(`it ended by itself: ${errors.at(-1) ?? 'without an error'}`);
  }
}
