/**
 * This broker's part in one round of the backup: it holds back transaction commits and scheduled deliveries, reports the offsets
 * of the partitions that it leads, and keeps compaction away from those offsets until they are uploaded. The backup leader's side
 * is in `take-cut.ts`.
 *
 * The backup leader may fail at any time, so both the hold and the round expire by themselves.
 */
import type { Timer } from '@jackdaw/base';
import { internalTopics } from '@jackdaw/metadata';
import { cutSteps, schemasTopic, type CutBackupResponse } from '@jackdaw/protocol';
import type { PartitionLeader } from '@jackdaw/replication';
import type { Partition } from '../../core/replica/partition.ts';
import type { CommitHold } from '../../core/transactions/marker-sender.ts';
import type { BackupBroker } from './backup-broker.ts';
import { arrivalMarksOf } from './cut-arrivals.ts';

export type PartitionCut = CutBackupResponse['partitions'][number];

/** The report of a partition whose leader cannot report its offsets yet. */
const notReady = { leaderEpoch: -1, startOffset: -1, endOffset: -1, sizeBytes: 0, arrivalMarks: [] };
/**
 * The longest time for which commits and scheduled deliveries are held back while the backup records the partitions' end offsets.
 */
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

  /**
   * Runs a scheduled delivery or a dead-letter write. If the backup is holding such writes back, it runs when the hold is
   * released.
   */
  outsideCut<T>(write: () => Promise<T>): Promise<T> {
    const hold = this.#hold;
    return hold === null ? write() : new Promise((resolve) => hold.deliveries.push(() => resolve(Promise.resolve().then(write))));
  }

  /**
   * Stops a partition's compaction altogether while its log is being uploaded. Otherwise one compaction pass could remove a
   * record that has already been uploaded, and a second pass its tombstone, which the backup would then miss.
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

  /**
   * Fails the round early if a transaction commit is stuck. Holding back new commits would delay them in vain, because the round
   * would wait for the stuck one until the hold expires.
   */
  #prepare(): PartitionCut[] {
    const oldest = this.#broker.markers.oldestCommit;
    if (oldest === null || oldest.ageMs < maxHoldMs) return [];
    throw new Error('a committed transaction is waiting for a partition that is offline or below min.insync.replicas');
  }

  /**
   * Holds back new commits and deliveries, and waits for the commits in progress. Returns the offsets that the transaction log's
   * partitions had before the hold.
   */
  async #beginHold(): Promise<PartitionCut[]> {
    const { markers, timers } = this.#broker;
    if (this.#hold !== null) throw new Error('the round is already holding commits');
    const loaded = this.#cut(cutSteps.hold);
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

  /**
   * Reports the offsets of this step's partitions that this broker leads, and limits their compaction to those offsets.
   * Partitions whose log is still being created are left out.
   */
  #cut(step: number): PartitionCut[] {
    const cuts: PartitionCut[] = [];
    for (const replica of this.#replicasOf(step)) {
      const { topicId, partition, leader, bounds, size } = replica;
      if (!replica.isOpen && replica.storageFailure === null) continue;
      const isTierLost = leader !== null && checkTier(replica) === 'lost';
      if (leader === null || !this.#isReady(replica, leader, isTierLost)) {
        cuts.push({ topicId, partition, ...notReady, isTierLost });
        continue;
      }
      const endOffset = leader.highWatermark;
      const startOffset = Math.min(bounds.logStartOffset, endOffset);
      const sizeBytes = size?.sizeBytes ?? 0;
      const arrivalMarks = arrivalMarksOf(replica.reader.arrivalSources, endOffset);
      cuts.push({
        topicId,
        partition,
        leaderEpoch: leader.leaderEpoch,
        startOffset,
        endOffset,
        sizeBytes,
        isTierLost,
        arrivalMarks,
      });
      // Until the upload is done, compaction must not remove a record before this offset in favor of a later one with the same
      // key (H9).
      replica.compactionLimit = endOffset;
      this.#pinned.add(replica);
    }
    return cuts;
  }

  /**
   * Whether a partition's leader can report its offsets. A new leader must first know the high watermark and the log start
   * offset.
   *
   * A transaction coordinator must have finished loading before commits are held back. It may find a commit whose markers its
   * predecessor sent only in part, and the hold would keep it from sending the rest.
   */
  #isReady({ topicName, partition, bounds }: Partition, leader: PartitionLeader, isTierLost: boolean): boolean {
    if (topicName === internalTopics.transactionState) return this.#broker.transactions.isLoaded(partition);
    return leader.isHighWatermarkReady && (isTierLost || bounds.reportedLogStartOffset >= 0);
  }

  *#replicasOf(step: number): Generator<Partition> {
    const { nodeId, replicas, topicConfigs } = this.#broker;
    const isLed = (replica: Partition): boolean => replica.leaderId === nodeId;
    for (const [topicName, ofTopic] of stepsOfTopics) if (ofTopic === step) yield* [...replicas.ofTopic(topicName)].filter(isLed);
    if (step !== cutSteps.schedules && step !== cutSteps.records) return;
    for (const replica of replicas.partitions()) {
      if (!isLed(replica) || stepsOfTopics.has(replica.topicName) || this.#pinned.has(replica)) continue;
      if (step === cutSteps.records || topicConfigs.scheduledOf(replica.topicName) !== null) yield replica;
    }
  }
}

/**
 * Checks the manifest of a tiered partition. A manifest that is lost for good does not stop the backup, which has its own copy of
 * the tiered records. Any other failure to get the manifest may be temporary, and throws.
 */
function checkTier({ name, remote, bounds }: Partition): 'usable' | 'lost' {
  const failure = bounds.localLogStartOffset > 0 ? (remote?.manifestFailure ?? null) : null;
  if (failure === null) return 'usable';
  if (failure.isLost) return 'lost';
  throw new Error(`the tier of partition ${name} is unavailable: ${failure.reason}`);
}
