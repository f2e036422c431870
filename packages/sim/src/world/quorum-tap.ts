/**
 * A hook through which checks observe quorum messages as they are sent, and just before they are delivered.
 *
 * It is the only way to see which votes were requested and granted. A listener must not modify anything or throw.
 */
import type { SimProcess } from './process.ts';

/** The fields of the broker's RaftFrame that the checks use. Exactly one of the message kinds is set. */
export interface QuorumFrame {
  readonly from: number;
  readonly to: number;
  readonly term?: number | null;
  readonly preVote?: object | null;
  readonly preVoteReply?: { readonly isGranted: boolean } | null;
  readonly vote?: { readonly isTransfer: boolean } | null;
  readonly voteReply?: { readonly isGranted: boolean } | null;
  readonly append?: object | null;
  readonly heartbeat?: object | null;
  readonly snapshot?: object | null;
  readonly timeoutNow?: object | null;
}

export interface QuorumTap {
  onSent(process: SimProcess, frame: QuorumFrame): void;
  /** Called before the process handles the message. */
  onDelivered(process: SimProcess, frame: QuorumFrame): void;
}
