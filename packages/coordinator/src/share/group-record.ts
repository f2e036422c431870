/**
 * The decoded records of a share group.
 */
import type { Partitions } from '../consumer/assignors/input.ts';
import type { CommonRecord } from '../modern/group-record.ts';

/** A member's metadata and subscription. */
export interface ShareProfile {
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  /** The subscribed topic names, sorted. */
  readonly topicNames: ReadonlySet<string>;
}

/** A member's epoch and current assignment, which may overlap with other members' assignments. */
export interface ShareProgress {
  /** The epoch that the member must send, or 0 before it has joined. */
  readonly memberEpoch: number;
  /** The previous epoch, which is still accepted in case the member missed a response. */
  readonly previousMemberEpoch: number;
  readonly assigned: Partitions;
}

export interface KnownTopic {
  readonly topicName: string;
  readonly partitions: ReadonlySet<number>;
}

/** Keyed by topic id. */
export type KnownTopics = ReadonlyMap<string, KnownTopic>;

/** The partitions for which the share coordinators store this group's state. Only initialized ones are assigned to members. */
export interface StatePartitionMetadata {
  /** Partitions whose initialization has been requested but not confirmed. */
  readonly initializing: KnownTopics;
  readonly initialized: KnownTopics;
  /** The topics whose state is being deleted, as a map from id to name. */
  readonly deleting: ReadonlyMap<string, string>;
}

/** The record that only share groups have. A null value is a tombstone. */
export interface ShareExtensionRecord {
  readonly kind: 'state-partitions';
  readonly value: StatePartitionMetadata | null;
}

export type ShareGroupRecord = CommonRecord<ShareProfile, Partitions, ShareProgress> | ShareExtensionRecord;
