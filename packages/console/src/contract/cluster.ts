/** The overview, the timeline and the partition map. */
import type { HistoryPoint, Rates } from './history.ts';

export type Verdict = 'healthy' | 'degraded' | 'unavailable';

export interface Overview {
  readonly verdict: Verdict;
  /** The reasons for the verdict, most severe first, each with a remedy. Empty when healthy. */
  readonly reasons: readonly string[];
  /** A clause for each fact that could not be learned, and so is missing from the verdict. */
  readonly unknown: readonly string[];
  readonly controllerId: number | null;
  readonly term: number;
  readonly voters: readonly number[];
  /** Describes the effect of losing one voter. Null if the quorum survives the loss of any single voter. */
  readonly quorumRisk: string | null;
  /** The machines and racks whose loss would end the quorum or stop writes, with remedies. They do not affect the verdict. */
  readonly failureRisks: readonly string[];
  /** Present if there is one broker, and its config suggests that others are expected. */
  readonly loneBrokerWarning?: string;
  /** Present if the broker that serves the console does not use a mounted volume or its data. */
  readonly volumeWarning?: string;
  readonly brokers: readonly BrokerRow[];
  readonly topics: number;
  readonly partitions: number;
  readonly offline: number;
  readonly underReplicated: number;
  readonly underMinIsr: number;
  /** The number of partitions being reassigned. */
  readonly moving: number;
  readonly rates: Rates;
  readonly bytes: number;
  readonly isBalancePaused: boolean;
}

export interface BrokerRow {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
  readonly state: 'online' | 'draining' | 'fenced' | 'offline';
  /** Present if the broker counts as offline only because it does not respond. Without a controller, no broker is fenced. */
  readonly isUnreachable?: true;
  /**
   * Present while the broker is marked for draining, even if it is offline. `paused` means that no replica moves, because
   * balancing is paused. `done` means that the broker has no replicas left.
   */
  readonly drain?: 'moving' | 'paused' | 'done';
  /** Present if the broker is sidelined or reports a hung disk. */
  readonly fault?: { readonly isSidelined: boolean; readonly reason: string; readonly detail: string; readonly sinceMs: number };
  readonly isController: boolean;
  readonly isVoter: boolean;
  readonly version: string | null;
  readonly startedAt: number | null;
  readonly leaders: number;
  readonly replicas: number;
  readonly bytes: number;
  readonly disk: { readonly free: number; readonly total: number } | null;
  readonly failedDirectories: readonly string[];
  readonly rates: Rates | null;
  /** The p99 produce latency over the last few seconds. */
  readonly produceMs: number | null;
  /** The URL of this broker's console, used for failover. Null if unknown. */
  readonly consoleUrl: string | null;
}

export type TimelineKind =
  | 'broker-fenced'
  | 'broker-unfenced'
  | 'broker-registered'
  | 'broker-removed'
  | 'broker-sidelined'
  | 'broker-readmitted'
  | 'controller-lost'
  | 'controller-elected'
  | 'leaders-moved'
  | 'isr-shrunk'
  | 'isr-restored'
  | 'partitions-offline'
  | 'partitions-online'
  | 'topic-created'
  | 'topic-deleted'
  | 'moves-begun'
  | 'moves-done'
  | 'config-changed'
  | 'rights-changed'
  | 'users-changed'
  | 'quotas-changed';

export interface TimelineEvent {
  /**
   * Increases with each event on one broker. An updated event, such as one with a higher count, is sent again with the same id.
   */
  readonly id: number;
  readonly at: number;
  readonly kind: TimelineKind;
  /** The incident number, shared by all events caused by one broker failure. `sinceMs` is measured from the incident's start. */
  readonly story: number;
  readonly sinceMs: number;
  /**
   * The time from the incident's start to the end of this event. It exceeds `sinceMs` if the event spans some time, such as a
   * series of leader changes.
   */
  readonly lastMs: number;
  /** Present if the broker learned of this event late, so that the durations of the whole incident are unknown. */
  readonly isTimeUnknown?: true;
  readonly brokerId: number | null;
  /** The number of affected partitions, if applicable. */
  readonly count: number | null;
  /** A description such as `12 leaders moved from broker 2`. */
  readonly text: string;
}

/** The leader, replicas and ISR of each partition. The encoding is compact, because a cluster may have 100,000 partitions. */
export interface PartitionMap {
  readonly total: number;
  readonly brokers: readonly number[];
  readonly topics: readonly { readonly name: string; readonly partitions: readonly PartitionCell[] }[];
}

/** One partition's state. `leader` is -1 if there is none, and `adding` lists the replicas that a reassignment is adding. */
export type PartitionCell = readonly [
  partition: number,
  leader: number,
  replicas: readonly number[],
  isr: readonly number[],
  adding: readonly number[],
];

export type ConsoleEvent =
  | { readonly type: 'overview'; readonly data: Overview }
  /** The timeline so far. With `?backlog=1`, it is the first event. */
  | { readonly type: 'backlog'; readonly data: readonly TimelineEvent[] }
  | { readonly type: 'timeline'; readonly data: TimelineEvent }
  /** Sent when the partitions of a topic that the page follows have changed. */
  | { readonly type: 'partitions'; readonly data: { readonly topic: string; readonly partitions: readonly PartitionCell[] } }
  /** With `?heartbeat=1`, sent at once and then every two seconds, so that a page notices a broker that hangs. */
  | { readonly type: 'heartbeat'; readonly data: null }
  | { readonly type: 'history'; readonly data: HistoryPoint };
