/**
 * Opens, quarantines, restores and removes the directories of this broker's replicas.
 *
 * After startup the metadata may be older than the disk, so a directory that contradicts it is left alone until it is current.
 */
import { Slices, sometimes, type EventLoop, type Offset } from '@jackdaw/base';
import { TopicIdMismatchError, type LogConfig, type LogManager, type PartitionLog } from '@jackdaw/log';
import { spansRecovery } from '@jackdaw/metadata';
import { canSettleSalvage, settleSalvage, type GapContext } from './only-copy.ts';
import type { Partition } from './partition.ts';
import { failureOfDisk } from './replica-directories.ts';
import type { PartitionName, ReplicaEvents } from './replica-events.ts';

export interface PartitionKey {
  readonly topicName: string;
  readonly topicId: string;
  readonly partition: number;
}

export interface ReplicaLogsOptions extends EventLoop, GapContext {
  readonly logManager: LogManager;
  readonly logConfig: (topicName: string) => LogConfig;
  /** Returns the partition's leader epoch, or null if it has no leader, or if no topic has both this name and this id. */
  readonly servedEpoch: (key: PartitionKey) => number | null;
  readonly events: ReplicaEvents;
}

interface AwaitingElection {
  readonly log: PartitionLog;
  readonly salvageEndOffset: Offset;
  readonly wake: () => void;
}

type FindReplica = (topicName: string, partition: number) => Partition | undefined;

export const lightWorkPerSlice = 50;

export class ReplicaLogs {
  readonly #options: ReplicaLogsOptions;
  readonly #replicaOf: FindReplica;
  readonly #slices: Slices;
  /**
   * Serializes the opening and removal of each directory. If a topic is deleted and recreated while the first one is still
   * being opened, the new one must not end up in the directory that is about to be removed.
   */
  readonly #directoryWork = new Map<string, Promise<void>>();
  /** The latest time slice for light work, and how much work has joined it. */
  #lightSlice: { readonly begun: Promise<void>; count: number } | null = null;
  #isMetadataCurrent = false;
  /** The log opens that are waiting for current metadata, at most one per partition. */
  #waitingForMetadata: (() => void)[] = [];
  /** Corrupt logs that stay closed until their partition has a leader. */
  readonly #awaitingElection = new Map<Partition, AwaitingElection>();
  /** Wakes the replicas whose missing log is not created yet, because another disk may hold it. */
  readonly #awaitingDisk = new Map<Partition, () => void>();
  #isClosed = false;

  constructor(options: ReplicaLogsOptions, replicaOf: FindReplica) {
    this.#options = options;
    this.#replicaOf = replicaOf;
    this.#slices = new Slices('directories of partitions', options);
  }

  /** True once the metadata includes this broker's registration. Until then, it may be older than the data on disk. */
  get isMetadataCurrent(): boolean {
    return this.#isMetadataCurrent;
  }

  awaitingElection(replica: Partition): AwaitingElection | undefined {
    return this.#awaitingElection.get(replica);
  }

  /** Called when the replica's metadata changes. */
  onUpdate(replica: Partition): void {
    this.#awaitingElection.get(replica)?.wake();
    this.#awaitingDisk.get(replica)?.();
  }

  onMetadataCurrent(): void {
    this.#isMetadataCurrent = true;
    this.wakeWaiting();
  }

  close(): void {
    this.#isClosed = true;
    this.wakeWaiting();
  }

  /**
   * Opens or creates the log, or returns null if the partition was removed meanwhile. The directory of an earlier topic with
   * the same name is quarantined, never written to (A25). After a crash the metadata may be older than the disk, so the
   * directory could belong to a later topic instead, and is left alone until the metadata is current.
   */
  async getOrCreate(localReplica: Partition, key: PartitionKey): Promise<PartitionLog | null> {
    const { logManager, logConfig, events } = this.#options;
    if (mayBeOnOtherDisk(localReplica) && logManager.get(key.topicName, key.partition) === undefined) {
      await this.#untilCreatable(localReplica);
      if (localReplica.isRemoved || this.#isClosed) return null;
    }
    try {
      if (logManager.failed.length > 0 && logManager.get(key.topicName, key.partition) === undefined) {
        await this.#untilCurrent(localReplica);
        if (localReplica.isRemoved || this.#isClosed) return null;
        localReplica.failStorage(failureOfDisk(localReplica, logManager));
        if (localReplica.storageFailure !== null) return null;
      }
      if (logManager.straysOf(key).length > 0 && logManager.get(key.topicName, key.partition) === undefined) {
        await this.#untilCurrent(localReplica);
        if (localReplica.isRemoved || this.#isClosed) return null;
        await this.#maybeRestoreStray(localReplica, key);
      }
      return await logManager.getOrCreate(key, logConfig(key.topicName));
    } catch (error) {
      if (!(error instanceof TopicIdMismatchError)) throw error;
      await this.#untilCurrent(localReplica);
      if (localReplica.isRemoved || this.#isClosed) return null;
      sometimes('broker: directory of a former topic put aside');
      const former = logManager.get(key.topicName, key.partition);
      // A crash during a partition's creation leaves a directory without a topic id or a record, which is not worth keeping.
      if (former?.topicId === '' && former.logEndOffset === 0) await logManager.remove(former);
      else {
        const keptAs = former === undefined ? null : await logManager.quarantine(former);
        events.onQuarantined(`${key.topicName}-${key.partition}`, keptAs, error.message);
      }
      await this.#maybeRestoreStray(localReplica, key);
      return await logManager.getOrCreate(key, logConfig(key.topicName));
    }
  }

  /**
   * Takes a stray (quarantined) directory back as the partition's log, but only if the partition has no other replica and would
   * otherwise be empty. With other replicas, this one starts empty and fetches from the leader: its stray may date from an
   * earlier assignment and have missed tombstones, yet an election would trust it. The metadata must be current.
   */
  async #maybeRestoreStray(localReplica: Partition, key: PartitionKey): Promise<void> {
    const { logManager, logConfig, events } = this.#options;
    const [path] = logManager.straysOf(key);
    if (path === undefined || localReplica.desired.state.replicas.length > 1) return;
    const log = await logManager.restoreStray(key, logConfig(key.topicName));
    if (log !== null) events.onStrayRestored(localReplica, path, log);
  }

  async #untilCurrent(localReplica: Partition): Promise<void> {
    while (!this.#isMetadataCurrent && !localReplica.isRemoved && !this.#isClosed) {
      sometimes('broker: directory of another topic is left alone until the metadata is current');
      await new Promise<void>((resolve) => this.#waitingForMetadata.push(resolve));
    }
  }

  async #untilCreatable(replica: Partition): Promise<void> {
    let isReported = false;
    while (mayBeOnOtherDisk(replica) && !replica.isRemoved && !this.#isClosed) {
      const path = awaitedPathOf(replica);
      if (path !== null && !isReported) {
        const problem = `${replica.name} stays offline, because it is in ${path}, which is no longer in log.dirs`;
        this.#options.events.onFailure(replica, new Error(`${problem}; \`jackdaw cluster health\` has the remedy`));
        isReported = true;
      }
      await new Promise<void>((wake) => this.#awaitingDisk.set(replica, wake));
    }
    this.#awaitingDisk.delete(replica);
  }

  /** Makes the pending opens check again whether they must still wait. */
  wakeWaiting(): void {
    for (const wake of this.#waitingForMetadata.splice(0)) wake();
    for (const { wake } of this.#awaitingElection.values()) wake();
    for (const wake of this.#awaitingDisk.values()) wake();
    this.#awaitingDisk.clear();
  }

  /** Settles a salvage once the controller has elected a leader. The log stays closed until then. */
  async settleSalvage(replica: Partition, log: PartitionLog): Promise<void> {
    const isGone = (): boolean => replica.isRemoved || this.#isClosed;
    // Count the records above the checkpointed high watermark as salvageable too. The checkpoint is up to five seconds old, and
    // no other replica may have them.
    const salvageEndOffset = await log.upkeep.salvageableEndOffset();
    await this.#untilCurrent(replica);
    if (!isGone() && !canSettleSalvage(replica)) this.#options.events.onAwaitingElection(replica);
    while (!isGone() && !canSettleSalvage(replica)) {
      await new Promise<void>((wake) => this.#awaitingElection.set(replica, { log, salvageEndOffset, wake }));
    }
    this.#awaitingElection.delete(replica);
    if (!isGone()) await settleSalvage(replica, log, this.#options);
  }

  /**
   * Deletes the logs of partitions that were reassigned while this broker was down, and quarantines any other logs that the
   * metadata does not assign here. The metadata must be current.
   */
  async removeUnassigned(): Promise<void> {
    const { logManager, events, servedEpoch } = this.#options;
    for (const log of [...logManager.logs()]) {
      const { topicName, partition } = partitionOfName(log.name);
      const localReplica = this.#replicaOf(topicName, partition);
      // A log of an earlier topic with this name may remain in a directory that was offline when that topic was deleted.
      if (localReplica !== undefined && (localReplica.log === null || localReplica.log === log)) continue;
      // Delete the log only if the metadata is at least as new. If the log has a later leader epoch, the metadata was rolled
      // back, and this may be the only copy. A quorum recovery can also roll the metadata back, but raises the epochs, so it is
      // checked separately. A directory with a live topic's id but another name was renamed or copied by an operator.
      const epoch = servedEpoch({ topicName, topicId: log.topicId, partition });
      const logEpoch = log.latestEpoch() ?? -1;
      if (localReplica === undefined && epoch !== null && epoch >= logEpoch && !spansRecovery(logEpoch, epoch)) {
        this.enqueue(log.name, () => this.#removeMoved({ topicName, partition }, log));
        continue;
      }
      const keptAs = await logManager.quarantine(log);
      events.onQuarantined(log.name, keptAs, 'the metadata does not assign this partition to this broker');
    }
  }

  /** Deletes the log of a partition that was reassigned away, unless it was assigned back while this was queued. */
  async #removeMoved(name: PartitionName, log: PartitionLog): Promise<void> {
    if (this.#isClosed || this.#replicaOf(name.topicName, name.partition) !== undefined) return;
    sometimes('broker: replica that moved away while its broker was down is removed');
    this.#options.events.onRemoved(name);
    await this.remove(name, log);
  }

  async remove(name: PartitionName, log: PartitionLog): Promise<void> {
    try {
      await this.#options.logManager.remove(log);
    } catch (error) {
      this.#options.events.onFailure(name, error);
    }
  }

  /** `isLight` work does no I/O as a rule, like attaching a log that was opened at startup. */
  enqueue(directory: string, work: () => Promise<void>, { isLight = false } = {}): void {
    const before = this.#directoryWork.get(directory) ?? Promise.resolve();
    // One request may create or delete a thousand topics, so directory work runs in time slices.
    const free = before.then(() => {
      if (!this.#slices.isOver) return undefined;
      return isLight ? this.#sharedSlice() : new Promise<void>(this.#slices.next);
    });
    const after = free.then(work).finally(() => {
      if (this.#directoryWork.get(directory) === after) this.#directoryWork.delete(directory);
    });
    this.#directoryWork.set(directory, after);
  }

  /** With a turn of the event loop for each log, a restarted follower would also send each fetch in a message of its own. */
  #sharedSlice(): Promise<void> {
    if (this.#lightSlice === null || this.#lightSlice.count === lightWorkPerSlice) {
      this.#lightSlice = { begun: new Promise<void>(this.#slices.next), count: 0 };
    }
    this.#lightSlice.count++;
    return this.#lightSlice.begun;
  }
}

/**
 * Returns the unconfigured directory that keeps a replica offline, or null. Once another replica leads, the records are safe
 * there, and this one is created on a remaining disk.
 */
export function awaitedPathOf({ desired, log }: Partition): string | null {
  return log === null && desired.state.leader < 0 ? (desired.unconfiguredPath ?? null) : null;
}

function mayBeOnOtherDisk(replica: Partition): boolean {
  return replica.desired.isBeforeRegistration === true || awaitedPathOf(replica) !== null;
}

/** Parses `<topic>-<partition>`. The topic name may contain dashes too. */
function partitionOfName(name: string): { topicName: string; partition: number } {
  const dash = name.lastIndexOf('-');
  return { topicName: name.slice(0, dash), partition: Number(name.slice(dash + 1)) };
}
