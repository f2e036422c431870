/**
 * A member of a classic group: its settings, its assignment and its parked requests.
 */
import type { Deadline } from '../deadlines.ts';
import type { JoinGroupProtocol, JoinGroupResponse, SyncGroupResponse } from '../messages.ts';
import type { Reply } from '../shard-api.ts';

export const emptyBytes = new Uint8Array(0);

export interface ClassicMember {
  readonly memberId: string;
  /** Not null for a static member (KIP-345). */
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  rebalanceTimeoutMs: number;
  sessionTimeoutMs: number;
  readonly protocolType: string;
  /** In the member's order of preference. */
  protocols: readonly JoinGroupProtocol[];
  assignment: Uint8Array;
  /** The JoinGroup that is waiting for the generation to form. Only `ClassicGroup` may change it, because it keeps a count. */
  awaitingJoin: Reply<JoinGroupResponse> | null;
  /** The SyncGroup that waits for the leader's assignment to be committed. */
  awaitingSync: Reply<SyncGroupResponse> | null;
  /** True until the member's first generation forms. A new member can expire even while its request is parked. */
  isNew: boolean;
  /** Fires when the member's session times out. */
  readonly session: Deadline;
}

export interface MemberIdentity {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
}

/** A member with a parked request cannot send heartbeats, so it is exempt from the session timeout unless it is new. */
export function hasSatisfiedHeartbeat(member: ClassicMember): boolean {
  return !member.isNew && (member.awaitingJoin !== null || member.awaitingSync !== null);
}

/** Renews the member's session for `timeoutMs` from now. */
export function restartSession(member: ClassicMember, timeoutMs: number = member.sessionTimeoutMs): void {
  member.session.arm(timeoutMs);
}

/** The metadata that the member gave for this protocol, or null when it does not support it. */
export function metadataFor(member: ClassicMember, protocolName: string): Uint8Array | null {
  return member.protocols.find((protocol) => protocol.name === protocolName)?.metadata ?? null;
}

/** Whether the member offers the very same protocols, in the same order, with the same metadata. */
export function offersSameProtocols(member: ClassicMember, protocols: readonly JoinGroupProtocol[]): boolean {
  return (
    member.protocols.length === protocols.length &&
    member.protocols.every((protocol, index) => {
      const other = protocols[index];
      return other !== undefined && protocol.name === other.name && isSameBytes(protocol.metadata, other.metadata);
    })
  );
}

export function isSameBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}
