/**
 * The default partitioners of Kafka's Java client and of librdkafka, which send most keys to different partitions.
 */
import { crc32 } from 'node:zlib';
import { partitionForKey } from './murmur2.ts';

export type PartitionerName = 'java' | 'librdkafka';

/** Returns null if the key does not determine the partition. */
type KeyPartitioner = (key: Uint8Array, partitionCount: number) => number | null;

export const keyPartitioners: Readonly<Record<PartitionerName, KeyPartitioner>> = {
  java: partitionForKey,
  // librdkafka's `consistent_random` treats an empty key like a missing one.
  librdkafka: (key, partitionCount) => (key.length === 0 ? null : crc32(key) % partitionCount),
};
