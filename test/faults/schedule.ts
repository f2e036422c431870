/**
 * Runs a random mix of the rows for a given duration, like a Jepsen nemesis schedule. Every 30 s it picks a new subset of rows,
 * and every 5 to 10 s it starts or heals a fault. A quarter of the periods are fault-free. At the end, all faults are healed
 * and all records are read.
 *
 * At most one fault per scope is active, so broker, network, file and client faults can overlap. A fault-free period also
 * requires the cluster to recover fully, and measures how long that takes.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Prng } from '@jackdaw/base';
import type { ClusterOptions } from './cluster.ts';
import { runFaults, steadyLoad, waitForIsrFull, type FaultRun } from './fault-run.ts';
import type { NetworkKind } from './network/network.ts';
import type { FaultRow, PreparedRow, ActiveFaultHandle } from './row.ts';
import { topicDefaultsOf, whyNot, type RowOutcome, type RunRowOptions } from './run-row.ts';

const periodMs = 30_000;
const actionEveryMs = [5_000, 10_000] as const;
const quietShare = 0.25;
/** The probability that a row is in a period's subset. */
const rowShare = 0.35;
const networkKinds: readonly NetworkKind[] = ['loopback', 'namespaces', 'links'];
/** The target maximum of records per run, because the whole history is kept in memory until it is checked. */
const maxRecords = 400_000;
const minSenderPauseMs = 20;
/** The average number of records that the producers send in one round. */
const recordsPerRound = 17.5;

interface ScheduledRow {
  readonly row: FaultRow;
  readonly prepared: PreparedRow;
}

interface ActiveFault {
  readonly name: string;
  readonly struck: ActiveFaultHandle;
}

export async function runSchedule(
  rows: readonly FaultRow[],
  options: RunRowOptions & { readonly durationMs: number },
): Promise<RowOutcome> {
  const scheduled: ScheduledRow[] = [];
  try {
    for (const row of rows) {
      if (whyNot(row, options) !== undefined) continue;
      const prepared = await row.prepare(options.row);
      if (prepared.scope === undefined) await prepared.tearDown?.();
      else scheduled.push({ row, prepared });
    }
    return await runMixed(scheduled, options);
  } finally {
    for (const { prepared } of scheduled) await prepared.tearDown?.();
  }
}

async function runMixed(
  scheduled: readonly ScheduledRow[],
  options: RunRowOptions & { readonly durationMs: number },
): Promise<RowOutcome> {
  const { row: rowOptions, side, durationMs, partitions, print } = options;
  const { seed, brokers } = rowOptions;
  const cluster = { ...clusterOf(scheduled, options.settings), brokers, side, topicDefaults: topicDefaultsOf(options) };
  const senderPauseMs = Math.max(minSenderPauseMs, (durationMs / maxRecords) * recordsPerRound);
  const figures = new Map<string, number[]>();
  let actions = 0;
  print(`schedule of ${scheduled.map(({ row }) => row.name).join(', ')}`);
  const judgement = await runFaults({ seed, cluster, partitions, senderPauseMs, keepsFiles: options.keepsFiles }, async (run) => {
    const mixer = new Mixer(run, new Prng(seed), print);
    const endMs = performance.now() + durationMs;
    while (performance.now() < endMs) {
      const wholeMs = await mixer.period(scheduled);
      if (wholeMs !== undefined) figures.set('wholeMs', [...(figures.get('wholeMs') ?? []), wholeMs]);
    }
    await mixer.healAll();
    actions = mixer.actions;
  });
  const { failures, counts, broken } = judgement;
  const verdict = failures.length === 0 ? 'kept' : 'FAILED';
  return { row: scheduleRow, verdict, problems: failures, cycles: actions, figures, counts, broken };
}

const scheduleRow: FaultRow = {
  name: 'schedule',
  family: 'process',
  fault: 'all rows mixed',
  expected: 'nothing acknowledged is lost, moved, changed, repeated or reordered; whole again in every quiet period',
  statements: [],
  cycles: 1,
  prepare: () => ({ inject: () => Promise.reject(new Error('a schedule is not a row')) }),
};

class Mixer {
  readonly #run: FaultRun;
  readonly #prng: Prng;
  readonly #print: (line: string) => void;
  /** The active faults, keyed by scope. */
  readonly #active = new Map<string, ActiveFault>();
  #actions = 0;

  constructor(run: FaultRun, prng: Prng, print: (line: string) => void) {
    this.#run = run;
    this.#prng = prng;
    this.#print = print;
  }

  get actions(): number {
    return this.#actions;
  }

  /** Runs one period. For a fault-free period, returns the cluster's recovery time in milliseconds. */
  async period(rows: readonly ScheduledRow[]): Promise<number | undefined> {
    await this.healAll();
    if (this.#prng.chance(quietShare)) return this.#quietPeriod();
    const drawn = rows.filter(() => this.#prng.chance(rowShare));
    const subset = drawn.length > 0 ? drawn : [rows[this.#prng.below(rows.length)] as ScheduledRow];
    this.#print(`period of ${subset.map(({ row }) => row.name).join(', ')}; ${this.#run.recorder.acknowledged} acknowledged`);
    const endMs = performance.now() + periodMs;
    while (performance.now() < endMs) {
      await this.#act(subset[this.#prng.below(subset.length)] as ScheduledRow);
      await sleep(this.#prng.between(...actionEveryMs));
    }
    return undefined;
  }

  async healAll(): Promise<void> {
    for (const scope of [...this.#active.keys()]) await this.#heal(scope);
  }

  async #quietPeriod(): Promise<number> {
    const beganMs = performance.now();
    await steadyLoad(this.#run);
    await waitForIsrFull(this.#run);
    const wholeMs = performance.now() - beganMs;
    this.#print(`quiet period: whole after ${(wholeMs / 1000).toFixed(2)} s; ${this.#run.recorder.acknowledged} acknowledged`);
    await sleep(Math.max(0, periodMs - wholeMs));
    return wholeMs;
  }

  async #act({ row, prepared }: ScheduledRow): Promise<void> {
    const scope = prepared.scope as string;
    this.#actions++;
    if (this.#active.has(scope)) return this.#heal(scope);
    const struck = await prepared.inject(this.#run, this.#prng);
    this.#active.set(scope, { name: row.name, struck });
    this.#print(`  ${row.name}: ${struck.text}`);
  }

  async #heal(scope: string): Promise<void> {
    const fault = this.#active.get(scope);
    this.#active.delete(scope);
    await fault?.struck.heal();
    if (fault !== undefined) this.#print(`  ${fault.name}: healed`);
  }
}

/** Merges the cluster options that the rows need. */
function clusterOf(scheduled: readonly ScheduledRow[], settings: readonly string[]): ClusterOptions {
  const needs = scheduled.flatMap(({ prepared }) => prepared.cluster ?? []);
  const kind = Math.max(0, ...needs.map(({ network }) => networkKinds.indexOf(network ?? 'loopback')));
  const launches = needs.flatMap(({ launch }) => (launch === undefined ? [] : [launch]));
  const configs = needs.map(({ topicConfigs }) => topicConfigs ?? {});
  return {
    network: networkKinds[kind] ?? 'loopback',
    settings: [...new Set([...needs.flatMap((need) => need.settings ?? []), ...settings])],
    launch: (broker, command) => launches.reduce((launched, launch) => launch(broker, launched), command),
    topicConfigs: Object.assign({ 'min.insync.replicas': '2' }, ...configs) as Record<string, string>,
  };
}
