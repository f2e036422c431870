/**
 * Delays a newly started broker's readiness until the cluster has settled (`jackdaw.ready.settled.timeout.ms`). This is for
 * orchestrators that restart the next broker as soon as this one is ready. A broker that returns after it was cut off is as far
 * behind as a restarted one, so it waits again.
 *
 * The wait has a timeout. After it, a broker stays ready whatever happens to others, and a permanently missing broker must not
 * keep this one from serving.
 *
 * Readiness also decides where new clients are routed. So a waiting broker that has caught up is ready for as long as clients
 * would otherwise find no broker. It is then the stand-in (needed-for-clients.ts).
 */
import type { Clock } from '@jackdaw/base';
import type { Sideline } from '@jackdaw/metadata';
import type { Readiness } from '../runtime/rpc/messages.ts';
import type { HealthReport } from '../web/observability/admin-server.ts';
import type { SettledReport } from './health/settled-report.ts';

export interface ReadinessChecks {
  /** This broker's own sideline. */
  readonly sideline: Pick<Sideline, 'reason' | 'sinceMs'> | null;
  settled(): Promise<SettledReport>;
  isNeededForClients(isStandIn: boolean): Promise<boolean>;
}

export class ReadinessDelay {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  /** When a probe first found the broker serving during this wait. */
  #sinceMs: number | null = null;
  /** The time of the sideline that last restarted the wait. */
  #cutOffMs: number | null = null;
  #hasCaughtUp = false;
  #isStandIn = false;
  #hasSettled = false;

  /** A timeout of 0 disables the wait. */
  constructor(clock: Clock, timeoutMs: number) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
  }

  /** Returns the report for /health/ready. */
  async report(ready: HealthReport, checks: ReadinessChecks): Promise<HealthReport> {
    if (checks.sideline?.reason === 'silent' && checks.sideline.sinceMs !== this.#cutOffMs)
      this.#restart(checks.sideline.sinceMs);
    this.#isStandIn &&= ready.isOk;
    if (!ready.isOk || !this.#isWaiting()) return ready;
    this.#sinceMs ??= this.#clock.monotonicMs();
    // The stand-in skips `settled`, which can take longer than a probe's timeout while another node is down.
    this.#isStandIn &&= await checks.isNeededForClients(true);
    if (this.#isStandIn) return ready;

    const { isOk, reasons, isCaughtUp } = await checks.settled();
    this.#hasSettled ||= isOk;
    if (!this.#isWaiting()) return ready;
    // This is set before the peers are pinged, so that of two brokers that catch up together, at least one sees the other.
    this.#hasCaughtUp ||= isCaughtUp;
    this.#isStandIn = (await checks.isNeededForClients(false)) && this.#hasCaughtUp;
    return this.#isStandIn ? ready : { ...ready, isOk: false, reasons };
  }

  /** Returns the readiness that this broker reports in response to a peer's ping. */
  readiness(ready: HealthReport): Readiness {
    if (!ready.isOk) return 'unready';
    if (!this.#isWaiting()) return 'ready';
    if (this.#isStandIn) return 'stand-in';
    return this.#hasCaughtUp ? 'delayed' : 'unready';
  }

  #isWaiting(): boolean {
    const waitedMs = this.#sinceMs === null ? 0 : this.#clock.monotonicMs() - this.#sinceMs;
    return !this.#hasSettled && waitedMs < this.#timeoutMs;
  }

  #restart(cutOffMs: number): void {
    this.#cutOffMs = cutOffMs;
    this.#sinceMs = null;
    this.#hasCaughtUp = false;
    this.#isStandIn = false;
    this.#hasSettled = false;
  }
}
