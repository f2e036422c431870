/**
 * A worker thread in a child process. V8 aborts the whole process when one allocation takes a thread far beyond its heap limit,
 * for example to flatten or serialize a string. Tasks whose allocations cannot all be bounded in advance therefore run here.
 */
import { fork, type ChildProcess } from 'node:child_process';
import { EventEmitter } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { ResourceLimits } from 'node:worker_threads';

type TaskProcessMessage =
  | { readonly answer: unknown }
  | { readonly error: { readonly message: string; readonly code: string | undefined } };

export const outOfMemoryCode = 'ERR_WORKER_OUT_OF_MEMORY';
const relay = new URL('../../../task-process.cjs', import.meta.url);

/** The parent's handle to the child process. Its `events` emit `message` and `error`, like a `Worker`. */
export class TaskProcess {
  readonly events = new EventEmitter();
  readonly #child: ChildProcess;

  constructor(program: URL, resourceLimits: ResourceLimits) {
    this.#child = fork(fileURLToPath(relay), [fileURLToPath(program), JSON.stringify(resourceLimits)], {
      execArgv: [],
      env: { ...process.env, NODE_OPTIONS: '' },
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    });
    this.#child.on('message', (message: TaskProcessMessage) => {
      if ('answer' in message) this.events.emit('message', message.answer);
      else this.#fail(message.error.message, message.error.code);
    });
    this.#child.on('error', (error) => this.events.emit('error', error));
    this.#child.on('exit', (status, signal) => {
      const isAborted = signal === 'SIGABRT' || signal === 'SIGTRAP';
      this.#fail(`the worker process has ended with ${signal ?? `status ${status}`}`, isAborted ? outOfMemoryCode : undefined);
    });
  }

  postMessage(task: unknown): void {
    this.#child.send(task as object);
  }

  unref(): void {
    this.#child.unref();
    this.#child.channel?.unref();
  }

  terminate(): void {
    this.#child.kill('SIGKILL');
  }

  #fail(message: string, code: string | undefined): void {
    this.events.emit('error', Object.assign(new Error(message), { code }));
  }
}
