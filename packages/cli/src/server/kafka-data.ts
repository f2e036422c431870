/**
 * Keeps a node out of the data directories of an Apache Kafka node. The partitions look alike, but Jackdaw cannot read Kafka's
 * metadata, so it would treat them all as strays.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BrokerConfig } from '@jackdaw/broker';
import { CommandError } from '../failure.ts';

/** Call this before anything is written. */
export function expectNoKafkaData({ logDirs, metadataLogDir }: BrokerConfig): void {
  if (existsSync(join(metadataLogDir, 'raft'))) return;
  const directory = [...logDirs, metadataLogDir].find(hasKafkaRunIn);
  if (directory === undefined) return;
  throw new CommandError('KAFKA_DATA', `${directory} holds the data of Apache Kafka, which Jackdaw cannot use; it is unchanged`, {
    hint:
      'use an empty directory or a new volume. To keep the records, copy them from the running Kafka cluster: see "Migration" ' +
      'in the manual (docs/operate/migration.md)',
  });
}

/** A directory that Kafka's storage tool has only formatted holds no data, and Jackdaw can use it. */
function hasKafkaRunIn(directory: string): boolean {
  const names = readable(() => readdirSync(directory), []);
  if (names.includes('last-registration.json')) return false;
  const metadata = readable(() => readdirSync(join(directory, '__cluster_metadata-0')), []);
  if (metadata.some((name) => name.endsWith('.log'))) return true;
  // With ZooKeeper or with metadata.log.dir, the sign is the date that Java writes into a properties file.
  const identity = readable(() => readFileSync(join(directory, 'meta.properties'), 'latin1'), '');
  return /^#\w{3} \w{3} \d\d /m.test(identity) && names.some((name) => name.endsWith('-checkpoint'));
}

/** The broker reports an unusable directory when it opens it. */
function readable<T>(read: () => T, otherwise: T): T {
  try {
    return read();
  } catch {
    return otherwise;
  }
}
