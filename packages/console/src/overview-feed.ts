/**
 * Pushes the cluster overview to all open pages. It is computed once for all of them after a metadata change, a statistics
 * poll or a health survey, and sent only if it has changed. Nothing runs while no page is open.
 */
import type { Timer } from '@jackdaw/base';
import type { ClusterStats } from './stats/cluster-stats.ts';
import type { PartitionCounts } from './stats/partition-counts.ts';
import type { ConsoleHost } from './host.ts';
import type { ChangeFeed } from './change-feed.ts';
import { hasSurvey, overviewOf, refreshSurvey } from './routes/health.ts';
import { settledHistory } from './stats/settled-history.ts';

export interface OverviewFeedOptions {
  readonly host: ConsoleHost;
  readonly stats: ClusterStats;
  readonly counts: PartitionCounts;
  readonly changes: ChangeFeed;
}

/** `json` is the event's data, serialized once for all pages. */
export type PageListener = (type: 'overview' | 'history', json: string) => void;

/** The delay over which changes are coalesced, because a failover changes hundreds of partitions in separate log entries. */
export const gatherMs = 50;

export class OverviewFeed {
  readonly #options: OverviewFeedOptions;
  readonly #pages = new Set<PageListener>();
  #stops: readonly (() => void)[] = [];
  #timer: Timer | null = null;
  #overview = '';
  #lastStepAt = 0;
  #isSurveying = false;

  constructor(options: OverviewFeedOptions) {
    this.#options = options;
  }

  /** Sends the current overview and then updates. Returns a function that unsubscribes. */
  follow(page: PageListener): () => void {
    if (this.#pages.size === 0) this.#begin();
    this.#pages.add(page);
    if (this.#overview === '') this.#publishOverview();
    else page('overview', this.#overview);
    return () => {
      this.#pages.delete(page);
      if (this.#pages.size === 0) this.#end();
    };
  }

  #begin(): void {
    const { host, stats, changes } = this.#options;
    this.#overview = '';
    this.#lastStepAt = settledHistory(stats.history.values(), host.clock.wallMs()).at(-1)?.at ?? 0;
    this.#stops = [
      stats.follow(() => {
        this.#publishOverview();
        this.#publishHistory();
      }),
      changes.onChange(() => {
        this.#timer ??= host.scheduler.setTimer(gatherMs, () => {
          this.#timer = null;
          this.#publishOverview();
        });
      }),
    ];
  }

  #end(): void {
    this.#timer?.cancel();
    this.#timer = null;
    for (const stop of this.#stops) stop();
  }

  #publishOverview(): void {
    const { host, counts } = this.#options;
    if (this.#pages.size === 0) return;
    if (!this.#isSurveying) void this.#refreshSurvey();
    if (!hasSurvey(host)) return;
    if (!counts.isKnown) {
      void counts.whenKnown().then(() => this.#publishOverview());
      return;
    }
    const now = JSON.stringify(overviewOf(this.#options));
    if (now === this.#overview) return;
    this.#overview = now;
    for (const page of this.#pages) page('overview', now);
  }

  async #refreshSurvey(): Promise<void> {
    const { host } = this.#options;
    this.#isSurveying = true;
    try {
      if (await refreshSurvey(host)) this.#publishOverview();
    } catch (error) {
      host.onError(error);
    } finally {
      this.#isSurveying = false;
    }
  }

  #publishHistory(): void {
    const { host, stats } = this.#options;
    for (const step of settledHistory(stats.history.values(), host.clock.wallMs(), this.#lastStepAt)) {
      this.#lastStepAt = step.at;
      const json = JSON.stringify(step);
      for (const page of this.#pages) page('history', json);
    }
  }
}
