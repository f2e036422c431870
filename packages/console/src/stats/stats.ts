/**
 * The statistics that a broker reports to other brokers' consoles. These types mirror BrokerStats in peers.proto.
 *
 * Counters are cumulative since the broker started, and the receiver computes rates. Lists contain only the changes since the
 * previous response on the same stream, so idle topics cost nothing.
 */
export interface BrokerStats {
  readonly version: string;
  readonly startedAt: number;
  readonly diskFree: number;
  readonly diskTotal: number;
  readonly failedDirectories: readonly string[];
  /** A directory whose disk hangs, and since when. Empty or absent if there is none. */
  readonly hungDirectory?: string;
  readonly hungSince?: number;
  readonly requests: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
  readonly recordsIn: number;
  /** The total size of all logs, including follower replicas. */
  readonly bytes: number;
  /** The p99 latency, or −1 if there were no requests. */
  readonly produceMs: number;
  readonly fetchMs: number;
  readonly topics: readonly TopicStats[];
  readonly groups: readonly GroupStats[];
  readonly history: readonly HistoryStats[];
  /** The progress of the share groups whose state the broker stores. */
  readonly shares?: readonly ShareGroupStats[];
  /** Present only if requested. */
  readonly sharePartitions?: readonly SharePartitionStats[];
  /** Present only if requested. */
  readonly chart?: readonly ChartStats[];
  readonly isChartAtLimit?: boolean;
  /** The URL of this broker's console, or empty if it has none. */
  readonly consoleUrl: string;
  /** The broker's timeline events, if requested. */
  readonly seen?: SeenStats | null;
  /** Used only on the wire: true if the lists continue in the next message. */
  readonly hasMore?: boolean;
}

export interface SeenStats {
  readonly appliedIndex: number;
  readonly events: readonly EventStats[];
}

/** The wire form of a timeline event. A missing time is 0, and a missing broker id or count is −1. */
export interface EventStats {
  readonly kind: string;
  readonly at: number;
  readonly lastAt: number;
  readonly cause: string;
  readonly firstSignAt: number;
  readonly isBroken: boolean;
  readonly brokerId: number;
  readonly count: number;
  readonly text: string;
  readonly index: number;
}

/**
 * The partitions of a topic that the broker leads, with their start offsets, end offsets and sizes. An empty list means that it
 * no longer leads any.
 */
export interface TopicStats {
  readonly name: string;
  readonly bytesIn: number;
  readonly bytesOut: number;
  readonly recordsIn: number;
  readonly requests: number;
  readonly partitions: readonly number[];
  readonly starts: readonly number[];
  readonly ends: readonly number[];
  readonly sizes: readonly number[];
}

/** A group that the broker coordinates. An empty state means that the group has been removed. */
export interface GroupStats {
  readonly id: string;
  readonly state: string;
  readonly members: number;
  /** True for a share group, whose progress is reported separately. */
  readonly isShare: boolean;
  readonly topics: readonly {
    readonly topic: string;
    readonly partitions: readonly number[];
    readonly offsets: readonly number[];
    /**
     * True if the group consumes every partition of the topic. A partition that is not listed here then has no committed offset.
     */
    readonly isWhole: boolean;
  }[];
}

/** The progress of a share group whose state the broker stores. An empty topic list means that the group was deleted. */
export interface ShareGroupStats {
  readonly id: string;
  /**
   * The group's position in each partition: the share partition's start offset, plus the number of records after it that are
   * already finished.
   */
  readonly topics: GroupStats['topics'];
}

/** A share partition that the broker leads. The counts cover the records between its start and end offsets. */
export interface SharePartitionStats {
  readonly topic: string;
  readonly partition: number;
  readonly startOffset: number;
  readonly endOffset: number;
  readonly acquired: number;
  /** The number of records awaiting redelivery after a release or a lock timeout. */
  readonly released: number;
  /** The number of records being written to the dead-letter topic. */
  readonly archiving: number;
  readonly archived: number;
  /** The in-flight record ranges, limited to a few hundred. */
  readonly ranges: readonly {
    readonly firstOffset: number;
    readonly lastOffset: number;
    readonly state: string;
    readonly deliveryCount: number;
    /** Empty unless the records are acquired. */
    readonly memberId: string;
    /** The time until the lock expires or the records can be redelivered. */
    readonly leftMs: number;
  }[];
}

/**
 * One step of a chart. The values are bytes in and out per second and the size in bytes. A broker's own chart adds the lag of the
 * groups that it coordinates, in records and in milliseconds. NaN means unknown.
 */
export interface ChartStats {
  readonly atMs: number;
  readonly values: readonly number[];
}

/** One broker's part of a chart. */
export interface BrokerChart {
  readonly points: readonly ChartStats[];
  /** True if points are missing because the broker had no room for the topic's history. */
  readonly isAtLimit: boolean;
}

/** One sample of the last 15 minutes. Traffic values are per-second rates. */
export interface HistoryStats {
  readonly at: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
  readonly recordsIn: number;
  readonly requests: number;
  /** The p99 latency, or −1 if there were no requests. */
  readonly produceMs: number;
  readonly fetchMs: number;
}
