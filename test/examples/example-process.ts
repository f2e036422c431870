/** Starts a program from examples/ as a process. */
import { TestProcess } from '@jackdaw/harness';
import { root } from '../docs/manual.ts';

export const timeoutMs = 90_000;

/** `commitFaults` names what happens to each of the program's first commits (see commit-faults.ts). */
export function startExample(name: string, bootstrapServers: string, commitFaults: readonly string[] = []): TestProcess {
  const preload = commitFaults.length > 0 ? [`--import=${new URL('./commit-faults.js', import.meta.url).href}`] : [];
  const env = { ...process.env, JACKDAW_BOOTSTRAP_SERVER: bootstrapServers, COMMIT_FAULTS: commitFaults.join(',') };
  return new TestProcess({ file: process.execPath, args: [...preload, `examples/${name}.mjs`], env }, { name, cwd: root });
}

/** Waits until the program prints a match after this call. */
export function whenPrinted(program: TestProcess, pattern: RegExp): Promise<void> {
  const start = program.output.length;
  return program.whenReady(() => pattern.test(program.output.slice(start)), { timeoutMs });
}
