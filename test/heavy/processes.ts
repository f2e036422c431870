/** Runs the clients and tools of the workloads. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { adopt } from '@jackdaw/harness';

/** Runs a command and returns its standard output. Rejects, with the start of its error output, if it fails or times out. */
export async function runProcess([file = '', ...args]: readonly string[], timeoutMs: number): Promise<string> {
  const child = adopt(spawn(file, args, { stdio: ['ignore', 'pipe', 'pipe'], timeout: timeoutMs, killSignal: 'SIGKILL' }));
  let output = '';
  let errors = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (output += text));
  child.stderr.setEncoding('utf8').on('data', (text: string) => (errors += text));
  await once(child, 'close');
  if (child.killed) throw new Error(`the client did not finish in ${timeoutMs / 1000} s`);
  if (child.exitCode !== 0) throw new Error((errors || output).trim().slice(0, 1_500));
  return output;
}
