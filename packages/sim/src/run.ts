/**
 * Executes one run: starts a cluster, runs a workload under faults, then heals everything and verifies the result.
 *
 * In the fault phase only safety is checked, after every event. In the liveness phase there are no more faults. Within a
 * bounded virtual time every request must complete, and all replicas must be in sync and identical.
 */
import { Prng, setProbes } from '@jackdaw/base';
import { allChecks } from './checks/all-checks.ts';
import { CheckFailure, type Check } from './checks/check.ts';
import type { RunPlan } from './cluster/plan.ts';
import { SimCluster } from './cluster/sim-cluster.ts';
import { createPlannedTopics } from './cluster/create-topics.ts';
import { whatIsNotAtRest } from './cluster/at-rest.ts';
import type { FaultAction } from './faults/actions.ts';
import { applyFault } from './faults/apply.ts';
import { heal } from './faults/heal.ts';
import { checkHistory, describeVerdict, type Counts } from './history/checker.ts';
import type { Owner } from './kernel/event-loop.ts';
import { Trace } from './kernel/trace.ts';
import { Recorder } from './workload/recorder.ts';
import { takeOverWatch } from './takeover/take-over.ts';
import { SimWorkload } from './workload/workload.ts';
import { ProcessDied } from './world/process.ts';

export interface RunFailure {
  /** Name of the check that failed. */
  readonly check: string;
  readonly detail: string;
  /** The last lines of the trace. */
  readonly lastLines: readonly string[];
}

export interface RunResult {
  readonly seed: number;
  readonly failure: RunFailure | null;
  /** The trace hash, which is identical for two runs of the same plan. */
  readonly hash: string;
  readonly events: number;
  readonly virtualMs: number;
  /** The number of hits of each coverage point. */
  readonly sometimes: ReadonlyMap<string, number>;
  readonly counts: Counts | null;
}

export interface RunOptions {
  /** Receives each trace line as it is produced. */
  readonly story?: (line: string) => void;
}

/** The time limits of the phases, in virtual ms. */
const startMs = 30_000;
const restMs = 90_000;
const finalReadMs = 30_000;
/** How often the run checks whether the current phase is complete. */
const stepMs = 100;

/** Runs a plan to completion. Must be called from a callback of Node's event loop, never from a promise continuation. */
export function runPlan(plan: RunPlan, options: RunOptions = {}): RunResult {
  const run = new Run(plan, options);
  return run.execute();
}

class Run {
  readonly #plan: RunPlan;
  readonly #trace: Trace;
  readonly #cluster: SimCluster;
  readonly #recorder = new Recorder();
  readonly #workload: SimWorkload;
  readonly #checks: readonly Check[];
  readonly #sometimes = new Map<string, number>();
  #counts: Counts | null = null;
  #isFaultPhase = false;
  /** The first uncaught error. */
  #uncaught: CheckFailure | null = null;

  constructor(plan: RunPlan, options: RunOptions) {
    this.#plan = plan;
    this.#trace = new Trace(options.story ?? null);
    this.#cluster = new SimCluster(plan, this.#trace);
    this.#workload = new SimWorkload(this.#cluster, this.#recorder);
    this.#checks = [...allChecks(this.#cluster), takeOverWatch(), ...this.#workload.checks];
    const { onEvent } = this.#recorder;
    this.#recorder.onEvent = (event) => {
      onEvent?.(event);
      this.#notifyChecks((check) => check.onHistory?.(this.#cluster, event));
    };
  }

  execute(): RunResult {
    const { loop } = this.#cluster.world;
    const onRejection = (reason: unknown): void => this.#onUncaught(loop.current, reason);
    // The run judges rejections itself. The test runner's listener would also fail a test for those of a killed process.
    const otherListeners = process.listeners('unhandledRejection');
    process.removeAllListeners('unhandledRejection');
    process.on('unhandledRejection', onRejection);
    this.#setProbes();
    loop.onUncaught = (owner, error) => this.#onUncaught(owner, error);
    loop.onSettled = () => this.#afterEvent();
    let failure: RunFailure | null = null;
    try {
      this.#phases();
    } catch (error) {
      if (!(error instanceof CheckFailure)) throw error;
      this.#cluster.note('-', `FAILED ${error.check}: ${error.message}`);
      failure = { check: error.check, detail: error.message, lastLines: this.#trace.lastLines };
    } finally {
      loop.onSettled = null;
      this.#dismantle();
      setProbes(null);
      process.off('unhandledRejection', onRejection);
      for (const listener of otherListeners) process.on('unhandledRejection', listener);
    }
    return {
      seed: this.#plan.seed,
      failure,
      hash: this.#trace.hash,
      events: loop.executed,
      virtualMs: loop.nowMs,
      sometimes: this.#sometimes,
      counts: this.#counts,
    };
  }

  #phases(): void {
    const { loop } = this.#cluster.world;
    for (const { id, startsAtOnce } of this.#plan.nodes) if (startsAtOnce) this.#cluster.node(id).start();
    const topics = createPlannedTopics(this.#cluster);
    this.#until('Start', startMs, () => (topics.isDone ? null : topics.pending));
    this.#cluster.note('-', 'topics are there; the workload begins');
    this.#cluster.world.network.allowStragglers();
    this.#workload.start();
    const chaosBeganMs = loop.nowMs;
    for (const action of this.#plan.faults) {
      loop.after(action.atMs, { owner: null, label: action.kind, callback: () => this.#applyFault(action) });
    }
    this.#isFaultPhase = true;
    loop.run(chaosBeganMs + this.#plan.chaosMs);
    this.#isFaultPhase = false;
    this.#cluster.note('-', 'the world is made whole');
    heal(this.#cluster);
    this.#workload.stopSending();
    this.#until('Convergence', restMs, () => this.#describePending());
    this.#cluster.note('-', 'all is at rest; the final read begins');
    this.#workload.startFinalRead();
    this.#until('FinalRead', finalReadMs, () => (this.#workload.isFinished ? null : this.#workload.describePending()));
    // The quorum leadership may have been transferred during the final read.
    this.#until('Convergence', restMs, () => whatIsNotAtRest(this.#cluster));
    for (const check of this.#checks) check.atEnd?.(this.#cluster);
    this.#judgeHistory();
  }

  #applyFault(action: FaultAction): void {
    applyFault(this.#cluster, action);
    this.#notifyChecks((check) => check.onFault?.(this.#cluster, action));
  }

  /**
   * Notifies the checks. This is called from inside broker or client code, which must not see an exception, so any check
   * failure is thrown after the current event.
   */
  #notifyChecks(notify: (check: Check) => void): void {
    try {
      for (const check of this.#checks) notify(check);
    } catch (error) {
      if (!(error instanceof CheckFailure)) throw error;
      this.#uncaught ??= error;
    }
  }

  #describePending(): string | null {
    return this.#workload.isQuiet ? whatIsNotAtRest(this.#cluster) : this.#workload.describePending();
  }

  /**
   * Runs the simulation until no work remains, and fails if the time limit is reached first. The `open` callback returns a
   * description of the remaining work, or null if there is none.
   */
  #until(check: string, limitMs: number, open: () => string | null): void {
    const { loop } = this.#cluster.world;
    const deadlineMs = loop.nowMs + limitMs;
    for (let pending = open(); pending !== null; pending = open()) {
      if (loop.nowMs >= deadlineMs) throw new CheckFailure(check, `not within ${limitMs} virtual ms: ${pending}`);
      loop.run(loop.nowMs + stepMs);
    }
  }

  #judgeHistory(): void {
    const verdict = checkHistory(this.#recorder);
    this.#counts = verdict.counts;
    const first = verdict.violations[0];
    if (first !== undefined) throw new CheckFailure(first.kind, describeVerdict(verdict).join('\n'));
  }

  #afterEvent(): void {
    if (this.#uncaught !== null) throw this.#uncaught;
    for (const check of this.#checks) check.afterEvent?.(this.#cluster);
  }

  #onUncaught(owner: Owner | null, error: unknown): void {
    if (error instanceof ProcessDied || owner?.isDead === true) return;
    const stack = error instanceof Error ? (error.stack ?? error.message) : String(error);
    const cause = error instanceof Error && error.cause instanceof Error ? `\ncaused by ${error.cause.stack}` : '';
    this.#uncaught ??= new CheckFailure('UncaughtError', `in ${owner?.name ?? 'the world'}: ${stack}${cause}`);
  }

  #setProbes(): void {
    const prng = new Prng(this.#plan.seed ^ 0x62756767);
    const chances = new Map<string, number>();
    const always = new Set(this.#plan.always);
    const { wrongVerdicts = 0 } = this.#plan;
    setProbes({
      sometimes: (name) => {
        this.#sometimes.set(name, (this.#sometimes.get(name) ?? 0) + 1);
        if (name === 'log: damaged epochs repaired') this.#recorder.hasRepairedEpochs = true;
        this.#notifyChecks((check) => check.onMark?.(this.#cluster, name));
      },
      buggify: (name) => {
        // Unlike the other points, this one is a fault: the cluster cannot settle while it fires.
        if (name === 'controller: wrong verdict') return this.#isFaultPhase && wrongVerdicts > 0 && prng.chance(wrongVerdicts);
        if (always.size > 0 && always.has(name)) return true;
        if (this.#plan.buggify === 0) return false;
        let chance = chances.get(name);
        if (chance === undefined) chances.set(name, (chance = prng.chance(this.#plan.buggify) ? firingChance : 0));
        return chance > 0 && prng.chance(chance);
      },
    });
  }

  /** Kills every process, so that nothing leaks into the next run. */
  #dismantle(): void {
    const { world, nodes } = this.#cluster;
    for (const node of nodes) node.kill('killed', 'processOnly');
    this.#workload.kill();
    world.loop.clear();
  }
}

/** The probability that an enabled fault injection point (`buggify` call) injects its fault each time it is reached. */
const firingChance = 0.1;
