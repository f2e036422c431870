/**
 * Runs one row of the fault table for several cycles on a dedicated cluster under load, and evaluates the result.
 *
 * Each cycle injects the fault, holds it or runs the row's checks, heals it, and waits until every partition accepts writes and
 * has a full ISR. The "gap" is the longest time that any partition went without an acknowledgement, from just before the fault
 * until full recovery. Finally, the history checker verifies the whole run.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Prng } from '@jackdaw/base';
import { drawTopicDefaults } from '@jackdaw/sim';
import { runFaults, steadyLoad, waitForIsrFull, type FaultRun, type Judgement } from './fault-run.ts';
import { HealthWatch } from './health-watch.ts';
import { percentile } from './recorder.ts';
import type { FaultRow, Metrics, Limit, PreparedRow, RowOptions, ActiveFaultHandle } from './row.ts';
import type { Side } from './sides/side.ts';

export interface RunRowOptions {
  readonly row: RowOptions;
  readonly side: Side;
  readonly cycles: number;
  readonly settings: readonly string[];
  readonly partitions: number;
  /** A factor by which all limits are relaxed, for busy machines. */
  readonly slack: number;
  /** Inverts the verdict: the run fails unless a guarantee is violated. */
  readonly expectsLoss: boolean;
  /** Keeps the brokers' files even if the run passes. */
  readonly keepsFiles: boolean;
  /** Holds each fault until `cluster health` reports it, and requires the findings to clear after the cure. */
  readonly watchesHealth?: boolean;
  readonly print: (line: string) => void;
}

export interface RowOutcome {
  readonly row: FaultRow;
  /** 'kept' means that all guarantees held. 'broken' means that one was violated, as `expectsLoss` requires. */
  readonly verdict: 'kept' | 'broken' | 'FAILED' | 'SKIPPED';
  /** The reasons why the row failed or was skipped. */
  readonly problems: readonly string[];
  readonly cycles: number;
  readonly figures: ReadonlyMap<string, readonly number[]>;
  readonly counts?: Judgement['counts'];
  readonly broken?: Judgement['broken'];
}

const defaultRecoveryMs = 60_000;

export async function runRow(row: FaultRow, options: RunRowOptions): Promise<RowOutcome> {
  const reason = whyNot(row, options);
  if (reason !== undefined) return { row, verdict: 'SKIPPED', problems: [reason], cycles: 0, figures: new Map() };
  let prepared: PreparedRow | undefined;
  try {
    prepared = await row.prepare(options.row);
    return await runPrepared(row, prepared, options);
  } catch (error) {
    // The row could not be set up. Report that, and continue with the other rows.
    const failure = error instanceof Error ? error.message : String(error);
    return { row, verdict: 'FAILED', problems: [failure], cycles: 0, figures: new Map() };
  } finally {
    await prepared?.tearDown?.();
  }
}

export function whyNot(row: FaultRow, { row: options, side }: Pick<RunRowOptions, 'row' | 'side'>): string | undefined {
  if (row.sides !== undefined && !row.sides.includes(side.name)) return `is not for ${side.name}`;
  return side.whyNot() ?? row.whyNot?.(options);
}

async function runPrepared(row: FaultRow, prepared: PreparedRow, options: RunRowOptions): Promise<RowOutcome> {
  const { seed, brokers } = options.row;
  const prng = new Prng(seed);
  const figures = new Map<string, number[]>();
  const settings = [...(prepared.cluster?.settings ?? []), ...options.settings];
  const cluster = { ...prepared.cluster, brokers, side: options.side, settings, topicDefaults: topicDefaultsOf(options) };
  let cycles = 0;
  const judgement = await runFaults(
    { seed, cluster, partitions: options.partitions, keepsFiles: options.keepsFiles },
    async (run) => {
      for (; cycles < options.cycles; cycles++) {
        const health = options.watchesHealth === true ? new HealthWatch(run.cluster) : null;
        const { text, figures: measured } = await oneCycle(run, prepared, prng, health).finally(() => health?.stop());
        for (const [name, value] of Object.entries(measured)) figures.set(name, [...(figures.get(name) ?? []), value]);
        const numbers = Object.entries(measured).map(([name, value]) => formatFigure(name, value));
        const progress = `${row.name} ${cycles + 1}/${options.cycles}`;
        options.print(`${progress}: ${text}; ${numbers.join(', ')}; ${run.recorder.acknowledged} acknowledged`);
      }
    },
  );
  if (options.expectsLoss) judgement.failures.forEach((failure) => options.print(`${row.name}: as expected: ${failure}`));
  // The limits are Jackdaw's goals. For other brokers, the metrics are only reported.
  const limits = options.side.name === 'jackdaw' ? (row.limits ?? []) : [];
  const failures = [...failuresOf(judgement, options.expectsLoss), ...overLimits(limits, figures, options.slack)];
  const asExpected = options.expectsLoss ? 'broken' : 'kept';
  const verdict = failures.length === 0 ? asExpected : 'FAILED';
  return { row, verdict, problems: failures, cycles, figures, counts: judgement.counts, broken: judgement.broken };
}

/** Draws and prints the brokers' defaults. A run that must lose records gets none, because a flush could save them. */
export function topicDefaultsOf({ row, expectsLoss, print }: RunRowOptions): Readonly<Record<string, string>> {
  const defaults = expectsLoss ? {} : drawTopicDefaults(row.seed);
  const settings = Object.entries(defaults).map(([key, value]) => `${key}=${value}`);
  if (settings.length > 0) print(`broker defaults: ${settings.join(' ')}`);
  return defaults;
}

async function oneCycle(
  run: FaultRun,
  row: PreparedRow,
  prng: Prng,
  health: HealthWatch | null,
): Promise<{ readonly text: string; readonly figures: Metrics }> {
  const { recorder, workload } = run;
  const [holdLow, holdHigh] = row.holdMs ?? [0, 0];
  const failedBefore = recorder.failed;
  const meter = recorder.startMeter(workload.keys);
  const struck = await row.inject(run, prng);
  const seen = await watched(run, row, struck);
  if (row.whileActive === undefined) await sleep(prng.between(holdLow, holdHigh));
  await health?.whenNoticed();
  await struck.heal();
  const healedMs = performance.now();
  const recoveryMs = row.recoveryMs ?? defaultRecoveryMs;
  // The order matters: until the failure is detected, the metadata still shows the old ISR.
  await steadyLoad(run, recoveryMs);
  await waitForIsrFull(run, recoveryMs);
  const fullMs = performance.now() - healedMs;
  await steadyLoad(run, recoveryMs);
  const gap = meter.stop();
  const noticed = await health?.finish(healedMs);
  const afterwards = await row.afterwards?.(run, struck);
  const figures = {
    gapMs: gap?.ms ?? Number.NaN,
    fullMs,
    failed: recorder.failed - failedBefore,
    ...seen,
    ...noticed,
    ...afterwards,
  };
  const where = gap === undefined ? '' : `; longest gap in ${gap.key} until ${gap.endedAt.toISOString().slice(11, -1)}`;
  const findings = health === null ? '' : `; health: ${[...health.kinds].join(' ') || 'no finding'}`;
  return { text: `${struck.text}${where}${findings}`, figures };
}

/**
 * Runs the row's checks while the fault is active. If they fail, the fault is still healed, to release its processes and
 * connections.
 */
async function watched(run: FaultRun, { whileActive }: PreparedRow, struck: ActiveFaultHandle): Promise<Metrics | undefined> {
  try {
    return await whileActive?.(run, struck);
  } catch (error) {
    await struck.heal().catch(() => undefined);
    throw error;
  }
}

/** Returns the run's failures. If losses are expected, a broker that exits on its own also counts as a loss. */
function failuresOf({ failures, violations }: Judgement, expectsLoss: boolean): readonly string[] {
  if (!expectsLoss) return failures;
  const hasEnded = failures.some((failure) => failure.includes('ended by itself'));
  return violations > 0 || hasEnded ? [] : ['losses were expected, and there were none: this proves nothing', ...failures];
}

function overLimits(limits: readonly Limit[], figures: ReadonlyMap<string, readonly number[]>, slack: number): string[] {
  return limits.flatMap(({ figure, of, atMost }) => {
    const value = statisticOf(figures.get(figure) ?? [], of);
    const most = atMost * slack;
    // With no cycles the value is NaN, which never exceeds the limit.
    return value > most ? [`${figure} ${of} is ${formatNumber(value)}, and may be ${formatNumber(most)} at most`] : [];
  });
}

export function statisticOf(values: readonly number[], of: Limit['of']): number {
  return of === 'max' ? Math.max(...values) : percentile(values, of === 'p50' ? 0.5 : 0.99);
}

/** Formats a metric, such as "gap 1.20 s", "fetchP99 3.4 ms" or "failed 0". */
export function formatFigure(name: string, value: number): string {
  return name.endsWith('Ms') ? `${name.slice(0, -2)} ${formatTime(value)}` : `${name} ${formatNumber(value)}`;
}

function formatTime(ms: number): string {
  return ms < 100 ? `${ms.toFixed(1)} ms` : `${(ms / 1000).toFixed(2)} s`;
}

function formatNumber(value: number): string {
  return Number.isInteger(value) ? String(value) : value.toFixed(1);
}
