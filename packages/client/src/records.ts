/**
 * The record types of the producer and consumer APIs.
 *
 * Keys and values are bytes; the producer also accepts strings and encodes them as UTF-8. A null value is a tombstone, which is
 * different from an empty value.
 */

export interface RecordHeader {
  readonly key: string;
  readonly value: Uint8Array | null;
}

/** One record to produce. */
export interface ProducerRecord {
  readonly topic: string;
  /** By default, chosen by the key's hash, or by the sticky partitioner if the key is null. */
  readonly partition?: number | undefined;
  readonly key?: Uint8Array | string | null;
  readonly value: Uint8Array | string | null;
  readonly headers?: readonly { readonly key: string; readonly value: Uint8Array | string | null }[];
  /** Milliseconds since the Unix epoch. Defaults to the current time. */
  readonly timestamp?: number | undefined;
}

/** The partition and offset at which a record was written. */
export interface Delivery {
  readonly topic: string;
  readonly partition: number;
  /** -1 with acks=0, because the broker sends no response. */
  readonly offset: number;
  /** The record's timestamp, or the broker's time if the topic uses LogAppendTime. */
  readonly timestamp: number;
}

/** Receives the outcome of one record. Exactly one method is called, possibly before `dispatch` returns. Neither may throw. */
export interface DeliveryListener {
  resolve(delivery: Delivery): void;
  reject(error: Error): void;
}

/** One record that was consumed. */
export interface ConsumedRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly timestampType: 'CreateTime' | 'LogAppendTime';
  readonly leaderEpoch: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly RecordHeader[];
  /** For share groups: how many times the record has been delivered, including this time. */
  readonly deliveryCount?: number;
  /** Set by `withStatuses` if the record is not committed. */
  readonly status?: RecordStatus;
}

/** An `unstable` record is in an open transaction or follows one, so read_committed consumers do not see it yet. */
export type RecordStatus = 'aborted' | 'unstable';

/** A partition of a topic. */
export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** Returns a `Map` key for a partition. It is unambiguous because topic names cannot contain a slash. */
export function partitionKey(topic: string, partition: number): string {
  return `${topic}/${partition}`;
}
