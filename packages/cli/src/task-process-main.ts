/**
 * The child process of the broker's `TaskProcess`. It runs the worker thread that its arguments name, and relays its messages.
 * The main thread stays idle, so that the process ends with the broker even if a task never finishes.
 */
import { Worker, type ResourceLimits } from 'node:worker_threads';

const [program = '', limits = '{}'] = process.argv.slice(2);
const worker = new Worker(program, { resourceLimits: JSON.parse(limits) as ResourceLimits });

function send(message: object): void {
  process.send?.(message);
}

worker.on('message', (answer: unknown) => send({ answer }));
worker.on('error', ({ message, code }: NodeJS.ErrnoException) => send({ error: { message: message.slice(0, 1_000), code } }));
process.on('message', (task) => worker.postMessage(task));
// Kill this process when the broker is gone. `process.exit` would wait for the worker, which may never finish.
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
