/**
 * Computes the group lag for the console's lists, from the statistics in memory. The lag covers only the groups and topics that
 * the user may describe, and is unknown if any partition's offsets are unknown. An instance serves one request.
 */
import type { ListedLag } from '../contract.ts';
import type { Call } from '../http/call.ts';

type Sources = Pick<Call, 'host' | 'stats' | 'rights'>;

export class VisibleLag {
  readonly #sources: Sources;
  readonly #offline = new Map<string, ReadonlySet<number>>();
  readonly #visibleGroups = new Map<string, boolean>();

  constructor(sources: Sources) {
    this.#sources = sources;
  }

  /** The topic's partitions that have no leader, or whose offsets the leader has not reported to this console. */
  offlineIn(topic: string): ReadonlySet<number> {
    const known = this.#offline.get(topic);
    if (known !== undefined) return known;
    const { host, stats } = this.#sources;
    const offline = new Set<number>();
    const reported = stats.topics.partitionsOf(topic);
    for (const [partition, { leader, leaderEpoch }] of host.cluster().topicByName(topic)?.partitions ?? []) {
      // An unreported partition in leader epoch 0 has just been created, so it does not count as offline.
      if (!stats.hasReportOf(leader) || (leaderEpoch > 0 && !reported.has(partition))) offline.add(partition);
    }
    this.#offline.set(topic, offline);
    return offline;
  }

  /** The groups that read the topic. */
  groupsOf(topic: string): (ListedLag & { readonly id: string })[] {
    const groups = this.#sources.stats.topics.groupsOf(topic).filter(({ id }) => this.#isVisible(id));
    return groups.map(({ id, lag, uncommitted }) => {
      const coverage = this.#coverageOf(id, topic);
      return { id, lag: coverage.offline > 0 ? null : lag, uncommitted, ...coverage };
    });
  }

  /** The lag of the topic's slowest group. Null if it is unknown, or if there is no group. */
  ofTopic(topic: string): number | null {
    let highest: number | null = null;
    for (const { id, lag } of this.#sources.stats.topics.groupsOf(topic)) {
      if (!this.#isVisible(id)) continue;
      if (this.offlineIn(topic).size > 0 && this.#coverageOf(id, topic).offline > 0) return null;
      highest = Math.max(highest ?? 0, lag);
    }
    return highest;
  }

  /** `topics` are the group's topics that the user may describe. */
  ofGroup(id: string, topics: readonly string[]): ListedLag {
    const total = { lag: 0, uncommitted: 0, offline: 0, omittedPartitions: 0 };
    for (const topic of topics) {
      const { lag, uncommitted } = this.#sources.stats.topics.lagOf(id, topic);
      const { offline, omittedPartitions } = this.#coverageOf(id, topic);
      total.lag += lag;
      total.uncommitted += uncommitted;
      total.offline += offline;
      total.omittedPartitions += omittedPartitions;
    }
    return total.offline > 0 || (topics.length === 0 && this.hasHiddenTopics(id)) ? { ...total, lag: null } : total;
  }

  hasHiddenTopics(groupId: string): boolean {
    const { stats, rights } = this.#sources;
    return stats.groups.get(groupId)?.topics.some((topic) => !rights.on('TOPIC', topic, 'DESCRIBE')) ?? false;
  }

  /**
   * Whether the user may see the total lag over all groups. The total's history can include groups and topics that no longer
   * exist, so the user also needs DESCRIBE on the wildcard group and the wildcard topic.
   */
  showsAllGroups(): boolean {
    const { stats, rights } = this.#sources;
    if (!rights.on('GROUP', '*', 'DESCRIBE') || !rights.on('TOPIC', '*', 'DESCRIBE')) return false;
    return [...stats.groups.keys()].every((id) => this.#isVisible(id) && !this.hasHiddenTopics(id));
  }

  #coverageOf(id: string, topic: string): Pick<ListedLag, 'offline' | 'omittedPartitions'> {
    const { host, stats } = this.#sources;
    const offline = this.offlineIn(topic);
    if (stats.topics.isWhole(id, topic)) return { offline: offline.size, omittedPartitions: 0 };
    const offsets = stats.topics.offsetsOf(id, topic);
    const partitions = host.cluster().topicByName(topic)?.partitions.size ?? 0;
    return {
      offline: offline.size === 0 ? 0 : [...offsets.keys()].filter((partition) => offline.has(partition)).length,
      // A share group always reads whole topics, so nothing is omitted. A partition without an offset is one that the group will
      // read from the end.
      omittedPartitions: stats.groups.get(id)?.isShare === true ? 0 : Math.max(0, partitions - offsets.size),
    };
  }

  #isVisible(id: string): boolean {
    const isVisible = this.#visibleGroups.get(id) ?? this.#sources.rights.on('GROUP', id, 'DESCRIBE');
    this.#visibleGroups.set(id, isVisible);
    return isVisible;
  }
}
