/** One running producer or consumer. Its output goes to a log file, except for the lines that report records. */
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { adopt } from '@jackdaw/harness';
import type { Command } from '../matrix/client.ts';

/** kafkajs restarts a consumer that has crashed, so the process does not end. */
const crashPattern = /Crash: KafkaJS\w+/;
const reportPattern = /^(record|sent|failed) /;

export class Program {
  /** Why the program ended or crashed, or null. */
  crash: string | null = null;
  readonly #child: ChildProcessWithoutNullStreams;

  constructor({ file, args, cwd, env }: Command, logFile: string, onReport: (words: readonly string[]) => void) {
    this.#child = spawn(file, args, { cwd, env: { ...process.env, ...env } });
    adopt(this.#child);
    this.#child.stdin.on('error', () => undefined);
    this.#child.on('error', (error) => (this.crash ??= error.message));
    this.#child.on('exit', (code, signal) => (this.crash ??= signal ?? `exit code ${code}`));
    for (const input of [this.#child.stdout, this.#child.stderr]) {
      createInterface({ input }).on('line', (line) => {
        if (reportPattern.test(line)) onReport(line.split(' '));
        if (line.startsWith('record ') || line.startsWith('sent ')) return;
        this.crash ??= crashPattern.exec(line)?.[0] ?? null;
        appendFileSync(logFile, `${new Date().toISOString()} ${line}\n`);
      });
    }
  }

  writeLine(line: string): void {
    this.#child.stdin.write(`${line}\n`);
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }
}
