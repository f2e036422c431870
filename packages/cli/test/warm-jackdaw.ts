/**
 * Runs the CLI in a child process that is reused, because starting one takes far more CPU time than most commands do.
 *
 * A command follows the previous one within milliseconds. Use `jackdaw-process.ts` for a test that does not wait for metadata to
 * reach other brokers or for a mirror to refresh, and to test startup.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import type { Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import { jackdawBin } from '@jackdaw/harness';
import type { CommandRequest } from './command-loop-main.ts';
import { jackdaw as jackdawProcess, type Finished, type RunOptions } from './jackdaw-process.ts';

const loopMain = fileURLToPath(new URL('command-loop-main.js', import.meta.url));
const endMarker = randomUUID();
const idleLoops = new Set<CommandLoop>();

/** These commands start brokers, or end their process from a timer. */
const ownProcessCommands = /^(dev|server (start|recover-quorum|rejoin))\b/;

/** A command with input gets a process of its own too, so that it reads a real pipe. */
export function jackdaw(args: readonly string[], options: RunOptions = {}): Promise<Finished> {
  if (ownProcessCommands.test(args.join(' ')) || (options.input?.length ?? 0) > 0) return jackdawProcess(args, options);
  const { program = jackdawBin } = options;
  const loop = [...idleLoops].find((idle) => idle.program === program) ?? new CommandLoop(program);
  return loop.run({ args, env: { ...process.env, NO_COLOR: '1', ...options.env }, cwd: options.cwd ?? process.cwd() });
}

/** A child process that runs one command at a time. It exits when this process does, because its channel closes. */
class CommandLoop {
  readonly program: string;
  readonly #child: ChildProcess;
  #output = { stdout: '', stderr: '' };
  #resolve: (finished: Finished) => void = () => undefined;

  constructor(program: string) {
    this.program = program;
    this.#child = spawn(process.execPath, [loopMain, endMarker, program], { stdio: ['ignore', 'pipe', 'pipe', 'ipc'] });
    for (const stream of ['stdout', 'stderr'] as const) {
      this.#child[stream]?.setEncoding('utf8').on('data', (text: string) => this.#onOutput(stream, text));
    }
    // The command has crashed, or called `process.exit`.
    this.#child.on('close', (code) => {
      idleLoops.delete(this);
      this.#resolve({ code, ...this.#output });
    });
  }

  run(request: CommandRequest): Promise<Finished> {
    idleLoops.delete(this);
    for (const handle of this.#handles()) handle?.ref();
    this.#output = { stdout: '', stderr: '' };
    this.#child.send(request);
    return new Promise((resolve) => (this.#resolve = resolve));
  }

  #onOutput(stream: 'stdout' | 'stderr', text: string): void {
    this.#output[stream] += text;
    const [stdout = '', code = ''] = this.#output.stdout.split(endMarker);
    const [stderr = '', codeOnStderr = ''] = this.#output.stderr.split(endMarker);
    if (!code.endsWith('\n') || !codeOnStderr.endsWith('\n')) return;
    for (const handle of this.#handles()) handle?.unref();
    idleLoops.add(this);
    this.#resolve({ code: Number(code), stdout, stderr });
  }

  /** Everything that would keep this process alive while the child is idle. */
  #handles() {
    return [this.#child, this.#child.channel, this.#child.stdout as Socket, this.#child.stderr as Socket];
  }
}
