/**
 * The types of the inter-broker messages in controller.proto, peers.proto and replication.proto, as proto-loader decodes them.
 * Raft frames are in raft-codec.ts, and replication pushes in push-codec.ts.
 */

/** The messages of controller.proto. */
export interface ControllerRequestMessage {
  correlationId: number;
  apiKey: number;
  apiVersion: number;
  payload: Uint8Array;
  clusterId: string;
  brokerId: number;
  brokerEpoch: number;
  /** The client principal, or '' if the broker makes the request on its own behalf. */
  principal: string;
}

export interface ControllerResponseMessage {
  correlationId: number;
  error: number;
  errorMessage: string;
  controllerId: number;
  payload: Uint8Array;
}

export interface PingRequestMessage {
  wantsDiskProbe?: boolean;
  wantsHealthReport?: boolean;
  wantsReadiness?: boolean;
  clusterId: string;
}

/**
 * A `delayed` broker serves and has caught up, but fails /health/ready until the cluster has settled. A `stand-in` waits too, but
 * passes /health/ready, because no other broker does.
 */
export type Readiness = 'ready' | 'stand-in' | 'delayed' | 'unready';

export interface PingResponseMessage {
  clusterId: string;
  nodeId: number;
  incarnationId: string;
  /** Absent in responses from release 0.1.0, which `older-nodes.ts` has to recognize. */
  features?: { name: string; minSupportedVersion: number; maxSupportedVersion: number }[];
  isController?: boolean;
  isControllerOnly?: boolean;
  /** The id of the directory that stores the node's vote. */
  directoryId?: string;
  /** The directory ids in the meta.properties files. Kafka's tools identify a controller by one of them. */
  logDirectoryIds?: string[];
  quorum?: QuorumView | null;
  stalledDirectory?: string;
  stalledMs?: number;
  /** The body of a DescribeHealth v0 response. Empty unless it was requested. */
  healthReport?: Uint8Array;
  /** Empty unless it was requested. */
  readiness?: Readiness | '';
}

/** One node's view of the quorum. */
export interface QuorumView {
  /** −1 if no leader is known. */
  leaderId: number;
  /** The view with the higher commit index is the newer one. */
  commitIndex: number;
  voters: { nodeId: number; address: string }[];
}

/** Messages of peers.proto. */
export interface PeerRequestMessage {
  correlationId: number;
  apiKey: number;
  apiVersion: number;
  payload: Uint8Array;
  clusterId: string;
}

export interface PeerResponseMessage {
  correlationId: number;
  error: number;
  payload: Uint8Array;
}

export interface ClientBytesMessage {
  data?: Uint8Array;
  identity?: ClientIdentityMessage | null;
}

export interface ClientIdentityMessage {
  clusterId: string;
  principalType: string;
  principalName: string;
  groups?: readonly string[];
  tokenSubject?: string;
  address: string;
}

export interface SessionRequestMessage {
  correlationId: number;
  clusterId: string;
  secret: string;
  action: 'use' | 'check' | 'end';
}

export interface SessionResponseMessage {
  correlationId: number;
  session?: { user: string; groups: readonly string[]; tokenLifetimeMs: number; tokenSubject: string } | null;
}

export interface StatsRequestMessage {
  clusterId: string;
  historyOfTopic: string;
  withoutLists: boolean;
  seenEvents?: boolean;
  inPortions?: boolean;
  shareGroup?: string;
  chart?: { topic: string; isLong: boolean } | null;
}

/** Messages of replication.proto. */
export interface OpenFetchMessage {
  handle: number;
  topicId: string;
  partition: number;
  leaderEpoch: number;
  fetchOffset: number;
  lastFetchedEpoch: number;
  durableOffset: number;
  logStartOffset: number;
  dueOffset?: number;
}

export interface PositionMessage {
  handle: number;
  fetchOffset: number;
  durableOffset: number;
  logStartOffset: number;
  /** Set only for topics with a delivery delay. */
  dueOffset?: number;
}

export interface ElectionMessage {
  topicId: string;
  partition: number;
  leaderId: number;
  leaderEpoch: number;
  isPlanned: boolean;
}

export interface FollowerMessage {
  hello?: { clusterId: string; brokerId: number; brokerEpoch: number } | null;
  open?: OpenFetchMessage[];
  positions?: PositionMessage[];
  close?: number[];
  elections?: ElectionMessage[];
}
