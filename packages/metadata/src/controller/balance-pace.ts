/**
 * Adapts the balancer's pace so that copying replicas does not noticeably raise produce latency.
 *
 * Each broker's baseline p99 latency is learned while nothing is being copied. The pace is halved if any broker exceeds its
 * baseline by 15%, and doubled while all are near it. Copying starts slowly, so that rising latency is detected early.
 */

import type { NodeId } from '@jackdaw/base';
import type { BrokerReport } from './broker-reports.ts';

/** The ratio to the baseline latency above which the pace is halved. The goal is to stay below 1.2. */
const slowDownRatio = 1.15;
/** The ratio to the baseline latency below which the pace doubles. */
const speedUpRatio = 1.08;
const firstPace = 1 / 8;
const slowestPace = 1 / 64;
/** The weight of a new sample in the baseline's moving average. */
const learningShare = 0.2;
/**
 * The moving-average weight of a latency sample that is above the baseline while replicas are being copied. It is small but not
 * zero, because latency may also grow for reasons other than the copying.
 */
const driftShare = 0.01;

export class BalancePace {
  #pace = firstPace;
  readonly #baselineMs = new Map<NodeId, number>();

  /** The fraction of the configured limits that may be used, from {@link slowestPace} to 1. */
  get share(): number {
    return this.#pace;
  }

  /** Updates the pace. Call this once per broker reporting interval. */
  update(reports: ReadonlyMap<NodeId, BrokerReport>, isCopying: boolean): void {
    let worst = 0;
    for (const [brokerId, { produceP99Ms }] of reports) {
      if (produceP99Ms === null) continue;
      const baselineMs = this.#baselineMs.get(brokerId) ?? produceP99Ms;
      worst = Math.max(worst, produceP99Ms / baselineMs);
      const isSlower = isCopying && produceP99Ms > baselineMs;
      this.#baselineMs.set(brokerId, baselineMs + (produceP99Ms - baselineMs) * (isSlower ? driftShare : learningShare));
    }
    if (worst === 0) this.#pace = 1;
    else if (!isCopying) this.#pace = firstPace;
    else if (worst > slowDownRatio) this.#pace = Math.max(slowestPace, this.#pace / 2);
    else if (worst < speedUpRatio) this.#pace = Math.min(1, this.#pace * 2);
  }
}
