/**
 * The metadata and current assignment of a consumer group member (KIP-848).
 */
import type { Partitions } from './assignors/input.ts';

/** Partitions by topic id, each with the epoch in which it was assigned. Commits with an older epoch are stale (KIP-1251). */
export type OwnedPartitions = ReadonlyMap<string, ReadonlyMap<number, number>>;

/**
 * `stable`: the member has its target assignment. `unrevoked`: it has not yet confirmed revoking partitions. `unreleased`: it
 * is waiting for other members to release partitions. `unknown`: written by a newer release.
 */
export type MemberState = 'stable' | 'unrevoked' | 'unreleased' | 'unknown';

/** The extra metadata of a member that uses the classic protocol. */
export interface ClassicPart {
  readonly sessionTimeoutMs: number;
  /** In the member's order of preference. */
  readonly protocols: readonly { readonly name: string; readonly metadata: Uint8Array }[];
}

export interface MemberProfile {
  /** Not null for a static member. */
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  /** The subscribed topic names, sorted. */
  readonly topicNames: ReadonlySet<string>;
  /** A regular expression; null or '' for none. */
  readonly topicPattern: string | null;
  readonly rebalanceTimeoutMs: number;
  /** The preferred server-side assignor, if any. */
  readonly assignor: string | null;
  readonly classic: ClassicPart | null;
}

export interface MemberProgress {
  /** The epoch that the member must send. It is 0 before joining, and −2 while a static member has left temporarily. */
  readonly memberEpoch: number;
  /** The previous epoch, which is still accepted in case the member missed a response. */
  readonly previousMemberEpoch: number;
  readonly state: MemberState;
  readonly assigned: OwnedPartitions;
  /** The partitions pending revocation, which the member may still be using. */
  readonly revoking: OwnedPartitions;
}

/** A placeholder for a member whose metadata record has not been loaded yet. */
export const blankProfile: MemberProfile = {
  instanceId: null,
  rackId: null,
  clientId: '',
  clientHost: '',
  topicNames: new Set(),
  topicPattern: null,
  rebalanceTimeoutMs: -1,
  assignor: null,
  classic: null,
};

export const noPartitions: Partitions = new Map();
const nothingOwned: OwnedPartitions = new Map();

export const newProgress: MemberProgress = {
  memberEpoch: 0,
  previousMemberEpoch: -1,
  state: 'stable',
  assigned: nothingOwned,
  revoking: nothingOwned,
};

/** Whether the member uses the classic protocol. */
export function isClassic({ profile }: { readonly profile: MemberProfile }): boolean {
  return profile.classic !== null;
}

export function isSamePartitions(a: Partitions, b: Partitions): boolean {
  if (a === b) return true;
  if (a.size !== b.size) return false;
  for (const [topicId, partitions] of a) {
    const others = b.get(topicId);
    if (others === undefined || others.size !== partitions.size) return false;
    for (const partition of partitions) if (!others.has(partition)) return false;
  }
  return true;
}

export function isSameOwned(a: OwnedPartitions, b: OwnedPartitions): boolean {
  if (a === b) return true;
  if (a.size !== b.size) return false;
  for (const [topicId, partitions] of a) {
    const others = b.get(topicId);
    if (others === undefined || others.size !== partitions.size) return false;
    for (const [partition, epoch] of partitions) if (others.get(partition) !== epoch) return false;
  }
  return true;
}
