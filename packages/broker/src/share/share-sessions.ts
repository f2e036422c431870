/**
 * Share sessions (KIP-932): which partitions a member of a share group fetches, so that its requests carry only what has changed.
 *
 * A member without a session has no records: when it closes the session, or its connection breaks, others get what it had. Their
 * number is bounded (`group.share.max.share.sessions`), and so are their partitions in total. The rules are those of Kafka's
 * `ShareSessionCache`, except that a user above a fair share loses sessions when another user needs one.
 */
import { FairBudget, type Lease } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { TopicPartitionId } from './share-partitions.ts';

/** The member's connection: the session ends with it. */
export interface SessionConnection {
  readonly isClosed: boolean;
  /** The user whose fair share the session uses. The session does not exist for other users. */
  readonly owner: string;
  addCloseListener(listener: () => void): void;
  removeCloseListener(listener: () => void): void;
}

export interface ShareSession {
  readonly groupId: string;
  readonly memberId: string;
  /** In the order in which they are read: those that had data go to the end. */
  readonly partitions: Map<string, TopicPartitionId>;
  /** False once its records belong to others. */
  isOpen: boolean;
}

interface KeptSession extends ShareSession {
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
  /** A member has gone, or its session was closed. */
  readonly onClosed: (session: ShareSession) => void;
}

const firstEpoch = 0;
export const finalEpoch = -1;
const maxEpoch = 0x7fff_ffff;
/** Partitions in all share sessions together. */
export const maxShareSessionPartitions = 100_000;

export class ShareSessions {
  readonly #options: ShareSessionsOptions;
  readonly #groups = new Map<string, Map<string, KeptSession>>();
  readonly #slots: FairBudget;
  readonly #partitions = new FairBudget(maxShareSessionPartitions);
  /** Sessions that ended with their connections, or made room for another user. */
  evictions = 0;

  constructor(options: ShareSessionsOptions) {
    this.#options = options;
    this.#slots = new FairBudget(options.maxSessions());
  }

  get size(): number {
    return this.#slots.used;
  }

  get partitionCount(): number {
    return this.#partitions.used;
  }

  partitionCountOf({ groupId, memberId }: { readonly groupId: string | null; readonly memberId: string | null }): number {
    return this.#groups.get(groupId ?? '')?.get(memberId ?? '')?.partitions.size ?? 0;
  }

  hasMembers(groupId: string): boolean {
    return this.#groups.has(groupId);
  }

  /** The session of a ShareFetch, begun or gone on with; or an error code. */
  forFetch(request: SessionRequest, change: SessionChange, connection: SessionConnection): ShareSession | number {
    if (request.epoch === firstEpoch) return this.#begin(request, change, connection);
    const session = this.#advance(request, connection.owner);
    if (typeof session === 'number' || request.epoch === finalEpoch) return session;
    for (const place of change.added) {
      const key = keyOf(place);
      if (!session.partitions.has(key)) session.partitions.set(key, place);
    }
    for (const place of change.forgotten) session.partitions.delete(keyOf(place));
    const growth = session.partitions.size - session.size.amount;
    if (growth < 0) session.size.shrink(-growth);
    if (growth <= 0 || session.size.tryGrow(growth)) return session;
    this.close(session);
    return ErrorCode.SHARE_SESSION_LIMIT_REACHED;
  }

  /** The session of a request that cannot begin one; or an error code. */
  forAcknowledge(request: SessionRequest, owner: string): ShareSession | number {
    return this.#advance(request, owner);
  }

  #advance({ groupId, memberId, epoch }: SessionRequest, owner: string): KeptSession | number {
    if (epoch === firstEpoch) return ErrorCode.INVALID_SHARE_SESSION_EPOCH;
    const session = this.#groups.get(groupId)?.get(memberId);
    if (session?.connection.owner !== owner) return ErrorCode.SHARE_SESSION_NOT_FOUND;
    if (epoch === finalEpoch) return session;
    if (epoch !== session.nextEpoch) return ErrorCode.INVALID_SHARE_SESSION_EPOCH;
    session.nextEpoch = epoch === maxEpoch ? 1 : epoch + 1;
    return session;
  }

  #begin({ groupId, memberId }: SessionRequest, { added }: SessionChange, connection: SessionConnection): ShareSession | number {
    const existing = this.#groups.get(groupId)?.get(memberId);
    // Another user may reuse the member id, but does not inherit its acquired records.
    if (existing !== undefined && existing.connection.owner !== connection.owner) this.close(existing);
    // The member goes on with its records: it has only lost count.
    const former = this.#groups.get(groupId)?.get(memberId);
    if (former !== undefined) this.#remove(former);
    const evict = (): void => {
      this.evictions++;
      this.close(session);
    };
    const session: KeptSession = {
      groupId,
      memberId,
      connection,
      partitions: new Map(added.map((place) => [keyOf(place), place])),
      isOpen: true,
      nextEpoch: 1,
      evict,
      slot: this.#slots.open(connection.owner, evict),
      size: this.#partitions.open(connection.owner, evict),
    };
    if (!session.slot.tryGrow(1) || !session.size.tryGrow(session.partitions.size)) {
      session.slot.release();
      if (former !== undefined) this.#options.onClosed(former);
      return ErrorCode.SHARE_SESSION_LIMIT_REACHED;
    }
    const group = this.#groups.get(groupId) ?? new Map<string, KeptSession>();
    this.#groups.set(groupId, group.set(memberId, session));
    connection.addCloseListener(evict);
    return session;
  }

  /** Others get the member's records. */
  close(session: ShareSession): void {
    const kept = this.#groups.get(session.groupId)?.get(session.memberId);
    if (kept !== session) return;
    this.#remove(kept);
    this.#options.onClosed(session);
  }

  #remove(session: KeptSession): void {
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

/** Partitions that had something give way to the others. */
export function moveToEnd({ partitions }: ShareSession, places: readonly TopicPartitionId[]): void {
  for (const place of places) {
    const key = keyOf(place);
    if (partitions.delete(key)) partitions.set(key, place);
  }
}

function keyOf({ topicId, partition }: TopicPartitionId): string {
  return `${topicId}-${partition}`;
}
