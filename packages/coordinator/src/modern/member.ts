/**
 * A member of a modern group: its metadata, target assignment, current assignment and timers.
 *
 * Each of the first three is immutable and stored as a separate record.
 */
import { emptyBytes } from '../classic/member.ts';
import type { Deadline } from '../deadlines.ts';
import type { GroupMemberView } from '../types.ts';
import type { MemberDefaults, GroupSchema } from './schema.ts';

const neverEnding = { atMs: Number.POSITIVE_INFINITY };

export class ModernMember<S extends GroupSchema> implements GroupMemberView {
  readonly memberId: string;
  /** Always empty, because only members of classic groups have a serialized assignment. */
  readonly assignment = emptyBytes;
  readonly isNew = false;
  profile: S['profile'];
  target: S['target'];
  progress: S['progress'];
  /** Fires when the member's session times out. */
  sessionDeadline: Deadline | null = null;
  /** Fires if the member does not revoke its partitions, or rejoin, within its rebalance timeout. */
  rebalanceDeadline: Deadline | null = null;
  sessionTimeoutMs = 0;

  constructor(memberId: string, { blankProfile, emptyTarget, newProgress }: MemberDefaults<S>) {
    this.memberId = memberId;
    this.profile = blankProfile;
    this.target = emptyTarget;
    this.progress = newProgress;
  }

  get groupInstanceId(): string | null {
    return this.profile.instanceId ?? null;
  }

  get session(): { readonly atMs: number } {
    return this.sessionDeadline ?? neverEnding;
  }

  cancelTimers(): void {
    this.sessionDeadline?.cancel();
    this.rebalanceDeadline?.cancel();
  }
}
