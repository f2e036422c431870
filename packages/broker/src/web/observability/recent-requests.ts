/**
 * This broker's recent request latencies and its request count, for the balancer and the console.
 */
import type { Clock } from '@jackdaw/base';
import { RecentLatency } from '../../runtime/time/recent-latency.ts';

export class RecentRequests {
  readonly produce: RecentLatency;
  /** Excludes the time that a fetch spent waiting for records. */
  readonly fetch: RecentLatency;
  /** The number of completed requests of all kinds since startup. */
  completed = 0;

  constructor(clock: Clock) {
    this.produce = new RecentLatency(clock);
    this.fetch = new RecentLatency(clock);
  }
}
