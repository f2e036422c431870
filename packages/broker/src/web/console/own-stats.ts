/**
 * Reports this broker's statistics (peers.proto) to a console, including only what has changed since the previous report.
 *
 * Each console has its own reporter, which keeps a fingerprint of each topic and group. Building those lists takes one pass
 * over the broker's partitions and committed offsets, so it happens only while a page shows them.
 */
import { Slices } from '@jackdaw/base';
import type {
  BrokerChart,
  BrokerStats,
  GroupStats,
  HistoryStats,
  HistoryRing,
  SeenEvents,
  SharePartitionStats,
  TopicStats,
} from '@jackdaw/console';
import { softwareVersion } from '@jackdaw/client';
import { hungDiskMs } from '@jackdaw/metadata';
import type { Fs } from '@jackdaw/log';
import { isError } from '@jackdaw/protocol';
import { groupPositions, type GroupPositions } from '../../core/groups/group-positions.ts';
import type { RecentRequests } from '../observability/recent-requests.ts';
import { disksOf } from '../../core/storage/load-report.ts';
import type { Partition } from '../../core/replica/partition.ts';
import type { ConsoleBroker } from './console-broker.ts';
import { groupIdFilter, positionsFingerprint, topicsPerGroup } from './group-report-limits.ts';
import { Handover } from './handover.ts';
import { ShareProgressReporter, sharePartitionsOf } from './share-stats.ts';

export interface StatsSources {
  readonly broker: ConsoleBroker;
  readonly fs: Fs;
  readonly requests: RecentRequests;
  readonly history: HistoryRing;
  /** The broker's start time on the wall clock. */
  readonly startedAt: number;
  /** Returns '' if the console is disabled. */
  readonly consoleUrl: () => string;
  readonly seenEvents: () => SeenEvents;
}

/** The maximum number of partitions per report. The rest follow in the next one. */
const maxPartitions = 50_000;
/** Log sizes are summed only once in this many reports, because that is the most expensive part. */
const reportsPerSizeUpdate = 10;

export class StatsReporter {
  readonly #sources: StatsSources;
  #topics: ReadonlyMap<string, string> = new Map();
  #groups: ReadonlyMap<string, string> = new Map();
  readonly #handover = new Handover();
  readonly #shares = new ShareProgressReporter();
  #historyAt = 0;
  #reportCount = 0;
  #bytes = 0;

  constructor(sources: StatsSources) {
    this.#sources = sources;
  }

  historyOf(topic: string): readonly HistoryStats[] {
    return this.#sources.history.ofTopic(topic);
  }

  /** An empty topic name selects the broker's own chart. */
  chartOf(topic: string, isLong: boolean): BrokerChart {
    const { lag } = this.#sources.broker.features;
    lag.start();
    if (topic === '') return { points: lag.traffic.ofBroker(isLong), isAtLimit: false };
    return { points: lag.traffic.ofTopic(topic, isLong), isAtLimit: lag.traffic.isOmitted(topic, isLong) };
  }

  sharePartitionsOf(groupId: string): readonly SharePartitionStats[] {
    return sharePartitionsOf(this.#sources.broker, groupId);
  }

  /** Builds the next report. Calls must not overlap. */
  async next(hasLists: boolean): Promise<BrokerStats> {
    const { broker, fs, requests, history, startedAt, consoleUrl } = this.#sources;
    const disks = disksOf(broker, fs);
    const points = history.points.filter(({ at }) => at > this.#historyAt);
    this.#historyAt = points.at(-1)?.at ?? this.#historyAt;
    const slices = new Slices('stats for a console', broker, { isPeriodic: true });
    if (this.#reportCount++ % reportsPerSizeUpdate === 0) {
      let bytes = 0;
      for (const { size } of broker.replicas.partitions()) {
        if (slices.isOver) await new Promise<void>(slices.next);
        bytes += size?.sizeBytes ?? 0;
      }
      this.#bytes = bytes;
    }
    const topics = hasLists ? await this.#changedTopics(slices) : [];
    const groups = hasLists ? await this.#changedGroups(slices) : [];
    const shares = hasLists ? await this.#shares.changed(broker, slices) : [];
    const { stalledDirectory, stalledMs } = broker.diskProbe.longestStall;
    return {
      version: softwareVersion,
      startedAt,
      diskFree: disks.reduce((sum, { freeBytes }) => sum + freeBytes, 0),
      diskTotal: disks.reduce((sum, { totalBytes }) => sum + totalBytes, 0),
      failedDirectories: broker.logManager.failed.map(({ path }) => path),
      ...(stalledMs >= hungDiskMs && { hungDirectory: stalledDirectory, hungSince: broker.clock.wallMs() - stalledMs }),
      ...countersOf(broker, requests),
      bytes: this.#bytes,
      produceMs: requests.produce.observedP99Ms() ?? -1,
      fetchMs: requests.fetch.observedP99Ms() ?? -1,
      topics,
      groups,
      shares,
      history: points,
      consoleUrl: consoleUrl(),
    };
  }

  async #changedTopics(slices: Slices): Promise<TopicStats[]> {
    const { broker } = this.#sources;
    const leadersByTopic = new Map<string, Partition[]>();
    for (const replica of broker.replicas.partitions()) {
      // Skip a new leader until its high watermark is known, because it may be too low at first.
      if (replica.leader?.isHighWatermarkReady !== true || replica.bounds.visibleEndOffset === null) continue;
      const ofTopic = leadersByTopic.get(replica.topicName);
      if (ofTopic === undefined) leadersByTopic.set(replica.topicName, [replica]);
      else ofTopic.push(replica);
      if (slices.isOver) await new Promise<void>(slices.next);
    }
    const seen = new Map<string, string>();
    const changed: TopicStats[] = [];
    let room = maxPartitions;
    for (const [name, partitions] of leadersByTopic) {
      if (slices.isOver) await new Promise<void>(slices.next);
      const before = this.#topics.get(name);
      const sum = topicFingerprint(broker, name, partitions);
      if (sum !== before && room <= 0) {
        if (before !== undefined) seen.set(name, before);
        continue;
      }
      seen.set(name, sum);
      if (sum === before) continue;
      changed.push(topicStats(broker, name, partitions));
      room -= partitions.length;
    }
    for (const name of this.#topics.keys()) if (!leadersByTopic.has(name)) changed.push(topicStats(broker, name, []));
    this.#topics = seen;
    return changed;
  }

  async #changedGroups(slices: Slices): Promise<GroupStats[]> {
    const { broker } = this.#sources;
    this.#handover.watch(broker.groups.shards());
    const counts: number[] = [];
    for (const group of groupPositions(broker.groups.shards(), broker.image())) {
      if (slices.isOver) await new Promise<void>(slices.next);
      let count = 0;
      for (const _topic of group.topics()) count++;
      counts.push(count);
    }
    const maxTopics = topicsPerGroup(counts);
    const isReported = groupIdFilter();
    const seen = new Map<string, string>();
    const changed: GroupStats[] = [];
    for (const group of groupPositions(broker.groups.shards(), broker.image())) {
      if (slices.isOver) await new Promise<void>(slices.next);
      if (!isReported(group.id)) continue;
      const stats = groupStats(group, maxTopics);
      const text = groupFingerprint(stats);
      seen.set(group.id, text);
      if (text !== this.#groups.get(group.id)) changed.push(stats);
    }
    const isHandingOver = this.#handover.isUnderWay(broker.groups.shards(), broker.clock.monotonicMs());
    for (const id of this.#groups.keys()) {
      if (seen.has(id)) continue;
      // The group has just moved to another coordinator, so do not report it as deleted. With an empty fingerprint, it is
      // reported again if it returns to this broker.
      if (isHandingOver && isError(broker.groups.shardOf(id))) seen.set(id, '');
      else changed.push({ id, state: '', members: 0, isShare: false, topics: [] });
    }
    this.#groups = seen;
    return changed;
  }
}

/** Returns the cumulative counters since startup. */
export function countersOf(
  { traffic }: ConsoleBroker,
  { completed }: RecentRequests,
): Pick<BrokerStats, 'requests' | 'bytesIn' | 'bytesOut' | 'recordsIn'> {
  const { bytesIn, bytesOut, messagesIn } = traffic.total();
  return { requests: completed, bytesIn, bytesOut, recordsIn: messagesIn };
}

/** Returns a fingerprint of a topic's displayed state. Sums suffice, because offsets and counters only grow under one leader. */
function topicFingerprint({ traffic }: ConsoleBroker, name: string, partitions: readonly Partition[]): string {
  const { produceRequests, fetchRequests, bytesIn, bytesOut } = traffic.seenOf(name);
  let [ids, starts, ends, sizes] = [0, 0, 0, 0];
  for (const { partition, size, bounds } of partitions) {
    ids += partition * partition;
    starts += bounds.reportedLogStartOffset;
    ends += bounds.visibleEndOffset ?? 0;
    sizes += size?.sizeBytes ?? 0;
  }
  return `${partitions.length} ${ids} ${starts} ${ends} ${sizes} ${produceRequests} ${fetchRequests} ${bytesIn} ${bytesOut}`;
}

function topicStats({ traffic }: ConsoleBroker, name: string, replicas: readonly Partition[]): TopicStats {
  // A tiered partition is reported once its log start offset is known.
  const partitions = replicas.filter(({ bounds }) => bounds.reportedLogStartOffset >= 0);
  const { produceRequests, fetchRequests, bytesIn, bytesOut, messagesIn: recordsIn } = traffic.seenOf(name);
  return {
    name,
    bytesIn,
    bytesOut,
    recordsIn,
    requests: produceRequests + fetchRequests,
    partitions: partitions.map(({ partition }) => partition),
    starts: partitions.map(({ bounds }) => bounds.logStartOffset),
    ends: partitions.map(({ bounds }) => bounds.visibleEndOffset ?? 0),
    sizes: partitions.map(({ size }) => size?.sizeBytes ?? 0),
  };
}

/** Returns a fingerprint that changes with the group's state and committed offsets. */
function groupFingerprint({ state, members, isShare, topics }: GroupStats): string {
  return `${state} ${members} ${isShare} ${positionsFingerprint(topics)}`;
}

function groupStats(group: GroupPositions, maxTopics: number): GroupStats {
  const topics: GroupStats['topics'][number][] = [];
  for (const { topic, offsets: entries, isWhole } of group.topics()) {
    if (topics.length >= maxTopics) break;
    const committed = [...entries].filter(([, entry]) => entry.committed !== null);
    if (committed.length === 0 && !isWhole) continue;
    const partitions = committed.map(([partition]) => partition);
    const offsets = committed.map(([, entry]) => entry.committed?.offset ?? 0);
    topics.push({ topic, partitions, offsets, isWhole });
  }
  return { id: group.id, state: group.state, members: group.members, isShare: group.isShare, topics };
}
