/**
 * Runs the given seeds in a tree's simulator, in order, until one fails.
 *
 * It uses the simulator's batch worker (`packages/sim/src/batch/worker-main.ts`), which avoids a process start per seed and
 * reports each seed separately. If a mutant makes the simulator hang or crash, the current seed counts as failed.
 */
import { fork, type ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { own } from './process.ts';
import type { ScratchTree } from './scratch-tree.ts';

export interface SeedRun {
  readonly seed: number;
  readonly failure: { readonly check: string; readonly detail: string } | null;
  /** A hash of the trace. Two runs have the same hash if every node sent the same messages at the same times. */
  readonly hash: string;
  readonly cpuMs: number;
  /** The rare code paths that the run reached, with their hit counts. */
  readonly sometimes: readonly (readonly [string, number])[];
}

export interface SeedsToRun {
  readonly seeds: readonly number[];
  /** A saved plan, which is run instead of the seeds' plans. */
  readonly planFile?: string;
  /** Called after each seed. Returning false skips the remaining seeds. */
  readonly onRun: (run: SeedRun) => boolean;
  /** The CPU time after which a seed is considered hung. */
  readonly seedLimitMs: number;
}

const program = 'packages/sim/dist/src/batch/worker-main.js';
const heapMegabytes = 1_024;
const pollMs = 1_000;
/**
 * A seed is also considered hung after this multiple of its CPU limit in real time, in case it blocks or CPU time is
 * unavailable.
 */
const maxSlowness = 20;

export async function runSeeds(tree: ScratchTree, work: SeedsToRun): Promise<void> {
  for (let at = 0; at < work.seeds.length;) {
    const done = await runInChild(tree, { ...work, seeds: work.seeds.slice(at) });
    if (done === null) return;
    at += done;
  }
}

/**
 * Runs seeds in one child process. Returns how many have an outcome, or null if `onRun` asked to stop. A crash fails the
 * current seed.
 */
function runInChild(tree: ScratchTree, { seeds, planFile, onRun, seedLimitMs }: SeedsToRun): Promise<number | null> {
  const child = fork(tree.path(program), [], {
    cwd: tree.directory,
    execArgv: [`--max-old-space-size=${heapMegabytes}`],
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
  });
  own(child);
  let stderrTail = '';
  let done = 0;
  let shouldContinue = true;
  return new Promise((resolve) => {
    let since = measure(child);
    let hasHung = false;
    const timer = setInterval(() => {
      const { cpuMs, realMs } = measure(child);
      const isWithin = realMs - since.realMs < maxSlowness * seedLimitMs && !(cpuMs - since.cpuMs >= seedLimitMs);
      if (isWithin) return;
      hasHung = true;
      child.kill('SIGKILL');
    }, pollMs);
    child.stderr?.setEncoding('utf8').on('data', (words: string) => {
      stderrTail = (stderrTail + words).slice(-2_000);
    });
    child.on('message', (run: SeedRun) => {
      if (!shouldContinue) return;
      done++;
      since = measure(child);
      shouldContinue = onRun(run);
      if (!shouldContinue || done === seeds.length) child.kill('SIGKILL');
    });
    child.on('close', () => {
      clearInterval(timer);
      const seed = seeds[done];
      if (shouldContinue && seed !== undefined) {
        done++;
        const failure = { check: hasHung ? 'hangs' : 'crashes', detail: stderrTail };
        shouldContinue = onRun({ seed, failure, hash: '', cpuMs: 0, sometimes: [] });
      }
      resolve(shouldContinue ? done : null);
    });
    child.send({ seeds, planFile });
  });
}

/**
 * Reads the child's CPU time from fields 14 and 15 of /proc/PID/stat, which are in hundredths of a second. NaN if unavailable.
 */
function measure({ pid }: ChildProcess): { readonly cpuMs: number; readonly realMs: number } {
  const realMs = performance.now();
  try {
    const stat = readFileSync(`/proc/${pid ?? 0}/stat`, 'utf8');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return { cpuMs: 10 * (Number(fields[11]) + Number(fields[12])), realMs };
  } catch {
    return { cpuMs: Number.NaN, realMs };
  }
}
