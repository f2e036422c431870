/**
 * A member of a share group: its metadata, target assignment and current assignment.
 */
import { emptyBytes } from '../classic/member.ts';
import type { Partitions } from '../consumer/assignor.ts';
import { noPartitions } from '../consumer/member.ts';
import type { Deadline } from '../deadlines.ts';
import type { GroupMemberView } from '../types.ts';
import type { ShareProfile, ShareProgress } from './group-record.ts';

/** A placeholder for a member whose metadata record has not been loaded yet. */
export const blankShareProfile: ShareProfile = { rackId: null, clientId: '', clientHost: '', topicNames: new Set() };
export const newShareProgress: ShareProgress = { memberEpoch: 0, previousMemberEpoch: -1, assigned: noPartitions };

/** A member's session, which expires after `timeoutMs` without a heartbeat. */
export interface ShareSession {
  readonly deadline: Deadline;
  readonly timeoutMs: number;
}

const neverEnding = { atMs: Number.POSITIVE_INFINITY };

export class ShareMember implements GroupMemberView {
  readonly memberId: string;
  readonly groupInstanceId = null;
  /** Always empty, because only members of classic groups have a serialized assignment. */
  readonly assignment = emptyBytes;
  readonly isNew = false;
  profile = blankShareProfile;
  target: Partitions = noPartitions;
  progress = newShareProgress;
  readonly #sessions: ReadonlyMap<string, ShareSession>;

  /** `sessions` is the group's session table. */
  constructor(memberId: string, sessions: ReadonlyMap<string, ShareSession>) {
    this.memberId = memberId;
    this.#sessions = sessions;
  }

  get session(): { readonly atMs: number } {
    return this.#sessions.get(this.memberId)?.deadline ?? neverEnding;
  }

  get sessionTimeoutMs(): number {
    return this.#sessions.get(this.memberId)?.timeoutMs ?? 0;
  }
}
