/**
 * Collects cluster-wide statistics, but only while the console is in use. Each broker's totals are polled every two seconds.
 * Changes to topics and groups are fetched when a page needs them, and the page is then served from memory.
 */
import { Slices, type EventLoop, type Scheduler, type Timer } from '@jackdaw/base';
import type { Rates } from '../contract.ts';
import type { StatsSource } from '../host.ts';
import type { BrokerChart, BrokerStats, HistoryStats, SharePartitionStats } from './stats.ts';
import { rates } from './history.ts';
import { ShareProgress } from './share-progress.ts';
import { TopicTable } from './topic-table.ts';

export interface ClusterStatsOptions extends EventLoop {
  readonly scheduler: Scheduler;
  /** Returns the ids of the unfenced brokers. */
  readonly brokerIds: () => readonly number[];
  readonly sourceOf: (brokerId: number) => StatsSource;
}

export interface KnownBroker {
  readonly stats: BrokerStats;
  readonly rates: Rates;
  readonly atMs: number;
}

export interface KnownGroup {
  readonly coordinator: number;
  readonly state: string;
  readonly members: number;
  readonly isShare: boolean;
  readonly topics: readonly string[];
}

const intervalMs = 2_000;
/** Topic and group statistics younger than this are served without a refresh. */
const freshMs = 1_000;
/** How long polling continues after the last request, so that occasional requests find fresh statistics. */
const lingerMs = 15_000;
/** How long a request waits for the brokers' first responses. */
const firstWaitMs = 1_000;
/** How long a request waits for a refresh when older statistics are available. */
const updateWaitMs = 200;

interface Watched {
  readonly source: StatsSource;
  /** The in-flight request and its start time. */
  asking: { readonly answered: Promise<void>; readonly sinceMs: number } | null;
  /** When the broker last reported its topics and groups, or null if it has not yet. */
  listedMs: number | null;
}

export class ClusterStats {
  readonly #options: ClusterStatsOptions;
  readonly #watched = new Map<number, Watched>();
  readonly #brokers = new Map<number, KnownBroker>();
  readonly #consoleUrls = new Map<number, string>();
  readonly #groups = new Map<string, KnownGroup>();
  readonly #history = new Map<number, HistoryStats[]>();
  readonly #listeners = new Set<() => void>();
  readonly topics = new TopicTable();
  readonly #shares = new ShareProgress();
  #timer: Timer | null = null;
  #pollUntilMs = 0;
  #firstRound: Promise<void> | null = null;
  #listing: Promise<void> | null = null;
  /** The start time of the last poll that included topics and groups. */
  #listedMs = Number.NEGATIVE_INFINITY;

  constructor(options: ClusterStatsOptions) {
    this.#options = options;
  }

  get brokers(): ReadonlyMap<number, KnownBroker> {
    return this.#brokers;
  }

  /** The last URL that the broker has reported for its console. It is kept while the broker is offline. */
  consoleUrlOf(brokerId: number): string | null {
    return this.#consoleUrls.get(brokerId) ?? null;
  }

  get groups(): ReadonlyMap<string, KnownGroup> {
    return this.#groups;
  }

  /** Whether the broker is reachable, and has reported the partitions that it leads. */
  hasReportOf(brokerId: number): boolean {
    return (this.#watched.get(brokerId)?.listedMs ?? null) !== null;
  }

  get isWatching(): boolean {
    return this.#timer !== null;
  }

  /** The history samples, by broker id. */
  get history(): ReadonlyMap<number, readonly HistoryStats[]> {
    return this.#history;
  }

  async historyOf(topic: string): Promise<ReadonlyMap<number, readonly HistoryStats[]>> {
    const requests = [...this.#watched].map(async ([id, { source }]) => [id, await source.historyOf(topic)] as const);
    const results = await Promise.allSettled(requests);
    return new Map(results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : [])));
  }

  /** Fetches a chart from each of these brokers. Those that do not respond are missing from the result. */
  async chartsOf(brokerIds: Iterable<number>, topic: string, isLong: boolean): Promise<ReadonlyMap<number, BrokerChart>> {
    const requests = [...brokerIds].map(async (id) => [id, await this.#watched.get(id)?.source.chartOf(topic, isLong)] as const);
    const results = (await Promise.allSettled(requests)).flatMap((result) =>
      result.status === 'fulfilled' ? [result.value] : [],
    );
    return new Map(results.flatMap(([id, chart]) => (chart === undefined ? [] : [[id, chart] as const])));
  }

  /** Fetches a share group's in-flight records from the partition leaders. */
  async sharePartitionsOf(groupId: string): Promise<readonly SharePartitionStats[]> {
    const requests = [...this.#watched.values()].map(({ source }) => source.sharePartitionsOf(groupId));
    const results = await Promise.allSettled(requests);
    return results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
  }

  /** Resolves once every broker has reported its totals, or after a timeout. */
  async whenKnown(): Promise<void> {
    this.#keepPolling();
    if (this.#firstRound !== null) await this.#within(firstWaitMs, this.#firstRound);
  }

  /** Resolves once `topics` and `groups` are fresh, or after a timeout. */
  async whenListed(): Promise<void> {
    this.#keepPolling();
    const now = this.#options.clock.monotonicMs();
    if (this.#listing === null && now - this.#listedMs < freshMs) return;
    const isFirst = this.#listedMs === Number.NEGATIVE_INFINITY;
    await this.#within(isFirst ? firstWaitMs : updateWaitMs, this.#list());
  }

  #keepPolling(): void {
    this.#pollUntilMs = this.#options.clock.monotonicMs() + lingerMs;
    if (this.#timer === null) this.#begin();
  }

  async #within(ms: number, done: Promise<void>): Promise<void> {
    await new Promise<void>((resolve) => {
      const timer = this.#options.scheduler.setTimer(ms, resolve);
      void done.then(() => {
        timer.cancel();
        resolve();
      });
    });
  }

  #list(): Promise<void> {
    this.#listing ??= this.#pollAll(true).then(() => {
      this.#listing = null;
    });
    return this.#listing;
  }

  /** Calls the listener after each poll. Returns a function that unsubscribes. */
  follow(listener: () => void): () => void {
    this.#listeners.add(listener);
    void this.whenKnown();
    return () => this.#listeners.delete(listener);
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = null;
    for (const id of [...this.#watched.keys()]) this.#forget(id);
    this.#listedMs = Number.NEGATIVE_INFINITY;
    this.topics.clear();
    this.#groups.clear();
    this.#shares.clear();
  }

  #begin(): void {
    const { clock, scheduler } = this.#options;
    const round = (): void => {
      if (this.#listeners.size > 0) this.#pollUntilMs = clock.monotonicMs() + lingerMs;
      if (clock.monotonicMs() > this.#pollUntilMs) {
        this.close();
        return;
      }
      this.#timer = scheduler.setTimer(intervalMs, round);
      // Prefetch topics and groups once, so that the topic list opens quickly.
      const isFirst = this.#listedMs === Number.NEGATIVE_INFINITY;
      void (isFirst ? this.#list() : this.#pollAll(false)).then(() => this.#notifyListeners());
    };
    this.#timer = scheduler.setTimer(intervalMs, round);
    this.#firstRound = this.#pollAll(false).then(() => {
      this.#firstRound = null;
      this.#notifyListeners();
    });
  }

  #notifyListeners(): void {
    for (const listener of this.#listeners) listener();
  }

  async #pollAll(hasLists: boolean): Promise<void> {
    if (hasLists) this.#listedMs = this.#options.clock.monotonicMs();
    const ids = new Set(this.#options.brokerIds());
    for (const id of this.#watched.keys()) if (!ids.has(id)) this.#forget(id);
    await Promise.all([...ids].map((id) => this.#poll(id, hasLists)));
  }

  async #poll(id: number, hasLists: boolean): Promise<void> {
    const watched = this.#watched.get(id) ?? { source: this.#options.sourceOf(id), asking: null, listedMs: null };
    this.#watched.set(id, watched);
    if (watched.asking !== null) {
      // A request to this broker is already in flight, so do not send another. Wait for it only if it is recent, so that an
      // unresponsive broker does not delay more pages.
      const { answered, sinceMs } = watched.asking;
      if (!hasLists || this.#options.clock.monotonicMs() - sinceMs > updateWaitMs) return;
      await answered;
      if (this.#watched.get(id) !== watched || watched.asking !== null) return;
    }
    const answered = this.#fetchStats(id, watched, hasLists);
    watched.asking = { answered, sinceMs: this.#options.clock.monotonicMs() };
    await answered;
    watched.asking = null;
  }

  async #fetchStats(id: number, watched: Watched, hasLists: boolean): Promise<void> {
    try {
      const stats = await watched.source.next(hasLists);
      if (this.#watched.get(id) === watched) {
        this.#take(id, stats);
        if (hasLists) await this.#takeLists(id, watched, stats);
      }
    } catch {
      if (this.#watched.get(id) === watched) this.#forget(id);
    }
  }

  #take(id: number, stats: BrokerStats): void {
    const atMs = this.#options.clock.monotonicMs();
    const before = this.#brokers.get(id);
    this.#history.set(id, [...(this.#history.get(id) ?? []), ...stats.history].slice(-historyLength));
    // Keep the previous rates if the last sample is very recent, as when a page triggers a request right after a poll. Rates over
    // so short an interval would be noisy.
    if (before !== undefined && atMs - before.atMs < intervalMs / 2) return;
    const seconds = before === undefined ? 0 : (atMs - before.atMs) / 1_000;
    const last = this.#history.get(id)?.at(-1);
    const now = before === undefined || seconds <= 0 ? (last ?? noRates) : rates(stats, before.stats, seconds);
    const { bytesIn, bytesOut, recordsIn, requests } = now;
    this.#brokers.set(id, { stats, atMs, rates: { bytesIn, bytesOut, recordsIn, requests } });
    if (stats.consoleUrl !== '') this.#consoleUrls.set(id, stats.consoleUrl);
  }

  async #takeLists(id: number, watched: Watched, { topics: ofLeader, groups, shares = [] }: BrokerStats): Promise<void> {
    const atMs = this.#options.clock.monotonicMs();
    // The first report after connecting lists every partition that the broker leads. Discard what it reported earlier, because
    // other brokers may lead those partitions now.
    if (watched.listedMs === null) this.#forgetLeadership(id);
    const seconds = watched.listedMs === null ? 0 : (atMs - watched.listedMs) / 1_000;
    const slices = new Slices('stats of topics and groups', this.#options);
    for (const _topic of this.topics.takeLeader(id, { topics: ofLeader, seconds })) {
      if (slices.isOver) await new Promise<void>(slices.next);
      if (this.#watched.get(id) !== watched) return;
    }
    watched.listedMs = atMs;
    for (const group of shares) {
      if (slices.isOver) await new Promise<void>(slices.next);
      if (this.#watched.get(id) !== watched) return;
      this.#shares.take(id, group);
      this.#takeShareGroup(group.id);
    }
    for (const { id: groupId, state, members, isShare, topics: committed } of groups) {
      if (slices.isOver) await new Promise<void>(slices.next);
      if (this.#watched.get(id) !== watched) return;
      if (state === '' && this.#groups.get(groupId)?.coordinator !== id) continue;
      const topics = isShare ? this.#shares.topicsOf(groupId) : committed;
      this.topics.takeGroup(groupId, topics, isShare);
      if (state === '') this.#groups.delete(groupId);
      else this.#groups.set(groupId, { coordinator: id, state, members, isShare, topics: topics.map(({ topic }) => topic) });
    }
  }

  #takeShareGroup(groupId: string): void {
    const topics = this.#shares.topicsOf(groupId);
    this.topics.takeGroup(groupId, topics, true);
    const known = this.#groups.get(groupId);
    if (known !== undefined) this.#groups.set(groupId, { ...known, topics: topics.map(({ topic }) => topic) });
  }

  #forgetLeadership(id: number): void {
    this.topics.forgetLeader(id);
    for (const groupId of this.#shares.forget(id)) this.#takeShareGroup(groupId);
    for (const [groupId, { coordinator }] of this.#groups) {
      if (coordinator !== id) continue;
      this.topics.takeGroup(groupId, []);
      this.#groups.delete(groupId);
    }
  }

  /** Stops polling a broker. Its topics keep their last known statistics until new leaders report them. */
  #forget(id: number): void {
    this.#watched.get(id)?.source.close();
    this.#watched.delete(id);
    this.#brokers.delete(id);
    this.#history.delete(id);
    this.topics.markUnreachable(id);
  }
}

const historyLength = 180;
export const noRates: Rates = { bytesIn: 0, bytesOut: 0, recordsIn: 0, requests: 0 };
