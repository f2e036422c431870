/**
 * Elections that wait until the replicas' logs have been compared, because the candidate has just restarted or is not known to
 * have every committed record (A30).
 *
 * The controller asks for log positions in heartbeat responses, and brokers send them in their next heartbeat. A position is
 * valid for one leader epoch: while a partition has no leader, its logs do not change. This state is not replicated; a new
 * controller asks again.
 *
 * An election waits for the brokers that are running, and for at most one session timeout for those that are down. The exception
 * is a candidate that may have lost records: any replica that is down could hold the only copy of them, so the election waits for
 * all replicas. Unclean elections limit both waits to one session timeout. A running replica outside the ELR is also given only
 * that long if the candidate is eligible.
 *
 * A member of the ELR whose log was missing at startup proves nothing. Another member takes its place as the candidate, and
 * without one the election waits for all replicas.
 */
import { sometimes, type NodeId } from '@jackdaw/base';
import { brokerRecoveryFlags, type BrokerHeartbeatRequest } from '@jackdaw/protocol';
import type { MetadataImage } from '../image.ts';
import { noLeader } from '../records.ts';
import type { BrokerHeartbeats } from './broker-heartbeats.ts';
import type { ControllerEvent } from './events.ts';
import { mostCompleteLog, type LogPosition, type ReplicaLog } from './log-comparison.ts';
import type { PartitionChangeInput } from './partition-change.ts';

type LeaderlessPartition = Pick<PartitionChangeInput, 'topicId' | 'partitionId' | 'registration' | 'mayLead'>;

export interface CrashElection extends LeaderlessPartition {
  readonly candidate: NodeId;
  /** Whether the metadata says that the candidate has every committed record. */
  readonly isEligible: boolean;
  /**
   * How long the election waits for the replicas' log positions. `never` if an operator forces the election, and `limited` (one
   * session timeout) if unclean elections are enabled.
   */
  readonly wait: 'never' | 'limited' | 'unlimited';
  readonly nowMs: number;
}

export interface PartitionId {
  readonly topicId: string;
  readonly partition: number;
}

interface PendingElection extends PartitionId {
  /** The epoch in which the partition has no leader. */
  leaderEpoch: number;
  /** The candidate's broker epoch when `deadlineMs` was set. If the candidate's epoch changes, the deadline is reset. */
  candidateEpoch: number;
  deadlineMs: number;
  /** When to retry the election if nothing happens that concerns it. */
  retryMs: number;
  readonly positions: Map<NodeId, { readonly brokerEpoch: number; readonly position: LogPosition }>;
}

/**
 * Limits the log positions that are requested per heartbeat, to keep heartbeats small when thousands of partitions await an
 * election.
 */
const maxPositionsPerHeartbeat = 1_000;
/** How often elections that are past their deadlines are retried when no report has arrived. */
const retryIntervalMs = 500;
/** With more pending elections than this, the interval grows in proportion, so that blocked elections cost a bounded time. */
const maxRetriesPerInterval = 1_000;

export class CrashElections {
  readonly #image: MetadataImage;
  readonly #heartbeats: BrokerHeartbeats;
  readonly #timeoutMs: number;
  /** Each broker's epoch and recovery flags, from its latest heartbeat. */
  readonly #brokers = new Map<NodeId, { readonly brokerEpoch: number; readonly recoveryFlags: number }>();
  /** The elections that are waiting for log positions. There is at most one for each partition without a leader. */
  readonly #pending = new Map<string, PendingElection>();
  /** One event for each set of brokers that elections are waiting for. */
  readonly #events = new Map<string, ControllerEvent>();
  /** The pending elections that have a new log position or are due for a retry. */
  readonly #due = new Set<PendingElection>();
  #nextScanMs = Number.NEGATIVE_INFINITY;
  /** The state of the brokers at the last call of `takeBrokerChange`, or null if no election was pending. */
  #brokerStates: string | null = null;

  constructor(image: MetadataImage, heartbeats: BrokerHeartbeats, timeoutMs: number) {
    this.#image = image;
    this.#heartbeats = heartbeats;
    this.#timeoutMs = timeoutMs;
  }

  /** Records a heartbeat. Call this before the heartbeat unfences its broker. */
  onHeartbeat({ brokerId, brokerEpoch, recoveryFlags, logPositions }: BrokerHeartbeatRequest): void {
    this.#brokers.set(brokerId, { brokerEpoch, recoveryFlags });
    for (const position of logPositions) {
      const pending = this.#pending.get(keyOf(position));
      if (pending?.leaderEpoch !== position.leaderEpoch) continue;
      pending.positions.set(brokerId, { brokerEpoch, position });
      this.#due.add(pending);
    }
  }

  /** The partitions whose log positions the broker should send with its next heartbeat. */
  positionsNeededFrom(brokerId: NodeId): PartitionId[] {
    const needed: PartitionId[] = [];
    for (const [key, pending] of this.#pending) {
      const { topicId, partition, leaderEpoch } = pending;
      const registration = this.#image.partition(topicId, partition);
      const isOutdated = registration !== null && registration.leaderEpoch > leaderEpoch;
      if (registration === null || (isOutdated && registration.leader !== noLeader)) {
        this.#pending.delete(key);
        continue;
      }
      // Removing a replica bumps the leader epoch even without a leader. The partition still needs an election, but the log ends
      // that the replicas have reported belong to the old epoch, so the controller asks for them again.
      if (isOutdated) {
        pending.leaderEpoch = registration.leaderEpoch;
        pending.positions.clear();
      }
      if (registration.replicas.includes(brokerId) && this.#positionOf(pending, brokerId) === null) {
        if (needed.push({ topicId, partition }) === maxPositionsPerHeartbeat) break;
      }
    }
    return needed;
  }

  /** Whether all pending elections should be tried again, because a broker has changed in a way that they depend on. */
  takeBrokerChange(): boolean {
    const before = this.#brokerStates;
    this.#brokerStates = this.#pending.size === 0 ? null : this.#describeBrokers();
    return this.#brokerStates !== null && this.#brokerStates !== before;
  }

  #describeBrokers(): string {
    return Array.from(this.#image.brokers.values(), ({ brokerId: id, brokerEpoch, logDirs }) =>
      [id, brokerEpoch, logDirs.length, this.#image.isActiveBroker(id), this.#isRunning(id), this.#flagsOf(id)].join(),
    ).join(' ');
  }

  /** Marks the elections whose time for a retry has come. Returns whether `takeDue` has any. */
  pollDue(nowMs: number): boolean {
    if (nowMs >= this.#nextScanMs && this.#pending.size > 0) {
      this.#nextScanMs = nowMs + retryIntervalMs;
      const intervalMs = retryIntervalMs * Math.ceil(this.#pending.size / maxRetriesPerInterval);
      for (const pending of this.#pending.values()) {
        if (nowMs < pending.retryMs) continue;
        pending.retryMs = nowMs + intervalMs;
        this.#due.add(pending);
      }
    }
    return this.#due.size > 0;
  }

  /** Returns the partitions whose elections should be tried again now, so that thousands of others need not be. */
  takeDue(): PartitionId[] {
    const due = [...this.#due];
    this.#due.clear();
    return due;
  }

  /**
   * Called for a partition that still has no leader. Queues an `election-blocked` event if some replica is running, but all
   * replicas that could be elected are down.
   */
  onLeaderless(partition: LeaderlessPartition): void {
    const { replicas, elr, lastKnownElr } = partition.registration;
    const candidates = elr.length > 0 ? elr : lastKnownElr.slice(0, 1);
    if (replicas.some(partition.mayLead) && !candidates.some((id) => this.#image.isActiveBroker(id) || partition.mayLead(id)))
      this.#reportBlocked(partition, candidates);
  }

  /** Returns the events for the elections that were found to be blocked since the last call. */
  takeEvents(): ControllerEvent[] {
    const events = [...this.#events.values()];
    this.#events.clear();
    return events;
  }

  /** Returns the replica to elect, or `noLeader` if the election has to wait. */
  chooseLeader(election: CrashElection): NodeId {
    const { candidate, registration, mayLead, nowMs } = election;
    const hasJustRestarted = this.#has(candidate, 'justRestarted') ?? true;
    const isTrusted = election.isEligible && !hasJustRestarted && this.#has(candidate, 'hasRecreatedLogs') !== true;
    if (isTrusted && !this.#isComparing(election)) return candidate;
    const mayLackRecords = !election.isEligible && (this.#has(candidate, 'mayLackRecords') ?? true);
    const pending = this.#pendingFor(election);
    const isBeforeDeadline = election.wait !== 'never' && nowMs < pending.deadlineMs;
    const position = this.#positionOf(pending, candidate);
    if (position === null) {
      const canWait = isBeforeDeadline || (mayLackRecords && election.wait === 'unlimited');
      return canWait || this.#awaitsSlowReplicas(election, [candidate]) ? noLeader : candidate;
    }

    const reported: ReplicaLog[] = [];
    const missing: NodeId[] = [];
    for (const brokerId of registration.replicas) {
      if (brokerId === candidate || !this.#canReport(brokerId, mayLead)) continue;
      const other = mayLead(brokerId) ? this.#positionOf(pending, brokerId) : null;
      if (other === null) missing.push(brokerId);
      else reported.push({ brokerId, position: other, isEligible: registration.elr.includes(brokerId) && !other.isRecreated });
    }
    const wasMissing = election.isEligible && position.isRecreated;
    const substitute = wasMissing ? reported.find((other) => other.isEligible) : undefined;
    const first = substitute ?? { brokerId: candidate, position, isEligible: election.isEligible && !wasMissing };
    const { isEligible } = first;
    const needsAllReplicas = !isEligible && election.wait === 'unlimited' && (mayLackRecords || wasMissing);
    if (missing.length > 0 && (needsAllReplicas || isBeforeDeadline)) {
      const isRunning = (id: NodeId): boolean => this.#isRunning(id);
      if (needsAllReplicas)
        this.#reportBlocked(
          election,
          missing.filter((id) => !isRunning(id)),
        );
      // A replica outside the ELR may lack the same records as the candidate, so it cannot stand in for a missing ELR member.
      const lacksWitness = reported.length === 0 || missing.some((id) => registration.elr.includes(id));
      const waitsForStopped = needsAllReplicas || (hasJustRestarted && (!isEligible || lacksWitness));
      if (waitsForStopped || missing.some(isRunning)) return noLeader;
    }
    const witnesses = isEligible ? missing.filter((id) => registration.elr.includes(id)) : missing;
    if (this.#awaitsSlowReplicas(election, witnesses)) return noLeader;
    const best = mostCompleteLog(first, reported);
    if (best.brokerId !== candidate) sometimes('controller: replica with a longer log elected after a crash');
    return best.brokerId;
  }

  /** Whether an election that is past its deadline must keep waiting, because some of the `missing` replicas are running. */
  #awaitsSlowReplicas(election: CrashElection, missing: readonly NodeId[]): boolean {
    if (election.wait !== 'unlimited') return false;
    const slow = missing.filter((id) => this.#isRunning(id) && this.#flagsOf(id) !== null);
    this.#reportBlocked(election, slow, 'election-delayed');
    return slow.length > 0;
  }

  /**
   * Whether a log comparison has already begun for this partition and candidate. It must finish, even if it takes so long that
   * the candidate no longer counts as just restarted.
   */
  #isComparing({ topicId, partitionId: partition, registration, candidate }: CrashElection): boolean {
    const pending = this.#pending.get(keyOf({ topicId, partition }));
    return pending?.leaderEpoch === registration.leaderEpoch && pending.candidateEpoch === this.#epochOf(candidate);
  }

  #isRunning(brokerId: NodeId): boolean {
    return this.#heartbeats.metadataIndexOf(brokerId) >= 0;
  }

  #reportBlocked(
    { topicId, partitionId }: LeaderlessPartition,
    brokerIds: readonly NodeId[],
    type: 'election-blocked' | 'election-delayed' = 'election-blocked',
  ): void {
    const key = `${type}:${brokerIds.join()}`;
    if (brokerIds.length === 0 || this.#events.has(key)) return;
    const topicName = this.#image.topicsById.get(topicId)?.name ?? '';
    this.#events.set(key, { type, topicId, topicName, partitionId, brokerIds });
  }

  #pendingFor({ topicId, partitionId: partition, registration, candidate, nowMs }: CrashElection): PendingElection {
    const key = keyOf({ topicId, partition });
    // If the partition still has a leader, the change being decided removes that leader and so bumps the leader epoch.
    const leaderEpoch = registration.leaderEpoch + (registration.leader === noLeader ? 0 : 1);
    let pending = this.#pending.get(key);
    if (pending?.leaderEpoch !== leaderEpoch) {
      pending = { topicId, partition, leaderEpoch, candidateEpoch: -1, deadlineMs: nowMs, retryMs: nowMs, positions: new Map() };
      this.#pending.set(key, pending);
    }
    if (pending.candidateEpoch !== this.#epochOf(candidate)) {
      pending.candidateEpoch = this.#epochOf(candidate);
      pending.deadlineMs = nowMs + this.#timeoutMs;
      pending.retryMs = pending.deadlineMs;
    }
    return pending;
  }

  /**
   * Whether the broker can be expected to report its log position. False if it has been unregistered, or is up without the
   * replica's directory.
   */
  #canReport(brokerId: NodeId, mayLead: CrashElection['mayLead']): boolean {
    if (!this.#image.brokers.has(brokerId)) return false;
    return mayLead(brokerId) || !this.#image.isActiveBroker(brokerId);
  }

  #positionOf({ positions }: PendingElection, brokerId: NodeId): LogPosition | null {
    const report = positions.get(brokerId);
    return report?.brokerEpoch === this.#epochOf(brokerId) ? report.position : null;
  }

  #has(brokerId: NodeId, flag: keyof typeof brokerRecoveryFlags): boolean | null {
    const flags = this.#flagsOf(brokerId);
    return flags === null ? null : (flags & brokerRecoveryFlags[flag]) !== 0;
  }

  /** Returns null until this controller has had a heartbeat from the broker's current process. */
  #flagsOf(brokerId: NodeId): number | null {
    const broker = this.#brokers.get(brokerId);
    return broker?.brokerEpoch === this.#epochOf(brokerId) ? broker.recoveryFlags : null;
  }

  #epochOf(brokerId: NodeId): number {
    return this.#image.brokers.get(brokerId)?.brokerEpoch ?? -1;
  }
}

function keyOf({ topicId, partition }: PartitionId): string {
  return `${topicId}:${partition}`;
}
