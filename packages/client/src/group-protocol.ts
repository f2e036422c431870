/**
 * Encodes the subscriptions and assignments that members of a classic group exchange through their coordinator.
 *
 * Each is an int16 version followed by a body (Kafka's `ConsumerProtocol`). This client writes version 0, which every client
 * can read.
 */
import {
  consumerProtocolAssignment,
  consumerProtocolSubscription,
  decodeBody,
  ElementBudget,
  encodeBody,
  ErrorCode,
} from '@jackdaw/protocol';
import { KafkaError } from './errors.ts';
import type { TopicPartition } from './records.ts';

/**
 * The most elements that are decoded from an assignment. A limit is needed because other group members write these bytes, and the
 * console and the gateway decode them inside the broker's process.
 */
export const maxAssignmentElements = 50_000;
export const maxSubscriptionElements = 100_000;
const nameLengthPerElement = 128;

export function encodeSubscription(topics: readonly string[]): Uint8Array {
  return withVersion0(encodeBody(consumerProtocolSubscription, 0, { topics: [...topics].sort(), userData: null }));
}

/** Returns the topics of a subscription of any version. Later versions only append fields. */
export function decodeSubscription(bytes: Uint8Array, budget = new ElementBudget(maxSubscriptionElements)): string[] {
  if (bytes.length < 2) return [];
  return withinLimit('subscriptions', budget, () => {
    return budget.decode(bytes.subarray(2), (reader) => decodeBody(consumerProtocolSubscription, 0, reader)).topics;
  });
}

/** Decodes a member's assignment of any version. It is empty during a rebalance. */
export function readAssignment(bytes: Uint8Array, budget = new ElementBudget(maxAssignmentElements)): TopicPartition[] {
  if (bytes.length < 2) return [];
  return withinLimit('assignments', budget, () => {
    const body = budget.decode(bytes.subarray(2), (reader) => decodeBody(consumerProtocolAssignment, 0, reader));
    return body.assignedPartitions.flatMap(({ topic, partitions }) => {
      // Charge a long topic name to the budget once per partition, because callers repeat the name for each partition, in map
      // keys and in JSON.
      budget.add(partitions.length * Math.floor(JSON.stringify(topic).length / nameLengthPerElement));
      return partitions.map((partition) => ({ topic, partition }));
    });
  });
}

function withinLimit<Value>(what: string, budget: ElementBudget, decode: () => Value): Value {
  try {
    return decode();
  } catch (error) {
    if (!budget.isExceeded) throw error;
    throw new KafkaError(
      ErrorCode.POLICY_VIOLATION,
      `the group's ${what} have at least ${budget.usedElements} elements (topics and partitions), but the limit is ` +
        `${budget.maxElements}: use a Kafka client for this group, or split it`,
    );
  }
}

export function encodeAssignment(partitions: readonly TopicPartition[]): Uint8Array {
  const topics = new Map<string, number[]>();
  for (const { topic, partition } of partitions) {
    const list = topics.get(topic) ?? [];
    list.push(partition);
    topics.set(topic, list);
  }
  const assignedPartitions = [...topics].map(([topic, list]) => ({ topic, partitions: list }));
  return withVersion0(encodeBody(consumerProtocolAssignment, 0, { assignedPartitions, userData: null }));
}

function withVersion0(body: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(body.length + 2);
  bytes.set(body, 2);
  return bytes;
}
