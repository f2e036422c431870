/**
 * One broker's metrics. Components keep plain counters, which are read when /metrics is scraped.
 *
 * The page is generated in small parts that each take a fraction of a millisecond (`page-stream.ts`). Other work runs between
 * the parts, so counters may grow meanwhile, and a topic that is deleted meanwhile is still reported.
 */

import { prometheusContentType } from 'prom-client';
import type { Timer } from '@jackdaw/base';
import type { Platform } from '../../runtime/platform/platform.ts';
import { droppedLogLines } from '../../runtime/logging/standard-streams.ts';
import { counter, gauge, type Family, type HistogramFamily } from '../../runtime/metrics/family.ts';
import { LatencyHistogram } from '../../runtime/metrics/latency-histogram.ts';
import { LoopStats } from './loop-stats.ts';
import { MetricRegistry } from './metric-registry.ts';
import { pageStream, type PagePart, type PagePiece } from './page-stream.ts';
import { ProcessMetrics } from './process-metrics.ts';
import { requestFamilies } from './request-families.ts';
import { RequestMetrics } from './request-metrics.ts';
import { familyParts, type StreamedFamily } from './text-format.ts';

/**
 * A scrape within this time gets the same text, so many scrapers cost no more than one. After a denied request the page is built
 * again early, at most once, so that an operator who tests an ACL sees the denial counted.
 */
const defaultCacheMs = 1_000;

export interface MetricGroup {
  readonly bounded?: readonly Family[];
  /** The families with a series for each topic, partition or group. */
  readonly streamed?: readonly StreamedFamily[];
}

export interface MetricSources {
  /** Fetches what the next page needs from other nodes. */
  prepare?(): Promise<void>;
  /** Yields the broker's families for one page. At a `pause`, other work may run. */
  collect(): Iterable<MetricGroup | 'pause'>;
  /** The number of authorization denials. */
  denials(): number;
}

export interface MetricsOptions {
  readonly sources: MetricSources;
  readonly platform: Pick<Platform, 'clock' | 'scheduler' | 'loop'>;
  /** Whether to export `process_*` and `nodejs_*`. Disable this when several brokers share a process. */
  readonly includeProcess: boolean;
  /** How long a page is cached. Defaults to 1,000 ms. */
  readonly cacheMs?: number;
}

/** The kind of leader that failed over, as a label of `jackdaw_failover_duration_seconds`. */
export type FailoverKind = 'controller' | 'partition';

interface CachedPage {
  readonly page: Promise<PagePiece>;
  readonly untilMs: number;
  readonly timer: Timer;
  readonly denials: number;
  /** True if this page replaced one that had not expired yet. */
  readonly isEarly: boolean;
}

export class BrokerMetrics {
  readonly contentType = prometheusContentType;
  /** Updated as requests complete. */
  readonly requests: RequestMetrics;
  /** These histograms are updated by the components that take the measurements, in seconds. */
  readonly fsyncDuration = new LatencyHistogram();
  readonly raftCommitDuration = new LatencyHistogram();
  readonly failoverDuration: Readonly<Record<FailoverKind, LatencyHistogram>> = {
    /** The time from losing the quorum leader to learning of the next one, as seen by this node. */
    controller: new LatencyHistogram(),
    /** Per partition, the time from a broken broker stream to the commit of a new leader, as seen by the active controller. */
    partition: new LatencyHistogram(),
  };
  readonly #options: MetricsOptions;
  readonly #registry = new MetricRegistry();
  readonly #loop: LoopStats;
  readonly #process: ProcessMetrics | null;
  /** The cached page. Its whole text stays in memory while it is referenced here. */
  #cached: CachedPage | null = null;

  constructor(options: MetricsOptions) {
    this.#options = options;
    this.requests = new RequestMetrics(options.platform.clock);
    this.#loop = new LoopStats(options.platform.loop);
    this.#process = options.includeProcess ? new ProcessMetrics(this.#loop) : null;
  }

  /** Returns the first piece of the page, in Prometheus' text format. */
  page(): Promise<PagePiece> {
    const { cacheMs = defaultCacheMs, platform, sources } = this.#options;
    const nowMs = platform.clock.monotonicMs();
    const denials = sources.denials();
    const fresh = this.#cached !== null && nowMs < this.#cached.untilMs ? this.#cached : null;
    if (fresh !== null && (fresh.isEarly || fresh.denials === denials)) return fresh.page;
    this.#forget();
    const timer = platform.scheduler.setTimer(cacheMs, () => this.#forget());
    this.#cached = { page: this.#newPage(), untilMs: nowMs + cacheMs, timer, denials, isEarly: fresh !== null };
    return this.#cached.page;
  }

  close(): void {
    this.#forget();
    this.#loop.close();
    this.#process?.close();
  }

  #forget(): void {
    this.#cached?.timer.cancel();
    this.#cached = null;
  }

  async #newPage(): Promise<PagePiece> {
    await this.#options.sources.prepare?.();
    const processFamilies = (await this.#process?.families()) ?? [];
    const processText = (await this.#process?.text()) ?? '';
    const droppedLines = counter(
      'jackdaw_logger_dropped_lines_total',
      'Log lines that were dropped because standard output was not writable',
      () => droppedLogLines().count,
    );
    const families = [...processFamilies, ...this.#ownFamilies(), droppedLines, ...requestFamilies([...this.requests.apis()])];
    return await pageStream(this.#parts(processText, families), 'GET /metrics', this.#options.platform);
  }

  *#parts(processText: string, families: readonly Family[]): Generator<PagePart> {
    yield processText;
    for (const family of families) yield this.#registry.render(family);
    for (const histogram of this.#histograms()) yield this.#registry.renderHistogram(histogram);
    for (const group of this.#options.sources.collect()) {
      // Building a group takes time too, even if it renders nothing.
      yield '';
      if (group === 'pause') continue;
      for (const family of group.bounded ?? []) yield this.#registry.render(family);
      for (const family of group.streamed ?? []) yield* familyParts(family);
    }
  }

  #ownFamilies(): Family[] {
    const idleShare = 1 - this.#loop.busyShare();
    // There are no request handler threads, so report the event loop's idle fraction in their place.
    const idle = [
      'kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent',
      'kafka_network_socketserver_networkprocessoravgidle_percent',
    ].map((name) => gauge(name, 'Idle fraction of the event loop since the previous scrape', () => idleShare));
    const { count, sumSeconds } = this.raftCommitDuration;
    const meanMs = count === 0 ? 0 : (sumSeconds / count) * 1_000;
    const latency = 'kafka_server_raftmetrics_commit_latency_avg';
    return [...idle, ...this.#loop.families(), gauge(latency, 'Mean milliseconds from a proposal to its commit', () => meanMs)];
  }

  #histograms(): HistogramFamily[] {
    const single = (name: string, help: string, histogram: LatencyHistogram): HistogramFamily => ({
      name,
      help,
      series: [{ labels: {}, histogram }],
    });
    return [
      {
        name: 'jackdaw_request_duration_seconds',
        help: 'Time from a request to its response',
        series: [...this.requests.apis()].map(({ api, sinceStart: histogram }) => ({ labels: { api }, histogram })),
      },
      single('jackdaw_fsync_duration_seconds', 'Time of one group commit of a log to disk', this.fsyncDuration),
      single(
        'jackdaw_raft_commit_duration_seconds',
        "Time from this node's proposal to its commit; only the quorum's leader proposes",
        this.raftCommitDuration,
      ),
      {
        name: 'jackdaw_failover_duration_seconds',
        help: 'Time from losing a leader to having a new one; partition failovers are reported by the active controller',
        series: Object.entries(this.failoverDuration).map(([kind, histogram]) => ({ labels: { kind }, histogram })),
      },
    ];
  }
}
