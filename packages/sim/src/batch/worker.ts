/**
 * Supervises a child process that runs seeds. If it crashes or hangs, the current seed fails and a new child takes over.
 * Timeouts use the child's CPU time where available, so that a busy machine does not cause false hangs.
 */
import { fork, type ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Chunk, SeedOutcome } from './seed-outcome.ts';

/** The child process's heap limit. A run that needs more memory is assumed to have a leak, and crashes the child. */
const heapMegabytes = 1_024;
/** A child is replaced after this many seeds, so that leaks cannot accumulate. */
const seedsPerChild = 500;
/** Extra time allowed for a child's first seed, because the child has to load the code first. */
const startAllowanceMs = 30_000;
/** A seed also counts as hung once its wall-clock time exceeds the timeout multiplied by this factor. */
const maxSlowness = 20;
/** The amount of the child's most recent stderr output that is kept for crash reports. */
const keptErrorBytes = 4_096;

export class Worker {
  readonly #program: string;
  readonly #profile: string;
  readonly #timeoutMs: number;
  #child: ChildProcess | null = null;
  #seedsOfChild = 0;
  #isStopped = false;

  /** `program` is the child's script. A seed may use `timeoutMs` of CPU time, and `maxSlowness` times that in wall-clock time. */
  constructor(options: { program?: string; profile: string; timeoutMs: number }) {
    this.#profile = options.profile;
    this.#program = options.program ?? fileURLToPath(new URL('worker-main.js', import.meta.url));
    this.#timeoutMs = options.timeoutMs;
  }

  /**
   * Runs the seeds in order and reports an outcome for each seed. If the child process dies, a new child runs the remaining
   * seeds.
   */
  async run(seeds: readonly number[], onOutcome: (outcome: SeedOutcome) => void): Promise<void> {
    for (let done = 0; done < seeds.length && !this.#isStopped;) {
      const rest = seeds.slice(done);
      done += await this.#runInChild(rest, onOutcome);
    }
  }

  /** Kills the child. No further outcomes are reported. */
  stop(): void {
    this.#isStopped = true;
    this.#child?.kill('SIGKILL');
    this.#child = null;
  }

  /** Runs seeds in one child until it finishes or dies, and returns how many outcomes were reported. */
  #runInChild(seeds: readonly number[], onOutcome: (outcome: SeedOutcome) => void): Promise<number> {
    const before = this.#child;
    const child = this.#childForNext(seeds.length);
    const isFresh = child !== before;
    let stderrTail = '';
    let done = 0;
    let hasHung = false;
    return new Promise((resolve) => {
      let watch = startWatch(child);
      let limitMs = this.#timeoutMs + (isFresh ? startAllowanceMs : 0);
      const hang = (): void => {
        if (watch.isWithin(limitMs)) {
          timer = setTimeout(hang, this.#timeoutMs);
          return;
        }
        hasHung = true;
        child.kill('SIGKILL');
      };
      let timer = setTimeout(hang, limitMs);
      const onStderr = (chunk: Buffer): void => {
        stderrTail = (stderrTail + chunk.toString()).slice(-keptErrorBytes);
      };
      const onMessage = (outcome: SeedOutcome): void => {
        if (this.#isStopped) return;
        clearTimeout(timer);
        done++;
        onOutcome(outcome);
        if (done === seeds.length) leave();
        else {
          watch = startWatch(child);
          limitMs = this.#timeoutMs;
          timer = setTimeout(hang, this.#timeoutMs);
        }
      };
      const onExit = (code: number | null, signal: string | null): void => {
        this.#child = null;
        const seed = seeds[done];
        if (seed !== undefined && !this.#isStopped) {
          done++;
          const how = code === null ? `signal ${signal ?? 'unknown'}` : `exit code ${code}`;
          const crash = `the process ended with ${how}\n${stderrTail}`;
          const hung = `no end within ${this.#timeoutMs / 1_000} s\n${stderrTail}`;
          onOutcome(deathOf(seed, hasHung ? { check: 'Hang', detail: hung } : { check: 'Crash', detail: crash }));
        }
        leave();
      };
      const leave = (): void => {
        clearTimeout(timer);
        child.off('message', onMessage);
        child.off('exit', onExit);
        child.stderr?.off('data', onStderr);
        resolve(done);
      };
      child.on('message', onMessage);
      child.on('exit', onExit);
      child.stderr?.on('data', onStderr);
      child.send({ seeds, profile: this.#profile } satisfies Chunk);
    });
  }

  #childForNext(seeds: number): ChildProcess {
    if (this.#child !== null && this.#seedsOfChild + seeds > seedsPerChild) {
      this.#child.disconnect();
      this.#child = null;
    }
    if (this.#child === null) {
      this.#child = fork(this.#program, [], {
        execArgv: [`--max-old-space-size=${heapMegabytes}`],
        stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      });
      this.#seedsOfChild = 0;
    }
    this.#seedsOfChild += seeds;
    return this.#child;
  }
}

/** Starts measuring the child's CPU and wall-clock time for one seed. */
function startWatch(child: ChildProcess): { isWithin(timeoutMs: number): boolean } {
  const startedMs = performance.now();
  const startedCpuMs = cpuMsOf(child);
  return {
    isWithin: (timeoutMs) => {
      if (performance.now() - startedMs >= maxSlowness * timeoutMs) return false;
      // If CPU time is unavailable, the difference is NaN and wall-clock time alone decides.
      return cpuMsOf(child) - startedCpuMs < timeoutMs;
    },
  };
}

/** Reads a process's CPU time from fields 14 and 15 of /proc/<pid>/stat, which are in hundredths of a second. */
function cpuMsOf({ pid }: ChildProcess): number {
  try {
    const stat = readFileSync(`/proc/${pid ?? 0}/stat`, 'utf8');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return 10 * (Number(fields[11]) + Number(fields[12]));
  } catch {
    return Number.NaN;
  }
}

function deathOf(seed: number, failure: { check: string; detail: string }): SeedOutcome {
  return { seed, failure: { seed, ...failure }, hash: '', events: 0, virtualMs: 0, cpuMs: 0, sometimes: [] };
}
