/** The connections and caches of a `Cluster`. The views of it that `Cluster.gatedBy` creates share this state. */
import { setMaxListeners } from 'node:events';
import type { Clock } from '@jackdaw/base';
import type { Connection } from './connection.ts';
import type { Address } from './platform.ts';
import { TopicCache } from './topic-cache.ts';

export class ClusterState {
  /** Keyed by "nodeId/lane". A failed or closed connection is replaced on its next use. */
  readonly connections = new Map<string, Promise<Connection>>();
  readonly coordinators = new Map<string, number>();
  /**
   * Addresses whose last request got no response. They are tried last, because a paused machine still accepts connections and
   * would cost a full request timeout each time.
   */
  readonly unresponsive = new Set<string>();
  /** For each address, the sequence number of the last any-broker request that it served. Used to rotate among the brokers. */
  readonly lastUsed = new Map<string, number>();
  /** The metadata refreshes that overdue requests are waiting for, keyed by the slow broker and the topics. */
  readonly overdueRefreshes = new Map<string, Promise<void>>();
  requestCount = 0;
  readonly topics: TopicCache;
  brokers: ReadonlyMap<number, Address & { readonly rack: string | null }> = new Map();
  controllerId = -1;
  clusterId: string | null = null;
  isClosed = false;
  readonly closing = new AbortController();

  constructor(clock: Clock) {
    this.topics = new TopicCache(clock);
    // Every connection listens to this signal while it opens, so with more than ten brokers Node would warn of a listener leak.
    setMaxListeners(0, this.closing.signal);
  }
}
