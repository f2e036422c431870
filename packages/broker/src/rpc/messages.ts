/**
 * The messages between brokers as proto-loader gives them: controller.proto, peers.proto and replication.proto. Raft's frames are
 * in quorum/raft-codec.ts, the pushes of replication in replica/push-codec.ts.
 */

/** Messages of controller.proto, as proto-loader gives them. */
export interface ControllerRequestMessage {
  correlationId: number;
  apiKey: number;
  apiVersion: number;
  payload: Uint8Array;
  clusterId: string;
  brokerId: number;
  brokerEpoch: number;
  /** Empty where the broker asks for itself. */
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
  clusterId: string;
}

export interface PingResponseMessage {
  clusterId: string;
  nodeId: number;
  incarnationId: string;
  /** Absent from nodes of 0.1.0. */
  features?: { name: string; minSupportedVersion: number; maxSupportedVersion: number }[];
  isController?: boolean;
  /** Of the directory that the node's vote lives in. */
  directoryId?: string;
  /** As in the files meta.properties: Kafka's tools know a controller by one of these. */
  logDirectoryIds?: string[];
  quorum?: QuorumView | null;
}

/** The quorum as a node knows it. */
export interface QuorumView {
  /** −1 for nobody. */
  leaderId: number;
  /** Of two views, that with the higher one is newer. */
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
  address: string;
}

export interface StatsRequestMessage {
  clusterId: string;
  historyOfTopic: string;
  withoutLists: boolean;
  seenEvents?: boolean;
  inPortions?: boolean;
  shareGroup?: string;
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
  /** Only of delayed topics. */
  dueOffset?: number;
}

export interface FollowerMessage {
  hello?: { clusterId: string; brokerId: number; brokerEpoch: number } | null;
  open?: OpenFetchMessage[];
  positions?: PositionMessage[];
  close?: number[];
}
