/**
 * What the latest heartbeats say about which in-sync replica should succeed a leader. All of them have every committed record, so
 * the choice affects only `acks=1` records, and no failover waits for it. The hints are not replicated.
 */

import { sometimes, type NodeId } from '@jackdaw/base';
import { lagLevels, type BrokerHeartbeatRequest } from '@jackdaw/protocol';
import type { MetadataImage } from '../image.ts';
import type { PartitionRegistration } from '../partition-registration.ts';

type Tail = BrokerHeartbeatRequest['uncommittedTails'][number];

interface Report {
  /** The followers that make no progress in the partitions which the broker leads. */
  readonly stalledIds: readonly NodeId[];
  /** By topic id and partition. */
  readonly tails: ReadonlyMap<string, Tail>;
}

/**
 * Followers report new records within half a second, and a broker is silent for at least 1.5 s before it is sidelined. So a
 * report this recent shows that the leader was still running after it had stopped responding to the controller.
 */
const recentRecordsMs = 750;

export class SuccessorHints {
  readonly #image: MetadataImage;
  readonly #controllerId: NodeId;
  readonly #reports = new Map<NodeId, Report>();
  /** When a follower last reported new records from each leader. */
  readonly #lastRecordsMs = new Map<NodeId, number>();
  /** True at first, because an earlier controller may have had such a report. */
  #hadFarBehind = true;

  constructor(image: MetadataImage, controllerId: NodeId) {
    this.#image = image;
    this.#controllerId = controllerId;
  }

  record({ brokerId, laggingReplicas, uncommittedTails }: BrokerHeartbeatRequest, nowMs: number): void {
    const before = this.#reports.get(brokerId)?.tails;
    const tails = new Map<string, Tail>();
    for (const tail of uncommittedTails) {
      const key = `${tail.topicId}:${tail.partition}`;
      const partition = this.#image.partition(tail.topicId, tail.partition);
      if (partition?.leaderEpoch !== tail.leaderEpoch) continue;
      tails.set(key, tail);
      if (tail.farBehindIds.length > 0) this.#hadFarBehind = true;
      if (before?.get(key)?.endOffset !== tail.endOffset) this.#lastRecordsMs.set(partition.leader, nowMs);
    }
    const stalledIds = laggingReplicas.filter(({ level }) => level === lagLevels.stalled).map((lag) => lag.brokerId);
    this.#reports.set(brokerId, { stalledIds, tails });
  }

  /** Returns the candidates that are not known to be worse successors than another, in their order. */
  best(candidates: readonly NodeId[], key: string, partition: PartitionRegistration, nowMs: number): readonly NodeId[] {
    const { leader } = partition;
    // A successor that reaches the old leader gets the rest of its log in the handover.
    const connected = preferring(candidates, (id) => !this.#isFarEnd(id, leader, nowMs));
    const isBehind = (id: NodeId): boolean => this.isBehind(id, connected, key, partition);
    const best = preferring(connected, (id) => !isBehind(id));
    if (connected[0] !== candidates[0]) sometimes('controller: far end of a broken link passed over');
    else if (best[0] !== connected[0]) sometimes('controller: replica with fewer records passed over');
    return best;
  }

  /** The reports were made at different times, so a replica is behind only if it lacks what another had one report earlier. */
  isBehind(id: NodeId, others: readonly NodeId[], key: string, { leaderEpoch }: PartitionRegistration): boolean {
    const tailOf = (brokerId: NodeId): Tail | undefined => {
      const tail = this.#reports.get(brokerId)?.tails.get(key);
      return tail?.leaderEpoch === leaderEpoch ? tail : undefined;
    };
    return others.some((other) => (tailOf(other)?.earlierEndOffset ?? 0) > (tailOf(id)?.endOffset ?? 0));
  }

  /** Whether a replica has been far behind at any time since the last call. */
  takeHadFarBehind(): boolean {
    const result = this.#hadFarBehind;
    this.#hadFarBehind = [...this.#reports.values()].some(({ tails }) =>
      [...tails.values()].some(({ farBehindIds }) => farBehindIds.length > 0),
    );
    return result;
  }

  /** Whether the partition's leader has reported that the replica would need seconds to catch up. */
  isFarBehind(id: NodeId, key: string, { leader, leaderEpoch }: PartitionRegistration): boolean {
    const tail = this.#reports.get(leader)?.tails.get(key);
    return tail?.leaderEpoch === leaderEpoch && tail.farBehindIds.includes(id);
  }

  /** Whether the link between the candidate and the leader is known to be broken. */
  #isFarEnd(id: NodeId, leaderId: NodeId, nowMs: number): boolean {
    const hasStalled = (reporterId: NodeId, followerId: NodeId): boolean =>
      this.#reports.get(reporterId)?.stalledIds.includes(followerId) === true;
    if (hasStalled(leaderId, id)) return true;
    const reason = this.#image.brokers.get(leaderId)?.sideline?.reason;
    if (reason === 'link') return hasStalled(id, leaderId);
    const isRunning = nowMs - (this.#lastRecordsMs.get(leaderId) ?? -Infinity) < recentRecordsMs;
    return reason === 'silent' && isRunning && id === this.#controllerId;
  }
}

/** Returns the candidates that pass the test, or all of them if none does. */
export function preferring(candidates: readonly NodeId[], test: (id: NodeId) => boolean): readonly NodeId[] {
  const passed = candidates.filter(test);
  return passed.length > 0 ? passed : candidates;
}
