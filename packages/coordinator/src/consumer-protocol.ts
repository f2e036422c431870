/**
 * Encodes and decodes the subscriptions and assignments that classic consumers embed in JoinGroup and SyncGroup: an int16
 * version followed by a body (Kafka's ConsumerProtocol).
 *
 * The subscribed topics determine which offsets may expire or be deleted. The rest is only read when a classic consumer is in a
 * KIP-848 group. Newer versions only append fields.
 */
import { limitTable } from '@jackdaw/base';
import {
  consumerProtocolAssignment,
  type ConsumerProtocolAssignment,
  consumerProtocolSubscription,
  type ConsumerProtocolSubscription,
  decodeBody,
  ElementBudget,
  encodeBody,
  MessageLimitError,
  ProtocolError,
  type Reader,
} from '@jackdaw/protocol';
import { withPrefix } from './record-prefix.ts';

/** The protocol type of consumers. The broker treats the metadata of all other types as opaque. */
export const consumerProtocolType = 'consumer';

/** The latest version that we understand. Newer ones are decoded as this version. */
const newestVersion = 3;

/** The maximum number of array elements to decode from the subscriptions and assignments of one group. */
export const maxEmbeddedElements = limitTable.classicGroupElements.value;

/** Returns the subscribed topics, or null if the subscription is malformed or too large. */
export function subscribedTopicsOf(metadata: Uint8Array, budget = new ElementBudget(maxEmbeddedElements)): string[] | null {
  return readVersioned(metadata, budget, (reader) => decodeBody(consumerProtocolSubscription, 0, reader).topics);
}

/** Returns the number of topics that a subscription declares, without decoding them. Returns 0 if it is malformed. */
export function subscribedTopicCountOf(metadata: Uint8Array): number {
  return Math.max(0, readVersioned(metadata, new ElementBudget(0), (reader) => reader.int32()) ?? 0);
}

export interface VersionedSubscription {
  readonly version: number;
  readonly subscription: ConsumerProtocolSubscription;
}

/** Decodes a subscription. Returns null if it is malformed or too large. */
export function subscriptionOf(
  metadata: Uint8Array,
  budget = new ElementBudget(maxEmbeddedElements),
): VersionedSubscription | null {
  return readVersioned(metadata, budget, (reader, version) => ({
    version,
    subscription: decodeBody(consumerProtocolSubscription, version, reader),
  }));
}

/** Decodes an assignment. Returns null if it is malformed or too large. Empty bytes mean an empty assignment. */
export function assignmentOf(
  bytes: Uint8Array,
  budget = new ElementBudget(maxEmbeddedElements),
): ConsumerProtocolAssignment | null {
  if (bytes.length === 0) return { assignedPartitions: [], userData: null };
  return readVersioned(bytes, budget, (reader, version) => decodeBody(consumerProtocolAssignment, version, reader));
}

export function assignmentBytes(
  version: number,
  assignedPartitions: ConsumerProtocolAssignment['assignedPartitions'],
): Uint8Array {
  return withPrefix(version, encodeBody(consumerProtocolAssignment, version, { assignedPartitions, userData: null }));
}

function readVersioned<Value>(
  bytes: Uint8Array,
  budget: ElementBudget,
  read: (reader: Reader, version: number) => Value,
): Value | null {
  try {
    return budget.decode(bytes, (reader) => {
      const version = reader.int16();
      return version < 0 ? null : read(reader, Math.min(version, newestVersion));
    });
  } catch (error) {
    if (error instanceof ProtocolError || error instanceof MessageLimitError) return null;
    throw error;
  }
}
