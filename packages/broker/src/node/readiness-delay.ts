/**
 * Delays a newly started broker's readiness until the cluster has settled (`jackdaw.ready.settled.timeout.ms`). This is for
 * orchestrators that restart the next broker as soon as this one is ready.
 *
 * The wait happens once and has a timeout. A broker that has become ready stays ready whatever happens to others, and a
 * permanently missing broker must not keep this one from serving.
 *
 * Readiness also decides where new clients are routed. So a broker that has caught up ends its wait early if clients would
 * otherwise find no broker (needed-for-clients.ts).
 */
import type { Clock } from '@jackdaw/base';
import type { Readiness } from '../runtime/rpc/messages.ts';
import type { HealthReport } from '../web/observability/admin-server.ts';
import type { SettledReport } from './health/settled-report.ts';

export interface ReadinessChecks {
  settled(): Promise<SettledReport>;
  isNeededForClients(): Promise<boolean>;
}

export class ReadinessDelay {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  /** When a probe first found the broker serving. */
  #sinceMs: number | null = null;
  #hasCaughtUp = false;
  #isOver: boolean;

  /** A timeout of 0 disables the wait. */
  constructor(clock: Clock, timeoutMs: number) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#isOver = timeoutMs === 0;
  }

  /** Returns the report for /health/ready. */
  async report(ready: HealthReport, checks: ReadinessChecks): Promise<HealthReport> {
    if (this.#isOver || !ready.isOk) return ready;
    this.#sinceMs ??= this.#clock.monotonicMs();
    const [{ isOk, reasons, isCaughtUp }, isNeeded] = await Promise.all([checks.settled(), checks.isNeededForClients()]);
    this.#hasCaughtUp ||= isCaughtUp;
    this.#isOver ||= isOk || (this.#hasCaughtUp && isNeeded) || !this.#isWaiting();
    return this.#isOver ? ready : { ...ready, isOk: false, reasons };
  }

  /** Returns what other brokers are told. A broker that no probe has asked yet counts as ready, because it may be. */
  readiness(ready: HealthReport): Readiness {
    if (!ready.isOk) return 'unready';
    if (!this.#isWaiting()) return 'ready';
    return this.#hasCaughtUp ? 'delayed' : 'unready';
  }

  #isWaiting(): boolean {
    return !this.#isOver && this.#sinceMs !== null && this.#clock.monotonicMs() - this.#sinceMs < this.#timeoutMs;
  }
}
