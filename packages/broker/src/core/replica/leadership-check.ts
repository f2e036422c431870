/**
 * Confirms that this broker has not been replaced as a partition's leader, before a read that must be current (D30).
 *
 * A write needs no such check, because the followers do not replicate for a former leader. A broker that hears from the quorum
 * needs none either, because it learns of every election. Any other broker pings the replicas that could have succeeded it, so
 * losing only the controller stops no client.
 */
import type { NodeId, RaftIndex } from '@jackdaw/base';
import type { BrokerLifecycle } from '../quorum/broker-lifecycle.ts';
import type { PingResult } from '../quorum/ping-node.ts';
import { deposingSilenceMs } from './peer-contact.ts';

export interface LeadershipCheckOptions {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  readonly ping: (nodeId: NodeId) => Promise<PingResult | undefined>;
  readonly quorumQuietMs: () => number;
  readonly appliedIndex: () => RaftIndex;
  readonly lifecycle: () => Pick<BrokerLifecycle, 'mayBeDeposed' | 'isMetadataStale' | 'isOutOfTouch'>;
}

interface Pings {
  last: Promise<boolean>;
  /** Whether the last ping still waits for the one before it. */
  isQueued: boolean;
}

export class LeadershipCheck {
  readonly #options: LeadershipCheckOptions;
  /** Bounded by the number of brokers. */
  readonly #pings = new Map<NodeId, Pings>();

  constructor(options: LeadershipCheckOptions) {
    this.#options = options;
  }

  /** Whether this broker may have missed an election. */
  get isNeeded(): boolean {
    const { mayBeDeposed, isMetadataStale, isOutOfTouch } = this.#options.lifecycle();
    return mayBeDeposed || isMetadataStale || isOutOfTouch || this.#options.quorumQuietMs() >= deposingSilenceMs;
  }

  /** Resolves to true if all electable replicas respond, and none has metadata that this broker has not applied. */
  async confirm(electable: Iterable<NodeId>): Promise<boolean> {
    const others = [...new Set(electable)].filter((id) => id !== this.#options.nodeId);
    return (await Promise.all(others.map((id) => this.#nextPing(id)))).every(Boolean);
  }

  /** A ping that is already in flight may predate the read, so the reads that arrive meanwhile share the next one. */
  #nextPing(id: NodeId): Promise<boolean> {
    const pings = this.#pings.getOrInsertComputed(id, () => ({ last: Promise.resolve(true), isQueued: false }));
    if (pings.isQueued) return pings.last;
    pings.isQueued = true;
    pings.last = pings.last.then(() => {
      pings.isQueued = false;
      return this.#hasNoNewerMetadata(id);
    });
    return pings.last;
  }

  async #hasNoNewerMetadata(id: NodeId): Promise<boolean> {
    const { ping, clusterId, appliedIndex } = this.#options;
    const response = await ping(id);
    if (typeof response !== 'object' || response.nodeId !== id || response.clusterId !== clusterId) return false;
    return (response.quorum?.commitIndex ?? Infinity) <= appliedIndex();
  }
}
