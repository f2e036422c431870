/**
 * Reports a replica's log directory to the controller whenever the controller's record is wrong.
 *
 * A broker whose disk was replaced returns with a new directory id. Replicas that are still assigned to the old one could never
 * lead again (KIP-858).
 *
 * The same mechanism repairs a replica with a corrupt batch (B3). A leader that reads such a batch reports the replica as being
 * in the "lost" directory. The controller removes it from the ISR and ELR and elects another leader. As a follower, the replica
 * truncates its log before the corruption and refetches the rest. Once the new leader knows its shorter log, the real directory
 * is reported again, and the usual rule for joining the ISR applies.
 *
 * If no other replica can lead, the controller rejects the report. The replica then keeps leading and retries periodically, until
 * another one can take over or the batch is dropped (`only-copy.ts`). If only leader epochs are corrupt, it repairs them.
 */
import { Slices, sometimes } from '@jackdaw/base';
import type { Clock, NodeId, Scheduler, Timer } from '@jackdaw/base';
import { StorageError, type LogManager, type PartitionLog } from '@jackdaw/log';
import { directoryIds, isReservedDirectory } from '@jackdaw/metadata';
import { ErrorCode, type AssignReplicasToDirsRequest, type AssignReplicasToDirsResponse } from '@jackdaw/protocol';
import { forgetGap, truncateIfCompacted } from './only-copy.ts';
import type { Partition } from './partition.ts';

export interface ReplicaDirectoriesOptions {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly nodeId: NodeId;
  readonly brokerEpoch: () => number;
  /** Returns the id of the directory that holds the replica's log, or null if there is none. */
  readonly directoryOf: (replica: Partition) => string | null;
  /** Sends the request to the active controller. Rejects if there is none or the request times out. */
  readonly assign: (request: AssignReplicasToDirsRequest) => Promise<AssignReplicasToDirsResponse>;
  /** Called on each retry while no other replica can lead the partition. `isNew` is true the first time. */
  readonly onLastCopy: (replica: Partition, isNew: boolean) => void;
  readonly onFailure: (error: unknown) => void;
}

/** The backoff after the controller rejected a report or did not respond. */
const retryMs = 1_000;
/** How often to check whether the new leader has responded to a truncated log's first fetch. */
const leaderPollMs = 50;
/** The maximum number of replicas in one request. After a disk replacement, all of a broker's replicas need reporting. */
const maxReplicasPerRequest = 100;

export class ReplicaDirectories {
  readonly #options: ReplicaDirectoriesOptions;
  /** The replicas that may still have something to report. */
  readonly #pending = new Set<Partition>();
  readonly #rejected = new Set<Partition>();
  #isInFlight = false;
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(options: ReplicaDirectoriesOptions) {
    this.#options = options;
  }

  /** Schedules a check of a replica that was found corrupt, was truncated, or may be in a different directory than recorded. */
  check(replica: Partition): void {
    if (this.#pending.has(replica) || this.#isClosed) return;
    this.#pending.add(replica);
    this.#schedule(0);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #schedule(delayMs: number): void {
    if (this.#isInFlight || this.#isClosed) return;
    this.#timer?.cancel();
    this.#timer = this.#options.scheduler.setTimer(delayMs, () => void this.#round());
  }

  async #round(): Promise<void> {
    this.#isInFlight = true;
    const hasSucceeded = await this.#reportAll();
    this.#isInFlight = false;
    if (this.#pending.size > 0) this.#schedule(hasSucceeded && this.#rejected.size === 0 ? leaderPollMs : retryMs);
  }

  /** Sends all pending reports in batches. Returns false if a request failed. */
  async #reportAll(): Promise<boolean> {
    const slices = new Slices('directories of replicas', this.#options, { isUrgent: true });
    let assignments = new Map<Partition, string>();
    for (const replica of this.#pending) {
      if (slices.isOver) await new Promise<void>(slices.next);
      const directory = this.#directoryToReport(replica);
      if (directory !== null) assignments.set(replica, directory);
      else if (this.#isSettled(replica)) this.#forget(replica);
      if (assignments.size < maxReplicasPerRequest) continue;
      if (!(await this.#report(assignments))) return false;
      assignments = new Map();
    }
    return this.#report(assignments);
  }

  /** Whether the replica's log is in a different directory than the controller has recorded. */
  isInOtherDirectory(replica: Partition): boolean {
    const directory = this.#options.directoryOf(replica);
    return directory !== null && !replica.desired.isLost && directory !== replica.desired.directoryId;
  }

  #isSettled(replica: Partition): boolean {
    if (replica.isRemoved) return true;
    if (replica.storageFailure !== null) return !this.#isOfflineInIsr(replica);
    return !replica.desired.isLost && replica.damagedFrom === null && !this.isInOtherDirectory(replica);
  }

  #forget(replica: Partition): void {
    this.#pending.delete(replica);
    this.#rejected.delete(replica);
  }

  /** Whether the replica is offline but still in the ISR. The controller may have it recorded in a healthy directory. */
  #isOfflineInIsr({ log, desired }: Partition): boolean {
    return log?.isOffline === true && desired.state.isr.includes(this.#options.nodeId);
  }

  /** Returns the directory id to report for the replica, or null if there is nothing to report now. */
  #directoryToReport(replica: Partition): string | null {
    if (replica.isRemoved) return null;
    // For an offline replica that is still in the ISR, report its real directory. The controller knows from the heartbeat that
    // this directory has failed.
    if (replica.storageFailure !== null) return this.#isOfflineInIsr(replica) ? this.#options.directoryOf(replica) : null;
    if (!replica.desired.isLost) {
      if (replica.damagedFrom !== null) return directoryIds.lost;
      if (this.isInOtherDirectory(replica)) sometimes('broker: replica is in another directory than the controller believes');
      return this.isInOtherDirectory(replica) ? this.#options.directoryOf(replica) : null;
    }
    // Report the real directory again only after the leader has responded to the truncated log's fetch. Until then, the leader
    // may still have this replica's position from before the truncation, which must not get it back into the ISR.
    const isKnownToLeader = replica.isRefetching && replica.role.kind === 'follower' && replica.leaderEndOffset >= 0;
    return isKnownToLeader ? this.#options.directoryOf(replica) : null;
  }

  /** Sends one request. Returns false if it failed. */
  async #report(assignments: ReadonlyMap<Partition, string>): Promise<boolean> {
    // The controller rejects requests from a broker that has not registered yet.
    if (assignments.size === 0 || this.#isClosed || this.#options.brokerEpoch() < 0) return true;
    try {
      const response = await this.#options.assign(this.#request(assignments));
      const rejected = rejectedIn(response);
      for (const replica of assignments.keys()) this.#onResult(replica, rejected.has(keyOf(replica.topicId, replica.partition)));
      return response.errorCode === ErrorCode.NONE;
    } catch (error) {
      this.#options.onFailure(error);
      return false;
    }
  }

  #onResult(replica: Partition, isRejected: boolean): void {
    if (!isRejected) {
      this.#rejected.delete(replica);
      return;
    }
    const isNew = !this.#rejected.has(replica);
    if (isNew) sometimes('broker: damaged replica has to go on leading');
    this.#rejected.add(replica);
    this.#options.onLastCopy(replica, isNew);
  }

  #request(assignments: ReadonlyMap<Partition, string>): AssignReplicasToDirsRequest {
    const { nodeId, brokerEpoch } = this.#options;
    const directories = [...assignments].map(([{ topicId, partition }, id]) => ({
      id,
      topics: [{ topicId, partitions: [{ partitionIndex: partition }] }],
    }));
    return { brokerId: nodeId, brokerEpoch: brokerEpoch(), directories };
  }
}

/** Returns the replicas whose report was rejected because no other replica can lead. */
function rejectedIn({ directories }: AssignReplicasToDirsResponse): ReadonlySet<string> {
  const rejected = new Set<string>();
  for (const { topicId, partitions } of directories.flatMap(({ topics }) => topics)) {
    for (const { partitionIndex, errorCode } of partitions) {
      if (errorCode === ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE) rejected.add(keyOf(topicId, partitionIndex));
    }
  }
  return rejected;
}

function keyOf(topicId: string, partition: number): string {
  return `${topicId}:${partition}`;
}

/**
 * Returns the error that keeps a replica without a local log offline because its recorded directory has failed, or null.
 *
 * Such a replica is not recreated in another directory, or a dead disk's partitions would fill the remaining disks (KIP-858). It
 * is recreated only at a later startup, once the disk has been replaced, or was removed from `log.dirs` and another replica
 * leads.
 */
export function failureOfDisk({ name, desired }: Partition, { failed, directoryIds: online }: LogManager): Error | null {
  const { directoryId } = desired;
  if (failed.length === 0 || directoryId === null || isReservedDirectory(directoryId) || online.includes(directoryId))
    return null;
  const paths = failed.map(({ path }) => path).join(', ');
  return new StorageError('offline', paths, `${name} is in a failed log directory: ${paths}`, failed[0]?.error);
}

/**
 * Truncates a lost replica's log before the corruption, even below the high watermark, because other replicas have those
 * records. If the offset is unknown because it was found before this startup, the whole log is truncated. Throws StorageError.
 */
export function truncateCorruptLog(replica: Partition, log: PartitionLog): void {
  const from = replica.damagedFrom ?? log.logStartOffset;
  if (log.hasUnconfirmedStart) log.truncateFullyAndStartAt(0);
  truncateIfCompacted(log);
  if (from > log.logStartOffset) log.truncateTo(from);
  if (from <= log.logStartOffset || log.logEndOffset > from) log.truncateFullyAndStartAt(log.logStartOffset);
  forgetGap(replica, log);
  replica.startRefetch();
}
