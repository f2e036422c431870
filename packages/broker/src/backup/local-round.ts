/**
 * This broker's part in one round of the backup: it holds back commits and scheduled deliveries, reports the offsets of the
 * partitions that it leads, and keeps compaction away from those offsets until they are uploaded. `take-cut.ts` has the other
 * side.
 *
 * The backup leader may fail at any time, so both the hold and the round expire by themselves.
 */
import type { Timer } from '@jackdaw/base';
import { internalTopics } from '@jackdaw/metadata';
import { cutSteps, type CutBackupResponse } from '@jackdaw/protocol';
import { schemasTopic } from '../registry/schema-topic.ts';
import type { Partition } from '../replica/partition.ts';
import type { CommitHold } from '../transactions/marker-sender.ts';
import type { BackupBroker } from './backup-broker.ts';

export type PartitionCut = CutBackupResponse['partitions'][number];

/** The longest time for which a cut delays commits and scheduled deliveries. */
export const maxHoldMs = 2_000;
/** A round ends if the backup leader sends nothing for this long. */
const maxIdleMs = 300_000;

const stepsOfTopics: ReadonlyMap<string, number> = new Map([
  [internalTopics.transactionState, cutSteps.hold],
  [internalTopics.consumerOffsets, cutSteps.groups],
  [internalTopics.shareGroupState, cutSteps.shareState],
  [schemasTopic, cutSteps.schemas],
]);

interface Hold {
  readonly commits: CommitHold;
  readonly timer: Timer;
  readonly deliveries: (() => void)[];
}

export class LocalRound {
  readonly id: string;
  readonly #broker: BackupBroker;
  /** The replicas whose compaction limit this round has lowered. */
  readonly #pinned = new Set<Partition>();
  #hold: Hold | null = null;
  #idleTimer: Timer | null = null;
  #isFinished = false;

  constructor(broker: BackupBroker, id: string) {
    this.#broker = broker;
    this.id = id;
    this.renew();
  }

  get isFinished(): boolean {
    return this.#isFinished;
  }

  /** Runs one of `cutSteps`. Rejects with the reason if the cut has failed. */
  async step(step: number): Promise<PartitionCut[]> {
    if (step === cutSteps.prepare) return this.#prepare();
    if (step === cutSteps.hold) return await this.#beginHold();
    if (this.#hold === null) throw new Error(`the brokers took more than ${maxHoldMs} ms to report their offsets`);
    if (step !== cutSteps.release) return this.#cut(step);
    this.#release();
    return [];
  }

  /** Runs a scheduled delivery or a dead-letter write, after the hold if there is one. */
  outsideCut<T>(write: () => Promise<T>): Promise<T> {
    const hold = this.#hold;
    return hold === null ? write() : new Promise((resolve) => hold.deliveries.push(() => resolve(Promise.resolve().then(write))));
  }

  /**
   * Stops compaction altogether while a log is being read. Two passes could remove first a record that has already been uploaded,
   * and then its tombstone.
   */
  pauseCompaction(replica: Partition): void {
    if (this.#pinned.has(replica)) replica.compactionLimit = 0;
  }

  resumeCompaction(replica: Partition): void {
    if (this.#pinned.delete(replica)) replica.compactionLimit = Infinity;
  }

  renew(): void {
    this.#idleTimer?.cancel();
    this.#idleTimer = this.#broker.timers.setTimer(maxIdleMs, () => this.finish());
  }

  finish(): void {
    this.#isFinished = true;
    this.#idleTimer?.cancel();
    this.#release();
    for (const replica of this.#pinned) this.resumeCompaction(replica);
  }

  /** A hold could not drain a commit that is stuck, and would only delay the others. */
  #prepare(): PartitionCut[] {
    const oldest = this.#broker.markers.oldestCommit;
    if (oldest === null || oldest.ageMs < maxHoldMs) return [];
    throw new Error('a committed transaction is waiting for a partition that is offline or below min.insync.replicas');
  }

  /**
   * Returns the partitions of the transaction log that were loaded before the hold. A coordinator that loads later may find a
   * commit that its predecessor has sent in part, and the hold would keep it from finishing that.
   */
  async #beginHold(): Promise<PartitionCut[]> {
    const { markers, timers, transactions } = this.#broker;
    if (this.#hold !== null) throw new Error('the round is already holding commits');
    const loaded = this.#cut(cutSteps.hold).filter(({ partition }) => transactions.isLoaded(partition));
    const hold = { commits: markers.holdCommits(), timer: timers.setTimer(maxHoldMs, () => this.#release()), deliveries: [] };
    this.#hold = hold;
    await hold.commits.drained;
    if (this.#hold !== hold) throw new Error(`transactions took more than ${maxHoldMs} ms to commit`);
    return loaded;
  }

  #release(): void {
    const hold = this.#hold;
    if (hold === null) return;
    this.#hold = null;
    hold.timer.cancel();
    hold.commits.release();
    for (const deliver of hold.deliveries) deliver();
  }

  /** Leaves out the partitions whose committed records or log start offset this leader does not know yet. */
  #cut(step: number): PartitionCut[] {
    const cuts: PartitionCut[] = [];
    for (const replica of this.#replicasOf(step)) {
      const { topicId, partition, leader, bounds, remote, size } = replica;
      if (leader?.isHighWatermarkReady !== true || remote?.manifest === null) continue;
      const endOffset = leader.highWatermark;
      const startOffset = Math.min(bounds.logStartOffset, endOffset);
      cuts.push({ topicId, partition, leaderEpoch: leader.leaderEpoch, startOffset, endOffset, sizeBytes: size?.sizeBytes ?? 0 });
      // A record from after the cut must not replace one from before it.
      replica.compactionLimit = endOffset;
      this.#pinned.add(replica);
    }
    return cuts;
  }

  *#replicasOf(step: number): Generator<Partition> {
    const { replicas, topicConfigs } = this.#broker;
    for (const [topicName, ofTopic] of stepsOfTopics) if (ofTopic === step) yield* replicas.ofTopic(topicName);
    if (step !== cutSteps.schedules && step !== cutSteps.records) return;
    for (const replica of replicas.partitions()) {
      if (replica.leader === null || stepsOfTopics.has(replica.topicName)) continue;
      if ((topicConfigs.scheduledOf(replica.topicName) !== null) === (step === cutSteps.schedules)) yield replica;
    }
  }
}
