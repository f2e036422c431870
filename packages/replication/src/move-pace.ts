/**
 * An adaptive throttle for reassignment traffic. The leader copies as fast as it can without hurting producer latency.
 *
 * The signal is the p99 latency of this broker's Produce requests, and its value when copying starts is the baseline. If p99 is
 * significantly more than 15% above the baseline, the rate is cut. Otherwise it grows, slowly near the rate that last caused a
 * cut. The significance test matters because the p99 of a few hundred requests is noisy, and reacting to noise would stall the
 * reassignment.
 *
 * The percentile covers a window of several seconds, so the rate is held that long after a cut. If the cut has not helped by
 * then, copying was not the cause, and the current latency becomes the new baseline. This guarantees that every reassignment
 * finishes.
 */

/** A latency percentile with its confidence interval. */
export interface MeasuredLatency {
  readonly ms: number;
  readonly leastMs: number;
  readonly mostMs: number;
}

export interface MovePace {
  /** The baseline: the estimated p99 latency without reassignment traffic. */
  readonly calmMs: number;
  readonly bytesPerSecond: number;
  /** The rate that last hurt producer latency, or infinity if none has. */
  readonly noticedBytesPerSecond: number;
  /** The latency that triggered the last cut, until it is known whether the cut helped. Null otherwise. */
  readonly noticedMs: number | null;
  /** The rate does not change before this time. */
  readonly heldUntilMs: number;
  readonly lookedMs: number;
}

export interface PaceInputs {
  readonly nowMs: number;
  /** The p99 latency of Produce requests, or null if there are too few to measure. */
  readonly p99: MeasuredLatency | null;
  /** The bytes sent to reassigned replicas since the last update. */
  readonly sentBytes: number;
}

/** Latency counts as degraded when it exceeds the baseline by both 15% and 10 ms. The goal is to stay below 20%. */
const disturbedRatio = 1.15;
const disturbedMs = 10;
/** The initial rate, low enough for rising latency to be detected before it does harm. */
export const firstBytesPerSecond = 16 * 1024 * 1024;
export const leastBytesPerSecond = 1024 * 1024;
const cut = 1 / 4;
const fastGrowth = 1.5;
const slowGrowth = 1.1;
/** If the rate exceeds the last harmful rate by this factor without harm, the earlier slowdown had another cause. */
const provenHarmless = 1.25;
/** How long the rate is held after a cut, so that older samples leave the percentile's window. */
export const holdMs = 10_000;
/** A cut has helped if it removed at least this fraction of the added latency. */
const helpfulShare = 1 / 3;
/** The weight per second of a lower measurement in the baseline's moving average. */
const learningShare = 0.2;

/**
 * Computes the next throttle state. `before` is null if nothing was copied recently. Returns null, meaning no throttle, if
 * there is too little producer traffic.
 */
export function nextPace(before: MovePace | null, { nowMs, p99, sentBytes }: PaceInputs): MovePace | null {
  if (p99 === null) return null;
  if (before === null) return firstPace(nowMs, p99.ms);
  const seconds = (nowMs - before.lookedMs) / 1_000;
  const share = p99.mostMs < before.calmMs ? Math.min(1, learningShare * seconds) : 0;
  const updated = { ...before, calmMs: before.calmMs + (p99.ms - before.calmMs) * share, lookedMs: nowMs };
  if (nowMs < before.heldUntilMs || seconds <= 0) return updated;
  if (hasNotHelped(before, p99.ms)) {
    return { ...updated, calmMs: p99.ms, noticedMs: null, noticedBytesPerSecond: Number.POSITIVE_INFINITY };
  }
  return adjusted({ ...updated, noticedMs: null }, { p99, used: Math.min(before.bytesPerSecond, sentBytes / seconds) });
}

function isDisturbed(ms: number, calmMs: number): boolean {
  return ms > Math.max(calmMs * disturbedRatio, calmMs + disturbedMs);
}

function hasNotHelped({ noticedMs, calmMs }: MovePace, ms: number): boolean {
  return noticedMs !== null && isDisturbed(ms, calmMs) && noticedMs - ms < (noticedMs - calmMs) * helpfulShare;
}

function adjusted(pace: MovePace, { p99, used }: { readonly p99: MeasuredLatency; readonly used: number }): MovePace {
  const { calmMs, bytesPerSecond, noticedBytesPerSecond, lookedMs } = pace;
  if (isDisturbed(p99.leastMs, calmMs)) {
    const slower = Math.min(bytesPerSecond, Math.max(leastBytesPerSecond, used * cut));
    return {
      ...pace,
      bytesPerSecond: slower,
      noticedBytesPerSecond: Math.max(leastBytesPerSecond, used),
      noticedMs: p99.ms,
      heldUntilMs: lookedMs + holdMs,
    };
  }
  // Do not raise the rate limit while less than half of it is used. Good latency at that load does not show that a higher rate
  // would be harmless.
  if (used < bytesPerSecond / 2) return pace;
  if (used > noticedBytesPerSecond * provenHarmless) {
    return { ...pace, bytesPerSecond: bytesPerSecond * fastGrowth, noticedBytesPerSecond: Number.POSITIVE_INFINITY };
  }
  const growth = bytesPerSecond * fastGrowth > noticedBytesPerSecond / 2 ? slowGrowth : fastGrowth;
  return { ...pace, bytesPerSecond: bytesPerSecond * growth };
}

function firstPace(nowMs: number, calmMs: number): MovePace {
  const noticedBytesPerSecond = Number.POSITIVE_INFINITY;
  return {
    calmMs,
    bytesPerSecond: firstBytesPerSecond,
    noticedBytesPerSecond,
    noticedMs: null,
    // Hold the initial rate: starting many reassignments raises latency briefly, regardless of how much is copied.
    heldUntilMs: nowMs + holdMs,
    lookedMs: nowMs,
  };
}
