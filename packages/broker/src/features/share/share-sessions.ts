/**
 * Share sessions (KIP-932) track which partitions a share group member fetches, so that its requests carry only the changes.
 *
 * When a member closes its session or disconnects, its acquired records are released. The number of sessions is limited
 * (`group.share.max.share.sessions`), and so is the memory for their partitions. The rules are those of Kafka's
 * `ShareSessionCache`, except that a user above a fair share loses sessions when another user needs one.
 */
import { FairBudget, Ledger, type Lease } from '@jackdaw/base';
import { ErrorCode, isError } from '@jackdaw/protocol';
import type { TopicPartitionId } from './share-partitions.ts';

/** The member's connection. The session is closed when the connection closes. */
export interface SessionConnection {
  readonly isClosed: boolean;
  /** The user that the session belongs to, and whose fair share of sessions it counts toward. Other users cannot access it. */
  readonly owner: string;
  addCloseListener(listener: () => void): void;
  removeCloseListener(listener: () => void): void;
}

export interface ShareSession {
  readonly groupId: string;
  readonly memberId: string;
  /** The partitions in read order. Partitions that returned data move to the end. */
  readonly partitions: Map<string, TopicPartitionId>;
  /** False once the session has been closed or replaced. */
  isOpen: boolean;
  /** Set while a fetch only waits. Calling it ends the wait. */
  endWait?: (() => void) | undefined;
}

interface CachedSession extends ShareSession {
  nextEpoch: number;
  readonly connection: SessionConnection;
  readonly evict: () => void;
  readonly slot: Lease;
  readonly size: Lease;
}

export interface SessionRequest {
  readonly groupId: string;
  readonly memberId: string;
  readonly epoch: number;
}

export interface SessionChange {
  readonly added: readonly TopicPartitionId[];
  readonly forgotten: readonly TopicPartitionId[];
}

export interface ShareSessionsOptions {
  readonly maxSessions: () => number;
  /** The `shareSessionMemory` pool. */
  readonly memory: Ledger;
  /** Called when a member has disconnected or its session was closed. */
  readonly onClosed: (session: ShareSession) => void;
}

const firstEpoch = 0;
export const finalEpoch = -1;
const maxEpoch = 0x7fff_ffff;
/** Estimated memory of one partition in a session. */
const bytesPerSessionPartition = 200;

export class ShareSessions {
  readonly #options: ShareSessionsOptions;
  readonly #groups = new Map<string, Map<string, CachedSession>>();
  readonly #slots: FairBudget;
  readonly #memory: FairBudget;
  /** The number of sessions closed by a disconnect or evicted to make room for another user. */
  evictions = 0;

  constructor(options: ShareSessionsOptions) {
    this.#options = options;
    this.#slots = new FairBudget(new Ledger({ amount: options.maxSessions }));
    this.#memory = new FairBudget(options.memory);
  }

  get size(): number {
    return this.#slots.used;
  }

  get partitionCount(): number {
    return this.#memory.used / bytesPerSessionPartition;
  }

  partitionCountOf({ groupId, memberId }: { readonly groupId: string | null; readonly memberId: string | null }): number {
    return this.#groups.get(groupId ?? '')?.get(memberId ?? '')?.partitions.size ?? 0;
  }

  /** Returns the user of the member's session, or undefined if it has none. */
  ownerOf(groupId: string, memberId: string): string | undefined {
    return this.#groups.get(groupId)?.get(memberId)?.connection.owner;
  }

  /** A member that checks in for a partition outside its session has seen a leader change, and wants to fetch from it. */
  onCheckIn(groupId: string, memberId: string, topicPartition: TopicPartitionId): void {
    const session = this.#groups.get(groupId)?.get(memberId);
    if (session?.partitions.has(keyOf(topicPartition)) === false) session.endWait?.();
  }

  hasMembers(groupId: string): boolean {
    return this.#groups.has(groupId);
  }

  /** Creates or updates the session of a ShareFetch request. Returns the session or an error code. */
  forFetch(request: SessionRequest, change: SessionChange, connection: SessionConnection): ShareSession | ErrorCode {
    if (request.epoch === firstEpoch) return this.#begin(request, change, connection);
    const session = this.#advance(request, connection.owner);
    if (isError(session) || request.epoch === finalEpoch) return session;
    for (const topicPartition of change.added) {
      const key = keyOf(topicPartition);
      if (!session.partitions.has(key)) session.partitions.set(key, topicPartition);
    }
    for (const topicPartition of change.forgotten) session.partitions.delete(keyOf(topicPartition));
    const growth = session.partitions.size * bytesPerSessionPartition - session.size.amount;
    if (growth < 0) session.size.shrink(-growth);
    if (growth <= 0 || session.size.tryGrow(growth)) return session;
    this.close(session);
    return ErrorCode.SHARE_SESSION_LIMIT_REACHED;
  }

  /** Returns the existing session of a ShareAcknowledge request, which cannot create one, or an error code. */
  forAcknowledge(request: SessionRequest, owner: string): ShareSession | ErrorCode {
    return this.#advance(request, owner);
  }

  #advance({ groupId, memberId, epoch }: SessionRequest, owner: string): CachedSession | ErrorCode {
    if (epoch === firstEpoch) return ErrorCode.INVALID_SHARE_SESSION_EPOCH;
    const session = this.#groups.get(groupId)?.get(memberId);
    if (session?.connection.owner !== owner) return ErrorCode.SHARE_SESSION_NOT_FOUND;
    if (epoch === finalEpoch) return session;
    if (epoch !== session.nextEpoch) return ErrorCode.INVALID_SHARE_SESSION_EPOCH;
    session.nextEpoch = epoch === maxEpoch ? 1 : epoch + 1;
    return session;
  }

  #begin(
    { groupId, memberId }: SessionRequest,
    { added }: SessionChange,
    connection: SessionConnection,
  ): ShareSession | ErrorCode {
    const existing = this.#groups.get(groupId)?.get(memberId);
    // Another user may reuse the member id, but does not inherit its acquired records.
    if (existing !== undefined && existing.connection.owner !== connection.owner) this.close(existing);
    // A member that restarts its session keeps its acquired records.
    const former = this.#groups.get(groupId)?.get(memberId);
    if (former !== undefined) this.#remove(former);
    const evict = (): void => {
      this.evictions++;
      this.close(session);
    };
    const session: CachedSession = {
      groupId,
      memberId,
      connection,
      partitions: new Map(added.map((topicPartition) => [keyOf(topicPartition), topicPartition])),
      isOpen: true,
      nextEpoch: 1,
      evict,
      slot: this.#slots.open(connection.owner, evict),
      size: this.#memory.open(connection.owner, evict),
    };
    if (!session.slot.tryGrow(1) || !session.size.tryGrow(session.partitions.size * bytesPerSessionPartition)) {
      session.slot.release();
      if (former !== undefined) this.#options.onClosed(former);
      return ErrorCode.SHARE_SESSION_LIMIT_REACHED;
    }
    const group = this.#groups.get(groupId) ?? new Map<string, CachedSession>();
    this.#groups.set(groupId, group.set(memberId, session));
    connection.addCloseListener(evict);
    return session;
  }

  /** Closes the session and releases the member's acquired records. */
  close(session: ShareSession): void {
    const cached = this.#groups.get(session.groupId)?.get(session.memberId);
    if (cached !== session) return;
    this.#remove(cached);
    this.#options.onClosed(session);
  }

  #remove(session: CachedSession): void {
    const { groupId, memberId, connection, evict } = session;
    const group = this.#groups.get(groupId);
    group?.delete(memberId);
    if (group?.size === 0) this.#groups.delete(groupId);
    session.slot.release();
    session.size.release();
    session.isOpen = false;
    connection.removeCloseListener(evict);
  }
}

/** Moves partitions that returned data to the end of the read order, so that the others are not starved. */
export function moveToEnd({ partitions }: ShareSession, topicPartitions: readonly TopicPartitionId[]): void {
  for (const topicPartition of topicPartitions) {
    const key = keyOf(topicPartition);
    // Reinsert the session's own entry, not the argument. That may be a fetch result, and storing it would keep its records in
    // memory.
    const entry = partitions.get(key);
    if (entry === undefined) continue;
    partitions.delete(key);
    partitions.set(key, entry);
  }
}

function keyOf({ topicId, partition }: TopicPartitionId): string {
  return `${topicId}-${partition}`;
}
