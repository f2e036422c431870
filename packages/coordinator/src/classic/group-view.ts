/**
 * The part of `ClassicGroup` that commit validation and record encoding read. `ClassicGroup` documents the members.
 */
import type { ErrorCode } from '@jackdaw/protocol';
import type { ClassicMember } from './member.ts';

export type ClassicState = 'Empty' | 'PreparingRebalance' | 'CompletingRebalance' | 'Stable' | 'Dead';

export interface ClassicGroupView {
  readonly groupId: string;
  readonly state: ClassicState;
  readonly stateTimestampMs: number | null;
  readonly generationId: number;
  readonly protocolType: string | null;
  readonly protocolName: string | null;
  readonly leaderId: string | null;
  readonly members: ReadonlyMap<string, ClassicMember>;
  validateMember(memberId: string, groupInstanceId: string | null): ErrorCode;
}
