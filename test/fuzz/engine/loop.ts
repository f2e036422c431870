/**
 * The fuzzing loop for one target. It mutates a corpus input, runs it, and keeps it if it reaches a new branch or a new hit
 * count. The same seed and corpus always produce the same inputs.
 */
import { performance } from 'node:perf_hooks';
import { setImmediate as turn } from 'node:timers/promises';
import { Prng } from '@jackdaw/base';
import { Corpus } from './corpus.ts';
import { Coverage, type Novelty } from './coverage.ts';
import { execute } from './execute.ts';
import { findingOf, type Finding } from './finding.ts';
import { minimise } from './minimise.ts';
import { mutateInput } from './mutate.ts';
import { defaultMaxInputBytes, type Outcome, type Target } from './target.ts';

export interface LoopOptions {
  readonly target: Target;
  /** The corpus stored in the repository. */
  readonly stored: readonly Uint8Array[];
  readonly executions: number;
  readonly seed: number;
  /** A time limit that can end the run before all executions are done. */
  readonly maxSeconds: number;
  /** Called before each execution, as a heartbeat for the watchdog. */
  readonly onExecution: (input: Uint8Array) => void;
  readonly onProgress: (progress: Progress) => void;
  readonly onFinding: (finding: Finding) => void;
}

export interface Progress {
  readonly executions: number;
  /** The extra executions spent on confirming and minimizing findings. */
  readonly reruns: number;
  readonly accepted: number;
  readonly seconds: number;
  readonly corpus: number;
  /** The number of branches covered in the packages' code. */
  readonly branches: number;
  readonly findings: number;
}

/** How often the loop yields, so that the thread's timers and messages can run. */
const turnMs = 50;
const progressMs = 2_000;
const findingStackFrames = 30;
/** The run stops after this many distinct findings, because a badly broken target is not worth fuzzing further. */
const maxFindings = 12;

export class Loop {
  readonly #options: LoopOptions;
  readonly #prng: Prng;
  readonly #coverage = new Coverage();
  readonly #corpus = new Corpus();
  readonly #findings = new Map<string, Finding>();
  readonly #started = performance.now();
  /** The new coverage from the last execution. */
  #novelty: Novelty = 'none';
  #executions = 0;
  #reruns = 0;
  #accepted = 0;

  constructor(options: LoopOptions) {
    this.#options = options;
    this.#prng = new Prng(options.seed);
  }

  get corpus(): readonly Uint8Array[] {
    return this.#corpus.inputs;
  }

  async run(): Promise<Progress> {
    const { target, stored, executions } = this.#options;
    // Most errors are expected rejections, so skip the cost of capturing their stacks.
    Error.stackTraceLimit = 0;
    const maxBytes = target.maxInputBytes ?? defaultMaxInputBytes;
    const first = [...target.seeds(this.#prng), ...stored].map((input) => input.slice(0, maxBytes));
    for (const input of first)
      this.#corpus.add(input, { isAccepted: (await this.#execute(input)) === 'accepted', prng: this.#prng });
    let nextTurn = 0;
    let nextProgress = performance.now() + progressMs;
    while (this.#executions < executions && this.#findings.size < maxFindings) {
      await this.#step();
      const now = performance.now();
      if (now < nextTurn) continue;
      if (this.#seconds() > this.#options.maxSeconds) break;
      await turn();
      nextTurn = now + turnMs;
      if (now < nextProgress) continue;
      nextProgress = now + progressMs;
      this.#options.onProgress(this.#progress());
    }
    return this.#progress();
  }

  /** Handles an asynchronous error that surfaced after the execution that caused it. */
  async onStray(error: unknown, input: Uint8Array): Promise<void> {
    await this.#onFailure(input, error);
  }

  async #step(): Promise<void> {
    const prng = this.#prng;
    const other = this.#corpus.pick(prng);
    const input = mutateInput(this.#options.target, this.#corpus.pick(prng), { prng, other });
    const outcome = await this.#execute(input);
    if (outcome === 'accepted') this.#accepted++;
    if (this.#novelty !== 'none') this.#corpus.add(input, { isAccepted: outcome === 'accepted', prng });
  }

  async #execute(input: Uint8Array): Promise<Outcome | null> {
    this.#executions++;
    this.#options.onExecution(input);
    this.#coverage.begin();
    try {
      const result = execute(this.#options.target, input);
      const outcome = result instanceof Promise ? await result : result;
      this.#novelty = this.#coverage.end();
      return outcome;
    } catch (error) {
      this.#novelty = this.#coverage.end();
      await this.#onFailure(input, error);
      return null;
    }
  }

  /** Runs an input again. `key` identifies the finding that it triggers, or is null if there is none. */
  async #rerun(input: Uint8Array): Promise<{ outcome: Outcome | null; key: string | null }> {
    this.#reruns++;
    this.#options.onExecution(input);
    try {
      return { outcome: await execute(this.#options.target, input), key: null };
    } catch (error) {
      return { outcome: null, key: findingOf(this.#options.target.name, input, error).key };
    }
  }

  async #onFailure(input: Uint8Array, error: unknown): Promise<void> {
    const { target } = this.#options;
    Error.stackTraceLimit = findingStackFrames;
    const found = await this.#withStack(input, error);
    if (this.#findings.has(found.key)) {
      Error.stackTraceLimit = 0;
      return;
    }
    this.#findings.set(found.key, found);
    const isSame = async (candidate: Uint8Array): Promise<boolean> => (await this.#rerun(candidate)).key === found.key;
    const smallest = await minimise(input, isSame, target.repair);
    Error.stackTraceLimit = 0;
    this.#options.onFinding({ ...found, input: smallest });
  }

  /** Reruns the input to capture a stack trace for its finding. Falls back to the original error if it does not reproduce. */
  async #withStack(input: Uint8Array, error: unknown): Promise<Finding> {
    this.#reruns++;
    try {
      await execute(this.#options.target, input);
    } catch (again) {
      return findingOf(this.#options.target.name, input, again);
    }
    return findingOf(this.#options.target.name, input, error);
  }

  #progress(): Progress {
    return {
      executions: this.#executions,
      reruns: this.#reruns,
      accepted: this.#accepted,
      seconds: this.#seconds(),
      corpus: this.#corpus.size,
      branches: this.#coverage.branches,
      findings: this.#findings.size,
    };
  }

  #seconds(): number {
    return (performance.now() - this.#started) / 1_000;
  }
}

/**
 * Minimizes a corpus without losing coverage. Inputs that add a branch come first, then those that add a hit count, each
 * smallest first.
 */
export async function distil(
  target: Target,
  inputs: readonly Uint8Array[],
  onExecution: (input: Uint8Array) => void,
): Promise<Uint8Array[]> {
  const coverage = new Coverage();
  const kept: Record<Novelty, Uint8Array[]> = { branch: [], count: [], none: [] };
  for (const input of inputs.toSorted((a, b) => a.length - b.length)) {
    onExecution(input);
    coverage.begin();
    try {
      await execute(target, input);
    } catch {
      // The coverage of a failing input still counts.
    }
    kept[coverage.end()].push(input);
  }
  return [...kept.branch, ...kept.count];
}
