/**
 * The sizes, rates and lag of all topics, aggregated from the reports of partition leaders and group coordinators.
 */
import type { Rates } from '../contract.ts';
import type { GroupStats, TopicStats } from './stats.ts';
import { rates } from './history.ts';

export interface TopicTotals {
  readonly records: number;
  readonly bytes: number;
}

type GroupLags = readonly ({ readonly id: string } & Lag)[];

export interface PartitionStats {
  readonly start: number;
  readonly end: number;
  readonly bytes: number;
}

export interface Lag {
  readonly lag: number;
  /** The number of non-empty partitions with no committed offset. All their records count as lag. */
  readonly uncommitted: number;
}

interface KnownPositions {
  /** Committed offsets by partition. */
  readonly offsets: ReadonlyMap<number, number>;
  readonly isWhole: boolean;
  /**
   * True for a share group. Its lag excludes records that retention has deleted, because the group skips them, even though its
   * stored position advances only at its next fetch.
   */
  readonly isShare: boolean;
}

interface KnownTopic {
  /** Each leader's latest report, and the traffic rates since its previous one. */
  readonly leaders: Map<number, { readonly stats: TopicStats; readonly rates: Rates; readonly round: number }>;
  readonly groups: Map<string, KnownPositions>;
  partitions: ReadonlyMap<number, PartitionStats> | null;
  /** Cached until a report changes the topic. */
  totals: (TopicTotals & { readonly groups: GroupLags }) | null;
}

const emptyTotals = { records: 0, bytes: 0, groups: [] };

export class TopicTable {
  readonly #topics = new Map<string, KnownTopic>();
  readonly #topicsOfGroup = new Map<string, readonly string[]>();
  /** The lag of a group without committed offsets, cached for each version of a topic's partitions. */
  readonly #unreadLags = new WeakMap<ReadonlyMap<number, PartitionStats>, Lag>();
  /** The number of reports from each broker. A topic that is missing from the latest report is idle. */
  readonly #rounds = new Map<number, number>();

  /** Applies a leader's report. Yields after each topic, so that the caller can time-slice the work. */
  *takeLeader(
    brokerId: number,
    { topics, seconds }: { readonly topics: readonly TopicStats[]; readonly seconds: number },
  ): Generator<void> {
    const round = (this.#rounds.get(brokerId) ?? 0) + 1;
    this.#rounds.set(brokerId, round);
    for (const stats of topics) {
      const topic = this.#of(stats.name);
      const before = topic.leaders.get(brokerId)?.stats;
      topic.partitions = null;
      topic.totals = null;
      if (stats.partitions.length === 0) topic.leaders.delete(brokerId);
      else {
        const now = before === undefined || seconds <= 0 ? zeroRates : rates(stats, before, seconds);
        topic.leaders.set(brokerId, { stats, rates: now, round });
      }
      this.#dropEmpty(stats.name, topic);
      yield;
    }
  }

  takeGroup(groupId: string, topics: GroupStats['topics'], isShare = false): void {
    const names = topics.map(({ topic }) => topic);
    const kept = new Set(names);
    for (const name of this.#topicsOfGroup.get(groupId) ?? []) {
      const topic = this.#topics.get(name);
      if (topic === undefined || kept.has(name)) continue;
      topic.groups.delete(groupId);
      topic.totals = null;
      this.#dropEmpty(name, topic);
    }
    for (const { topic: name, partitions, offsets, isWhole } of topics) {
      const topic = this.#of(name);
      topic.groups.set(groupId, {
        offsets: new Map(partitions.map((partition, i) => [partition, offsets[i] ?? 0])),
        isWhole,
        isShare,
      });
      topic.totals = null;
    }
    if (names.length === 0) this.#topicsOfGroup.delete(groupId);
    else this.#topicsOfGroup.set(groupId, names);
  }

  forgetLeader(brokerId: number): void {
    for (const [name, topic] of this.#topics) {
      if (!topic.leaders.delete(brokerId)) continue;
      topic.partitions = null;
      topic.totals = null;
      this.#dropEmpty(name, topic);
    }
  }

  /** Marks a broker as unreachable, so that its traffic counts as zero. */
  markUnreachable(brokerId: number): void {
    this.#rounds.delete(brokerId);
  }

  clear(): void {
    this.#topics.clear();
    this.#topicsOfGroup.clear();
    this.#rounds.clear();
  }

  totalsOf(name: string): TopicTotals {
    const { records, bytes } = this.#totalsOf(name);
    return { records, bytes };
  }

  #totalsOf(name: string): NonNullable<KnownTopic['totals']> {
    const topic = this.#topics.get(name);
    if (topic === undefined) return emptyTotals;
    topic.totals ??= this.#sum(name, topic);
    return topic.totals;
  }

  ratesOf(name: string): Rates {
    const sum = { bytesIn: 0, bytesOut: 0, recordsIn: 0, requests: 0 };
    for (const [brokerId, { rates: of, round }] of this.#topics.get(name)?.leaders ?? []) {
      if (this.#rounds.get(brokerId) !== round) continue;
      sum.bytesIn += of.bytesIn;
      sum.bytesOut += of.bytesOut;
      sum.recordsIn += of.recordsIn;
      sum.requests += of.requests;
    }
    return sum;
  }

  partitionsOf(name: string): ReadonlyMap<number, PartitionStats> {
    const topic = this.#topics.get(name);
    if (topic === undefined) return new Map();
    topic.partitions ??= partitionsIn(topic);
    return topic.partitions;
  }

  /** The groups that read the topic, with their lag. The caller must leave out those that the user may not describe. */
  groupsOf(name: string): GroupLags {
    return this.#totalsOf(name).groups;
  }

  /** The group's committed offsets in the topic, by partition. */
  offsetsOf(groupId: string, name: string): ReadonlyMap<number, number> {
    return this.#topics.get(name)?.groups.get(groupId)?.offsets ?? new Map();
  }

  /** Whether the group reads every partition of the topic. */
  isWhole(groupId: string, name: string): boolean {
    return this.#topics.get(name)?.groups.get(groupId)?.isWhole === true;
  }

  /**
   * Returns the group's lag on the topic. It visits only the partitions with a committed offset, because many groups may read a
   * topic with many partitions.
   */
  lagOf(groupId: string, name: string): Lag {
    const positions = this.#topics.get(name)?.groups.get(groupId);
    if (positions === undefined) return { lag: 0, uncommitted: 0 };
    const { offsets, isWhole, isShare } = positions;
    const partitions = this.partitionsOf(name);
    let { lag, uncommitted } = isWhole ? this.#unreadLagOf(partitions) : { lag: 0, uncommitted: 0 };
    for (const [partition, offset] of offsets) {
      const { start, end } = partitions.get(partition) ?? { start: offset, end: offset };
      lag += Math.max(0, end - (isShare ? Math.max(start, offset) : offset));
      if (!isWhole || end <= start) continue;
      lag -= end - start;
      uncommitted--;
    }
    return { lag, uncommitted };
  }

  #unreadLagOf(partitions: ReadonlyMap<number, PartitionStats>): Lag {
    const known = this.#unreadLags.get(partitions);
    if (known !== undefined) return known;
    const counts = Array.from(partitions.values(), ({ start, end }) => end - start).filter((count) => count > 0);
    const unread = { lag: counts.reduce((sum, count) => sum + count, 0), uncommitted: counts.length };
    this.#unreadLags.set(partitions, unread);
    return unread;
  }

  #sum(name: string, topic: KnownTopic): NonNullable<KnownTopic['totals']> {
    let records = 0;
    let bytes = 0;
    for (const one of this.partitionsOf(name).values()) {
      records += one.end - one.start;
      bytes += one.bytes;
    }
    return { records, bytes, groups: Array.from(topic.groups.keys(), (id) => ({ id, ...this.lagOf(id, name) })) };
  }

  #of(name: string): KnownTopic {
    const known = this.#topics.get(name) ?? { leaders: new Map(), groups: new Map(), partitions: null, totals: null };
    this.#topics.set(name, known);
    return known;
  }

  #dropEmpty(name: string, topic: KnownTopic): void {
    if (topic.leaders.size === 0 && topic.groups.size === 0) this.#topics.delete(name);
  }
}

const zeroRates: Rates = { bytesIn: 0, bytesOut: 0, recordsIn: 0, requests: 0 };

/** Merges the leaders' reports. During a leader change, two brokers may report a partition, and the higher end offset wins. */
function partitionsIn({ leaders }: KnownTopic): ReadonlyMap<number, PartitionStats> {
  const found = new Map<number, PartitionStats>();
  for (const { stats } of leaders.values()) {
    for (const [i, partition] of stats.partitions.entries()) {
      const one = { start: stats.starts[i] ?? 0, end: stats.ends[i] ?? 0, bytes: stats.sizes[i] ?? 0 };
      if ((found.get(partition)?.end ?? -1) <= one.end) found.set(partition, one);
    }
  }
  return found;
}
