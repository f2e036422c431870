/**
 * Read-only views of the image for API handlers: broker addresses and partition states, as in a Metadata response (Kafka's
 * `KRaftMetadataCache`).
 */

import type { LeaderEpoch, NodeId } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { MetadataImage } from '../image.ts';
import type { BrokerRegistration } from '../image-parts.ts';
import { directoryIds, directoryOf, type PartitionRegistration } from '../partition-registration.ts';
import { noLeader } from '../records.ts';

export interface BrokerAddress {
  readonly brokerId: NodeId;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
}

export interface PartitionStatus {
  /** NONE, LEADER_NOT_AVAILABLE, or LISTENER_NOT_FOUND when the leader does not have the listener. */
  readonly errorCode: ErrorCode;
  /** −1 with LEADER_NOT_AVAILABLE. */
  readonly leaderId: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  readonly replicas: readonly NodeId[];
  readonly isr: readonly NodeId[];
  /** Replicas on brokers that are unknown, fenced, without the listener, or on a failed directory. */
  readonly offlineReplicas: readonly NodeId[];
}

/** The brokers that are not fenced and have the listener, by id. */
export function aliveBrokers(image: MetadataImage, listenerName: string): BrokerAddress[] {
  const addresses: BrokerAddress[] = [];
  for (const broker of image.brokers.values()) {
    const address = addressOf(broker, listenerName);
    if (address !== null && !broker.fenced) addresses.push(address);
  }
  return addresses.toSorted((a, b) => a.brokerId - b.brokerId);
}

/**
 * The pseudo-listener for connections tunneled over inter-broker links, on which brokers are addressed by id. It is not a legal
 * listener name, so it cannot clash with a configured one.
 */
export const linkListenerName = '(link)';
const linkHostPrefix = 'broker-';

/** Returns the broker id encoded in a link host name, or null for any other host. */
export function brokerOfLink(host: string): NodeId | null {
  return host.startsWith(linkHostPrefix) ? Number(host.slice(linkHostPrefix.length)) : null;
}

/** Returns the broker's address on the listener, even if it is fenced, or null if it has no such listener. */
export function addressOf(broker: BrokerRegistration, listenerName: string): BrokerAddress | null {
  if (listenerName === linkListenerName) {
    return { brokerId: broker.brokerId, host: `${linkHostPrefix}${broker.brokerId}`, port: 1, rack: broker.rack };
  }
  const endpoint = broker.endPoints.find(({ name }) => name === listenerName);
  return endpoint === undefined
    ? null
    : { brokerId: broker.brokerId, host: endpoint.host, port: endpoint.port, rack: broker.rack };
}

/** Returns the partition's state as seen by a client connected to `listenerName`. */
export function partitionStatus(
  image: MetadataImage,
  registration: PartitionRegistration,
  listenerName: string,
): PartitionStatus {
  const { leader, leaderEpoch, replicas, isr } = registration;
  const offlineReplicas = replicas.filter((id) => isReplicaOffline(image, registration, { brokerId: id, listenerName }));
  const errorCode = leaderError(image, leader, listenerName);
  const leaderId = errorCode === ErrorCode.NONE ? leader : noLeader;
  return { errorCode, leaderId, leaderEpoch, replicas, isr, offlineReplicas };
}

export function isReplicaOffline(
  image: MetadataImage,
  registration: PartitionRegistration,
  { brokerId, listenerName }: { brokerId: NodeId; listenerName: string },
): boolean {
  const broker = image.brokers.get(brokerId);
  if (broker === undefined || broker.fenced || addressOf(broker, listenerName) === null) return true;
  return !isDirectoryOnline(broker, directoryOf(registration, brokerId));
}

/** Whether the directory is not known to have failed. Unassigned and migrating directories count as online. */
export function isDirectoryOnline(broker: BrokerRegistration, directory: string | null): boolean {
  if (directory === directoryIds.lost) return false;
  if (directory === null || directory === directoryIds.unassigned || directory === directoryIds.migrating) return true;
  return broker.logDirs.length === 0 || broker.logDirs.includes(directory);
}

function leaderError(image: MetadataImage, leader: NodeId, listenerName: string): ErrorCode {
  const broker = image.brokers.get(leader);
  if (broker === undefined || broker.fenced) return ErrorCode.LEADER_NOT_AVAILABLE;
  return addressOf(broker, listenerName) === null ? ErrorCode.LISTENER_NOT_FOUND : ErrorCode.NONE;
}
