/**
 * Shrinks a failing plan for as long as it keeps failing in the same way. The result has fewer faults, a shorter duration,
 * fewer clients and a milder environment.
 *
 * Faults are removed by delta debugging (Zeller's ddmin), first in halves and then in smaller and smaller groups. Each of the
 * other steps tries a list of simpler plans, most aggressive first, and is repeated until it makes no more progress. Every
 * fault action has its own random seed, so removing one action does not change the others.
 */
import type { RunPlan } from '../cluster/plan.ts';
import type { FaultAction } from '../faults/actions.ts';
import { rightClock } from '../world/process.ts';

export interface Minimiser {
  /** Whether the plan still reproduces the original failure. */
  readonly fails: (plan: RunPlan) => Promise<boolean>;
  /** The maximum number of runs to attempt. */
  readonly maxRuns: number;
  /** Called for each smaller plan that still fails. */
  readonly onShorter?: (plan: RunPlan, what: string) => void;
}

export interface Minimised {
  readonly plan: RunPlan;
  readonly runs: number;
}

/** The fault phase is not shortened below this many virtual ms. */
const leastChaosMs = 50;

/** Shrinks a failing plan. The returned plan also fails. */
export async function minimise(plan: RunPlan, minimiser: Minimiser): Promise<Minimised> {
  const search = new Search(plan, minimiser);
  for (let before: RunPlan | null = null; before !== search.plan && !search.isSpent;) {
    before = search.plan;
    await shortenFaults(search);
    for (const [what, simplerPlans] of steps) await shorten(search, { what, simplerPlans });
  }
  return { plan: search.plan, runs: search.runs };
}

/** Tracks the smallest failing plan so far and the number of runs used. */
class Search {
  plan: RunPlan;
  runs = 0;
  readonly #minimiser: Minimiser;

  constructor(plan: RunPlan, minimiser: Minimiser) {
    this.plan = plan;
    this.#minimiser = minimiser;
  }

  get isSpent(): boolean {
    return this.runs >= this.#minimiser.maxRuns;
  }

  /** Runs a candidate plan. If the candidate reproduces the failure, it becomes the current plan and the method returns true. */
  async try(candidate: RunPlan, what: string): Promise<boolean> {
    if (this.isSpent) return false;
    this.runs++;
    if (!(await this.#minimiser.fails(candidate))) return false;
    this.plan = candidate;
    this.#minimiser.onShorter?.(candidate, what);
    return true;
  }
}

/**
 * Removes faults by delta debugging (ddmin). Stops when every remaining fault is needed to reproduce the failure, or when the
 * maximum number of runs is reached.
 */
async function shortenFaults(search: Search): Promise<void> {
  if (search.plan.faults.length === 0) return;
  if (await search.try({ ...search.plan, faults: [] }, 'without faults')) return;
  for (let parts = 2; search.plan.faults.length > 1 && !search.isSpent;) {
    const { faults } = search.plan;
    parts = Math.min(parts, faults.length);
    if (await shortenByParts(search, parts)) parts = Math.max(2, parts - 1);
    else if (parts === faults.length) return;
    else parts *= 2;
  }
}

/** Tries each part of the fault list on its own, and then the list without each part. */
async function shortenByParts(search: Search, parts: number): Promise<boolean> {
  const { faults } = search.plan;
  const bounds = Array.from({ length: parts + 1 }, (_, part) => Math.floor((part * faults.length) / parts));
  const isIn = (part: number) => (_: FaultAction, index: number) =>
    index >= (bounds[part] as number) && index < (bounds[part + 1] as number);
  if (parts > 1) {
    for (let part = 0; part < parts; part++) {
      const kept = faults.filter(isIn(part));
      if (await search.try({ ...search.plan, faults: kept }, `${kept.length} faults`)) return true;
    }
  }
  if (parts === 2) return false;
  for (let part = 0; part < parts; part++) {
    const kept = faults.filter((fault, index) => !isIn(part)(fault, index));
    if (await search.try({ ...search.plan, faults: kept }, `${kept.length} faults`)) return true;
  }
  return false;
}

/** Repeatedly adopts the first simpler plan that still fails. */
async function shorten(
  search: Search,
  step: { readonly what: string; readonly simplerPlans: (plan: RunPlan) => Iterable<RunPlan> },
): Promise<void> {
  for (let isShorter = true; isShorter && !search.isSpent;) {
    isShorter = false;
    for (const candidate of step.simplerPlans(search.plan)) {
      isShorter = await search.try(candidate, step.what);
      if (isShorter) break;
    }
  }
}

/**
 * The simplification steps other than removing faults, in order. A step yields no candidates once it has nothing left to
 * simplify.
 */
const steps: readonly (readonly [string, (plan: RunPlan) => Iterable<RunPlan>])[] = [
  ['less time', lessTime],
  ['fewer clients', fewerClients],
  ['a smaller workload', smallerWorkload],
  ['fewer topics', fewerTopics],
  ['fewer settings', fewerSettings],
  ['a kinder world', milderWorld],
  ['right clocks', rightClocks],
  ['no buggify', (plan) => (plan.buggify === 0 ? [] : [{ ...plan, buggify: 0 }])],
  ['no wrong verdicts', (plan) => ((plan.wrongVerdicts ?? 0) === 0 ? [] : [{ ...plan, wrongVerdicts: 0 }])],
  ['shorter faults', shorterFaults],
];

function* lessTime(plan: RunPlan): Iterable<RunPlan> {
  const lastFaultMs = plan.faults.reduce((last, { atMs }) => Math.max(last, atMs), 0);
  for (const chaosMs of [plan.chaosMs / 4, plan.chaosMs / 2, (plan.chaosMs * 3) / 4].map(Math.round)) {
    if (chaosMs >= leastChaosMs && chaosMs < plan.chaosMs && chaosMs > lastFaultMs) yield { ...plan, chaosMs };
  }
}

const countedClients = ['groupMembers', 'weakSenders', 'hastySenders', 'plainSenders', 'idempotentSenders', 'readers'] as const;

function* fewerClients(plan: RunPlan): Iterable<RunPlan> {
  const { workload } = plan;
  for (const [name, value] of Object.entries(workload)) {
    if (value === true) yield { ...plan, workload: { ...workload, [name]: false } };
  }
  for (const name of countedClients) {
    const count = workload[name];
    for (const fewer of new Set([0, Math.floor(count / 2), count - 1])) {
      if (fewer >= 0 && fewer < count) yield { ...plan, workload: { ...workload, [name]: fewer } };
    }
  }
}

function* smallerWorkload(plan: RunPlan): Iterable<RunPlan> {
  const { workload } = plan;
  const { maxBurst, maxRecords, pauseMs } = workload;
  if (workload.groupChurnMs > 0) yield { ...plan, workload: { ...workload, groupChurnMs: 0 } };
  if (workload.compression > 0) yield { ...plan, workload: { ...workload, compression: 0 } };
  if (maxBurst > 1) yield { ...plan, workload: { ...workload, maxBurst: Math.ceil(maxBurst / 4) } };
  if (maxRecords > 1) yield { ...plan, workload: { ...workload, maxRecords: Math.ceil(maxRecords / 4) } };
  if (pauseMs < 1_000) yield { ...plan, workload: { ...workload, pauseMs: pauseMs * 4 } };
  if (workload.recordBytes > 20) yield { ...plan, workload: { ...workload, recordBytes: 20 } };
}

/**
 * Yields copies of the plan, each with one setting reset to its default. If the cluster cannot start with that change, the run
 * fails in a different way and the candidate is discarded.
 */
function* fewerSettings(plan: RunPlan): Iterable<RunPlan> {
  for (const left of Object.keys(plan.settings)) {
    if (neededSettings.has(left)) continue;
    yield { ...plan, settings: Object.fromEntries(Object.entries(plan.settings).filter(([name]) => name !== left)) };
  }
}

const neededSettings: ReadonlySet<string> = new Set(['admin.port', 'log.message.timestamp.after.max.ms']);

function* fewerTopics(plan: RunPlan): Iterable<RunPlan> {
  if (plan.topics.length > 1) {
    for (const left of plan.topics) yield { ...plan, topics: plan.topics.filter((topic) => topic !== left) };
  }
  for (const changed of plan.topics) {
    if (changed.partitions === 1) continue;
    yield { ...plan, topics: plan.topics.map((topic) => (topic === changed ? { ...topic, partitions: 1 } : topic)) };
  }
}

function* milderWorld(plan: RunPlan): Iterable<RunPlan> {
  const { knobs } = plan;
  for (const part of ['network', 'rpc', 'sockets', 'disk'] as const) {
    for (const [name, value] of Object.entries(knobs[part])) {
      if (value !== 0 && !durationKnobs.has(name)) {
        yield { ...plan, knobs: { ...knobs, [part]: { ...knobs[part], [name]: 0 } } };
      }
    }
  }
}

/** The parameters that are never set to zero, because they are durations rather than faults. */
const durationKnobs: ReadonlySet<string> = new Set(['meanDelayMs', 'meanSyncMs', 'meanReadMs', 'stallMs', 'stragglerMs']);

function* rightClocks(plan: RunPlan): Iterable<RunPlan> {
  const isWrong = ({ clockFault }: RunPlan['nodes'][number]): boolean =>
    clockFault.rate !== 1 || clockFault.wallOffsetMs !== 0 || clockFault.monotonicStartMs !== 0;
  if (!plan.nodes.some(isWrong)) return;
  yield { ...plan, nodes: plan.nodes.map((node) => ({ ...node, clockFault: { ...rightClock } })) };
}

function* shorterFaults(plan: RunPlan): Iterable<RunPlan> {
  for (const changed of plan.faults) {
    if (changed.durationMs < 100) continue;
    const shorter = { ...changed, durationMs: Math.round(changed.durationMs / 4) };
    yield { ...plan, faults: plan.faults.map((fault) => (fault === changed ? shorter : fault)) };
  }
}
