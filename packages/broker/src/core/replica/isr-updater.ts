/**
 * Sends ISR changes to the controller for all partitions that this broker leads.
 *
 * Candidate partitions are batched, because one broker starting or stopping affects thousands. One AlterPartition request is in
 * flight at a time, and is kept small enough to process quickly. A request that gets no response is resent with the same
 * epochs, which is safe because the controller does a compare-and-set (A15).
 */
import { buggify, Slices, sometimes } from '@jackdaw/base';
import { ErrorCode, toErrorCode, type AlterPartitionRequest, type AlterPartitionResponse } from '@jackdaw/protocol';
import type { Clock, NodeId, Scheduler, Timer } from '@jackdaw/base';
import type { IsrProposal, PartitionLeader } from '@jackdaw/replication';
import type { Partition } from './partition.ts';

export interface IsrUpdaterOptions {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly brokerEpoch: () => number;
  /** Sends the request to the active controller. Rejects if there is none or the request times out. */
  readonly alterPartition: (request: AlterPartitionRequest) => Promise<AlterPartitionResponse>;
  readonly onIsrChanged: (partition: Partition, before: readonly NodeId[], after: readonly NodeId[]) => void;
  readonly onFailure: (error: unknown) => void;
}

interface Proposed {
  readonly replica: Partition;
  readonly leader: PartitionLeader;
  readonly proposal: IsrProposal;
}

/** The backoff before resending a request that got no response. */
const retryMs = 100;
/** The maximum number of partitions in one request. */
export const maxChangesAtOnce = 100;

export class IsrUpdater {
  readonly #options: IsrUpdaterOptions;
  readonly #candidates = new Set<Partition>();
  /** The leader partitions whose ISR may need to change just because time passes. */
  readonly #watched = new Set<Partition>();
  #isInFlight = false;
  #isScheduled = false;
  #retryTimer: Timer | null = null;
  #isClosed = false;

  constructor(options: IsrUpdaterOptions) {
    this.#options = options;
  }

  /** Schedules a check of whether the partition's ISR needs to change. */
  check(replica: Partition): void {
    this.#candidates.add(replica);
    if (this.#isScheduled || this.#isInFlight || this.#retryTimer !== null || this.#isClosed) return;
    this.#sendSoon((send) => this.#options.scheduler.defer(send));
  }

  /** Resumes the periodic checks of a partition whose leader had settled (`PartitionLeader.maybeSettle`). */
  watch(replica: Partition): void {
    this.#watched.add(replica);
  }

  /** Checks all watched partitions. This is where lagging followers are detected (A16). */
  tick(): void {
    for (const replica of this.#watched) this.check(replica);
  }

  close(): void {
    this.#isClosed = true;
    this.#retryTimer?.cancel();
  }

  #sendSoon(after: (send: () => void) => void): void {
    this.#isScheduled = true;
    after(() => {
      this.#isScheduled = false;
      void this.#send();
    });
  }

  async #send(): Promise<void> {
    if (this.#isInFlight || this.#isClosed) return;
    const slices = new Slices('ISR changes', this.#options, { isUrgent: true });
    const proposed = this.#collect(slices);
    if (proposed.length === 0) {
      if (this.#candidates.size > 0) this.#sendSoon(slices.next);
      return;
    }
    this.#isInFlight = true;
    let response = await this.#trySend(proposed);
    this.#isInFlight = false;
    if (this.#isClosed) return;
    if (response !== null && buggify('broker: AlterPartition response lost')) response = null;
    if (response !== null && buggify('broker: controller does not know what became of an ISR change')) {
      response = { ...response, errorCode: ErrorCode.UNKNOWN_SERVER_ERROR };
    }
    if (response !== null) this.#onResponse(proposed, response);
    const unresolved = proposed.filter(({ leader }) => leader.pendingProposal() !== null);
    for (const { replica } of unresolved) this.#candidates.add(replica);
    if (this.#candidates.size === 0) return;
    if (response !== null && unresolved.length === 0) void this.#send();
    else {
      this.#retryTimer = this.#options.scheduler.setTimer(retryMs, () => {
        this.#retryTimer = null;
        void this.#send();
      });
    }
  }

  async #trySend(proposed: readonly Proposed[]): Promise<AlterPartitionResponse | null> {
    try {
      return await this.#options.alterPartition(this.#request(proposed));
    } catch (error) {
      sometimes('broker: AlterPartition got no response');
      this.#options.onFailure(error);
      return null;
    }
  }

  /** Collects proposals from as many candidates as fit in the time slice. The rest remain queued. */
  #collect(slices: Slices): Proposed[] {
    const nowMs = this.#options.clock.monotonicMs();
    const proposed: Proposed[] = [];
    for (const replica of this.#candidates) {
      this.#candidates.delete(replica);
      const leader = replica.leader;
      const { isRecovering } = replica.desired;
      const proposal = leader?.pendingProposal() ?? leader?.maybeProposeIsr(nowMs, { isRecovering }) ?? null;
      if (leader !== null && proposal !== null) proposed.push({ replica, leader, proposal });
      // An uncleanly elected leader stays watched, because it still has to report its recovery.
      if (leader === null || (!isRecovering && leader.maybeSettle())) this.#watched.delete(replica);
      else this.#watched.add(replica);
      if (proposed.length >= maxChangesAtOnce || slices.isOver) break;
    }
    return proposed;
  }

  #request(proposed: readonly Proposed[]): AlterPartitionRequest {
    const byTopic = new Map<string, AlterPartitionRequest['topics'][number]>();
    for (const { replica, proposal } of proposed) {
      let topic = byTopic.get(replica.topicId);
      if (topic === undefined) byTopic.set(replica.topicId, (topic = { topicId: replica.topicId, partitions: [] }));
      topic.partitions.push({
        partitionIndex: replica.partition,
        leaderEpoch: proposal.leaderEpoch,
        newIsr: [],
        newIsrWithEpochs: proposal.isr.map(({ brokerId, brokerEpoch }) => ({ brokerId, brokerEpoch })),
        leaderRecoveryState: 0,
        partitionEpoch: proposal.partitionEpoch,
      });
    }
    return { brokerId: this.#options.nodeId, brokerEpoch: this.#options.brokerEpoch(), topics: [...byTopic.values()] };
  }

  #onResponse(proposed: readonly Proposed[], response: AlterPartitionResponse): void {
    const nowMs = this.#options.clock.monotonicMs();
    const results = new Map(response.topics.map((topic) => [topic.topicId, topic.partitions]));
    for (const { replica, leader } of proposed) {
      // The role may have changed, and a response for the old leader object must not reach the new one.
      if (replica.leader !== leader) sometimes('broker: AlterPartition response arrived after resigning');
      if (replica.leader !== leader) continue;
      const before = [...leader.committedIsr];
      if (response.errorCode !== ErrorCode.NONE) {
        leader.onAlterPartitionResponse({ error: toErrorCode(response.errorCode) }, nowMs);
        continue;
      }
      const result = results.get(replica.topicId)?.find((one) => one.partitionIndex === replica.partition);
      if (result === undefined) continue;
      if (result.errorCode !== ErrorCode.NONE) leader.onAlterPartitionResponse({ error: toErrorCode(result.errorCode) }, nowMs);
      else
        leader.onAlterPartitionResponse(
          { isr: result.isr, partitionEpoch: result.partitionEpoch, leaderEpoch: result.leaderEpoch },
          nowMs,
        );
      const after = [...leader.committedIsr];
      if (after.length < before.length) sometimes('broker: ISR shrunk');
      if (after.length > before.length) sometimes('broker: ISR grown');
      if (before.join() !== after.join()) this.#options.onIsrChanged(replica, before, after);
    }
  }
}
