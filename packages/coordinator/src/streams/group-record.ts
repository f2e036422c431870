/**
 * The decoded records of a streams group.
 */
import type { CommonRecord } from '../modern/group-record.ts';
import type { StreamsProfile, StreamsProgress, TaskRoles } from './member.ts';
import type { Topology } from './topology.ts';

/** The record that only streams groups have. A null value is a tombstone. */
export interface TopologyRecord {
  readonly kind: 'topology';
  readonly value: Topology | null;
}

export type StreamsGroupRecord = CommonRecord<StreamsProfile, TaskRoles, StreamsProgress> | TopologyRecord;
