/**
 * The members of a share partition that keep their locks across a leader change.
 *
 * Locks are not persisted, because that would add a write to every fetch. These members' ids are persisted instead, once, before
 * their first delivery. A new leader delivers nothing until each of them has checked in with the locks that it holds, or until
 * the wait times out. Kafka's share consumers never check in, so a group that has only those resumes at once.
 */

/** Long enough for a worker to find the new leader. A worker that has died together with the old one costs this delay. */
const checkInTimeoutMs = 5_000;
/** The default and maximum `group.share.max.size` are 200 and 1,000, and member ids are UUIDs. Other members keep no locks. */
const maxHolders = 1_000;
const maxMemberIdLength = 64;

export class LockHolders {
  /** Each holder, and whether the write that added it has completed. */
  readonly #members: Map<string, boolean>;
  readonly #awaited: Set<string>;
  /** For each holder whose share session has ended, the time by which it must have reconnected. */
  readonly #reconnectByMs = new Map<string, number>();
  readonly #deadlineMs: number;

  constructor(stored: readonly string[], nowMs: number) {
    this.#members = new Map(stored.map((memberId) => [memberId, true]));
    this.#awaited = new Set(stored);
    this.#deadlineMs = nowMs + checkInTimeoutMs;
  }

  get memberIds(): string[] {
    return [...this.#members.keys()];
  }

  /** When the wait for check-ins times out, or null if the leader is not waiting. */
  get deadlineMs(): number | null {
    return this.#awaited.size > 0 ? this.#deadlineMs : null;
  }

  has(memberId: string): boolean {
    return this.#members.has(memberId);
  }

  isAwaited(memberId: string): boolean {
    return this.#awaited.has(memberId);
  }

  isBeingAdded(memberId: string): boolean {
    return this.#members.get(memberId) === false;
  }

  /** Returns true if the member is new. The caller must then persist `memberIds`, and call `onAdded`. */
  add(memberId: string): boolean {
    if (this.#members.has(memberId) || this.#members.size >= maxHolders || memberId.length > maxMemberIdLength) return false;
    this.#members.set(memberId, false);
    return true;
  }

  onAdded(memberId: string): void {
    if (this.#members.has(memberId)) this.#members.set(memberId, true);
  }

  onSessionEnded(memberId: string, reconnectByMs: number): void {
    if (this.#members.has(memberId)) this.#reconnectByMs.set(memberId, reconnectByMs);
  }

  isReconnecting(memberId: string, nowMs: number): boolean {
    return nowMs < (this.#reconnectByMs.get(memberId) ?? -Infinity);
  }

  /** Returns true if this ends the wait. */
  checkIn(memberId: string): boolean {
    return this.#awaited.delete(memberId) && this.#awaited.size === 0;
  }

  tick(nowMs: number): void {
    if (nowMs >= this.#deadlineMs) this.#awaited.clear();
  }

  /** Removes the members that are neither present nor awaited. Returns true if `memberIds` has changed. */
  prune(isPresent: (memberId: string) => boolean): boolean {
    const { size } = this.#members;
    for (const id of this.#members.keys()) if (!this.#awaited.has(id) && !isPresent(id)) this.#members.delete(id);
    for (const id of this.#reconnectByMs.keys()) if (!this.#members.has(id)) this.#reconnectByMs.delete(id);
    return this.#members.size < size;
  }
}
