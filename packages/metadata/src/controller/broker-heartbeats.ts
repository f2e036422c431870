/**
 * The active controller's broker sessions. They are not replicated: a new controller gives every unfenced broker a full session
 * timeout.
 *
 * All times are monotonic (B19). This corresponds to Kafka's `BrokerHeartbeatManager` and `BrokerHeartbeatTracker`, except that
 * a broken heartbeat stream can end a session early.
 */

import { sometimes } from '@jackdaw/base';
import type { NodeId, RaftIndex } from '@jackdaw/base';

interface Session {
  readonly brokerEpoch: number;
  /** The time of the broker's last heartbeat. */
  contactMs: number;
  /** The highest metadata index that the broker has reported as applied, or −1 before its first heartbeat. */
  metadataIndex: RaftIndex;
  /** Index that every active broker must have applied before this one may stop; −1 when it is not shutting down. */
  controlledShutdownIndex: RaftIndex;
  /** The session's early deadline after its heartbeat stream broke, otherwise null. */
  brokenUntilMs: number | null;
}

export interface SessionLimits {
  /** The time without a heartbeat after which a session expires (`broker.session.timeout.ms`). */
  readonly sessionTimeoutMs: number;
  /** How long a broker has to reconnect after its heartbeat stream breaks (`broker.disconnect.fencing.ms`). */
  readonly brokenStreamGraceMs: number;
}

export class BrokerHeartbeats {
  /** One session per broker, so the size is bounded by the number of registered brokers. */
  readonly #sessions = new Map<NodeId, Session>();
  readonly #limits: SessionLimits;

  constructor(limits: SessionLimits) {
    this.#limits = limits;
  }

  /** Renews the broker's session, replacing any session from a different broker epoch. */
  touch(brokerId: NodeId, brokerEpoch: number, nowMs: number): void {
    const session = this.#sessions.get(brokerId);
    if (session === undefined || session.brokerEpoch !== brokerEpoch) {
      this.#sessions.set(brokerId, {
        brokerEpoch,
        contactMs: nowMs,
        metadataIndex: -1,
        controlledShutdownIndex: -1,
        brokenUntilMs: null,
      });
      return;
    }
    if (session.brokenUntilMs !== null) sometimes('controller: broker came back within the grace for its stream');
    session.contactMs = nowMs;
    session.brokenUntilMs = null;
  }

  /** Moves every deadline back by `durationMs`, but not beyond what a session that starts now would get. */
  extend(durationMs: number, nowMs: number): void {
    for (const session of this.#sessions.values()) {
      session.contactMs = Math.min(session.contactMs + durationMs, nowMs);
      if (session.brokenUntilMs === null) continue;
      session.brokenUntilMs = Math.min(session.brokenUntilMs + durationMs, nowMs + this.#limits.brokenStreamGraceMs);
    }
  }

  remove(brokerId: NodeId): void {
    this.#sessions.delete(brokerId);
  }

  /** False for an unfenced broker only while the controller is removing it from its partitions in order to fence it. */
  hasSession(brokerId: NodeId): boolean {
    return this.#sessions.has(brokerId);
  }

  /** Whether this broker epoch has an unexpired session. If so, no other process may register with its id (E13). */
  hasValidSession(brokerId: NodeId, brokerEpoch: number, nowMs: number): boolean {
    const session = this.#sessions.get(brokerId);
    return session !== undefined && session.brokerEpoch === brokerEpoch && this.#deadline(session) >= nowMs;
  }

  setMetadataIndex(brokerId: NodeId, index: RaftIndex): void {
    const session = this.#sessions.get(brokerId);
    if (session !== undefined) session.metadataIndex = index;
  }

  metadataIndexOf(brokerId: NodeId): RaftIndex {
    return this.#sessions.get(brokerId)?.metadataIndex ?? -1;
  }

  /** Records the index that every active broker must apply before this broker may stop. Only the first call has an effect. */
  setControlledShutdownIndex(brokerId: NodeId, index: RaftIndex): void {
    const session = this.#sessions.get(brokerId);
    if (session !== undefined && session.controlledShutdownIndex < 0) session.controlledShutdownIndex = index;
  }

  controlledShutdownIndexOf(brokerId: NodeId): RaftIndex {
    return this.#sessions.get(brokerId)?.controlledShutdownIndex ?? -1;
  }

  /** Shortens the session to a grace period, after the broker's heartbeat stream ended unexpectedly. */
  streamBroken(brokerId: NodeId, nowMs: number): void {
    const session = this.#sessions.get(brokerId);
    if (session !== undefined) session.brokenUntilMs = nowMs + this.#limits.brokenStreamGraceMs;
  }

  /** Expires the session immediately, because the broker is known to be dead. */
  expire(brokerId: NodeId): void {
    const session = this.#sessions.get(brokerId);
    if (session !== undefined) session.brokenUntilMs = Number.NEGATIVE_INFINITY;
  }

  /** Returns the brokers whose sessions have expired, in order of session creation. */
  staleBrokers(nowMs: number): { brokerId: NodeId; brokerEpoch: number; streamBroken: boolean }[] {
    const stale = [];
    for (const [brokerId, session] of this.#sessions) {
      if (this.#deadline(session) >= nowMs) continue;
      stale.push({ brokerId, brokerEpoch: session.brokerEpoch, streamBroken: session.brokenUntilMs !== null });
    }
    return stale;
  }

  /** Returns the earliest session deadline in monotonic milliseconds, or null if there are no sessions. */
  nextDeadlineMs(): number | null {
    let earliest: number | null = null;
    for (const session of this.#sessions.values()) {
      const deadline = this.#deadline(session);
      if (earliest === null || deadline < earliest) earliest = deadline;
    }
    return earliest;
  }

  #deadline(session: Session): number {
    const byTime = session.contactMs + this.#limits.sessionTimeoutMs;
    return session.brokenUntilMs === null ? byTime : Math.min(byTime, session.brokenUntilMs);
  }
}
