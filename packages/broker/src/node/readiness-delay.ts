/**
 * Delays a newly started broker's readiness until the cluster has settled (`jackdaw.ready.settled.timeout.ms`). This is for
 * orchestrators that restart the next broker as soon as this one is ready.
 *
 * The wait happens once and has a timeout. A broker that has become ready stays ready whatever happens to others, and a
 * permanently missing broker must not keep this one from serving.
 */
import type { Clock } from '@jackdaw/base';
import type { HealthReport } from '../web/observability/admin-server.ts';

export class ReadinessDelay {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  /** When the broker first became ready. */
  #sinceMs: number | null = null;
  #isOver: boolean;

  /** A timeout of 0 disables the wait. */
  constructor(clock: Clock, timeoutMs: number) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#isOver = timeoutMs === 0;
  }

  /** Returns the report for /health/ready. */
  async report(ready: HealthReport, settled: () => HealthReport | Promise<HealthReport>): Promise<HealthReport> {
    if (this.#isOver || !ready.isOk) return ready;
    const nowMs = this.#clock.monotonicMs();
    this.#sinceMs ??= nowMs;
    const { isOk, reasons } = await settled();
    this.#isOver ||= isOk || nowMs - this.#sinceMs >= this.#timeoutMs;
    return this.#isOver ? ready : { ...ready, isOk: false, reasons };
  }
}
