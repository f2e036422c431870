/**
 * Measures how much a container's CPU limit has held this process back recently.
 *
 * A throttled process learns of everything late, so its fsyncs and its followers seem slow too. The health rules subtract
 * `cpuDelayMs` before they blame a disk.
 */
import type { Clock } from '@jackdaw/base';
import type { NodeReport } from '@jackdaw/client';
import type { CpuLimit, CpuLimitReader } from '../../runtime/platform/cgroups.ts';
import { sustainedMs } from './sustained-problem.ts';

export type ThrottlingReport = Pick<NodeReport, 'cpuLimitMillicores' | 'cpuThrottledPercent' | 'cpuDelayMs'>;

interface Sample {
  readonly atMs: number;
  readonly loopDelayMs: number;
  /** The kernel's counter for each limited cgroup, by directory. */
  readonly throttledPeriods: ReadonlyMap<string, number | null>;
}

const notThrottled: ThrottlingReport = { cpuLimitMillicores: 0, cpuThrottledPercent: 0, cpuDelayMs: 0 };
/** Limits rarely change, and finding them takes several reads. */
const limitsMaxAgeMs = 10_000;

export class CpuThrottling {
  readonly #reader: CpuLimitReader | undefined;
  readonly #clock: Clock;
  #limits: readonly CpuLimit[] = [];
  #limitsReadMs = Number.NEGATIVE_INFINITY;
  /** Oldest first. They cover about `sustainedMs`. */
  readonly #samples: Sample[] = [];

  constructor(reader: CpuLimitReader | undefined, clock: Clock) {
    this.#reader = reader;
    this.#clock = clock;
  }

  /** Describes the limit that has throttled the most. That may be a parent cgroup's, which other processes use up. */
  get report(): ThrottlingReport {
    let worst = notThrottled;
    for (const limit of this.#limits) {
      const report = this.#reportOn(limit);
      if (report.cpuThrottledPercent > worst.cpuThrottledPercent) worst = report;
    }
    return worst;
  }

  /** Call it about once per second, with the mean time by which the event loop has delayed a timer. */
  closeWindow(loopDelayMs: number): void {
    const reader = this.#reader;
    if (reader === undefined) return;
    const atMs = this.#clock.monotonicMs();
    if (atMs - this.#limitsReadMs >= limitsMaxAgeMs) [this.#limits, this.#limitsReadMs] = [reader.limits(), atMs];
    const throttledPeriods = new Map(this.#limits.map((limit) => [limit.directory, reader.throttledPeriods(limit)]));
    this.#samples.push({ atMs, loopDelayMs, throttledPeriods });
    while (atMs - (this.#samples[1]?.atMs ?? atMs) >= sustainedMs) this.#samples.shift();
  }

  #reportOn({ directory, cores, periodMs }: CpuLimit): ThrottlingReport {
    const samples = this.#samples.flatMap(({ throttledPeriods, ...times }) => {
      const count = throttledPeriods.get(directory) ?? null;
      return count === null ? [] : [{ ...times, count }];
    });
    const [first, last] = [samples[0], samples.at(-1)];
    if (first === undefined || last === undefined || last.atMs <= first.atMs) return notThrottled;
    const share = Math.min(1, ((last.count - first.count) * periodMs) / (last.atMs - first.atMs));
    const loopDelayMs = samples.reduce((sum, sample) => sum + sample.loopDelayMs, 0) / samples.length;
    return {
      cpuLimitMillicores: Math.min(Math.round(1_000 * cores), 2 ** 31 - 1),
      cpuThrottledPercent: Math.round(100 * share),
      // An operation waits for the next period. A timer falls due halfway through a turn of the event loop on average, but an
      // operation that a turn has started waits for the whole turn.
      cpuDelayMs: Math.min(Math.round(share * (periodMs + 2 * loopDelayMs)), 2 ** 31 - 1),
    };
  }
}
