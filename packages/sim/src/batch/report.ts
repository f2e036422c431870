/**
 * Formats a batch's results as text and JSON: one `FAILED` line per failure, coverage points, costs and the verdict.
 */
import type { RequiredPoints } from '../profile.ts';
import type { SeedFailure } from './seed-outcome.ts';
import type { Tally } from './tally.ts';

/** Formats the machine-readable line `FAILED seed <n> check <name>: <first line>`. */
export function failureLine({ seed, check, detail }: SeedFailure): string {
  return `FAILED seed ${seed} check ${check}: ${detail.split('\n', 1)[0] ?? ''}`;
}

export interface BatchTime {
  /** The wall-clock time since the batch began, in milliseconds. */
  readonly elapsedMs: number;
}

export interface BatchEnd extends BatchTime {
  readonly profile: string;
  readonly catalogue: RequiredPoints;
  /** Describes the coverage points that scenarios declare but have not reached. */
  readonly missedByScenarios: readonly string[];
  /** Whether a signal stopped the batch before all seeds had run. */
  readonly isInterrupted?: boolean;
}

export function progressLine(tally: Tally, progress: BatchTime & { readonly total: number }): string {
  const perSecond = tally.hashes.size / Math.max(0.001, progress.elapsedMs / 1_000);
  const restSeconds = perSecond === 0 ? 0 : Math.max(0, progress.total - tally.seeds) / perSecond;
  const failures = tally.failures.length === 0 ? 'no failures' : `${tally.failures.length} FAILED`;
  return `${tally.seeds} of ${progress.total} seeds, ${perSecond.toFixed(1)}/s, ${failures}, ${restSeconds.toFixed(0)} s left`;
}

/** Whether the batch passed. A small batch need not hit every coverage point. */
export function isGood(tally: Tally, { catalogue, missedByScenarios, isInterrupted }: BatchEnd): boolean {
  if (isInterrupted === true) return false;
  return tally.failures.length === 0 && tally.missed(catalogue).length === 0 && missedByScenarios.length === 0;
}

/** Returns the lines of the final report. */
export function finalLines(tally: Tally, batch: BatchEnd): string[] {
  const { catalogue, missedByScenarios, elapsedMs } = batch;
  const never = tally.neverReached(catalogue);
  const missed = new Set(tally.missed(catalogue));
  return [
    ...(catalogue.size === 0
      ? []
      : [`rare places: ${catalogue.size - never.length} of ${catalogue.size} reached; how often in all:`]),
    ...[...tally.sometimes.keys()].toSorted().map((name) => `  ${count(tally.sometimes.get(name))}  ${name}`),
    ...never.map((name) => `${missed.has(name) ? 'NEVER REACHED' : 'not reached by so few seeds:'} ${name}`),
    ...missedByScenarios.map((text) => `NEVER REACHED ${text}`),
    ...tally.failures.toSorted((a, b) => a.seed - b.seed).map(failureLine),
    ...failuresByCheck(tally),
    ...costLines(tally, elapsedMs / 1_000),
    verdictOf(tally, batch, missed.size + missedByScenarios.length),
  ];
}

function failuresByCheck({ failures }: Tally): string[] {
  if (failures.length === 0) return [];
  const counts = new Map<string, number>();
  for (const { check } of failures) counts.set(check, (counts.get(check) ?? 0) + 1);
  const sorted = [...counts].toSorted(([, a], [, b]) => b - a);
  return [`failures by check: ${sorted.map(([check, times]) => `${check} ${times}`).join(', ')}`];
}

function costLines(tally: Tally, elapsedSeconds: number): string[] {
  const { hashes, resumedSeeds, cpuMs, virtualMs, events, compared, failures } = tally;
  const runs = Math.max(1, tally.runs);
  const quantiles = `p50 ${tally.cpuMsAt(0.5).toFixed(0)}, p99 ${tally.cpuMsAt(0.99).toFixed(0)}`;
  const size = `${(virtualMs / runs / 1_000).toFixed(1)} virtual s and ${(events / runs).toFixed(0)} events`;
  const virtualPace = (virtualMs / 1_000 / elapsedSeconds).toFixed(0);
  return [
    `cost: ${(cpuMs / runs).toFixed(0)} ms of CPU a run (${quantiles}), ${size} a run`,
    `pace: ${(hashes.size / elapsedSeconds).toFixed(1)} seeds and ${virtualPace} virtual seconds a second`,
    ...(resumedSeeds.size === 0 ? [] : [`${resumedSeeds.size} seeds had passed before the batch was resumed`]),
    `ran ${hashes.size} seeds in ${elapsedSeconds.toFixed(0)} s, ${compared} of them twice: ${failures.length} failures`,
  ];
}

function verdictOf({ failures: [failure] }: Tally, { profile, isInterrupted }: BatchEnd, missed: number): string {
  if (failure !== undefined) {
    const options = profile === 'cluster' ? '--minimise' : `--profile ${profile} --trace`;
    return `verdict: FAILED: npm run sim -- --seed ${failure.seed} ${options}`;
  }
  if (isInterrupted === true) return 'verdict: interrupted; no check had failed so far';
  if (missed === 0) return 'verdict: every check held';
  return `verdict: FAILED: every check held, but ${missed} rare places were never reached: the simulator is blind there`;
}

/** Returns the final report as JSON. */
export function asJson(tally: Tally, batch: BatchEnd): string {
  const { seeds, runs, compared, cpuMs, virtualMs, events, failures, sometimes, hashes } = tally;
  const totals = { seeds, runs, compared, elapsedMs: batch.elapsedMs, cpuMs, virtualMs, events };
  const coverage = {
    sometimes: Object.fromEntries(sometimes),
    seedsByPoint: Object.fromEntries(tally.seedsByPoint),
    neverReached: tally.neverReached(batch.catalogue),
    missedByScenarios: batch.missedByScenarios,
  };
  return `${JSON.stringify({ ...totals, failures, ...coverage, hashes: [...hashes] }, null, 2)}\n`;
}

function count(value: number | undefined): string {
  return String(value ?? 0).padStart(9);
}
