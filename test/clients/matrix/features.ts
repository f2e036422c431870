/**
 * The features tested with every client library. Each driver implements these descriptions, so that a matrix row means the same
 * in every language. Topics have three replicas.
 */
import type { Feature } from './client.ts';

const codec = (name: string): Feature => ({ name, title: name, meaning: `the same, compressed with ${name}` });

export const plainFeatures: readonly Feature[] = [
  {
    name: 'records',
    title: 'produce and consume',
    meaning: 'writes 100 records with acks=all to a topic with three partitions, and reads each once',
  },
  codec('gzip'),
  codec('snappy'),
  codec('lz4'),
  codec('zstd'),
  {
    name: 'headers',
    title: 'headers and timestamps',
    meaning: 'repeated, empty and null headers, a custom timestamp and a tombstone are read back unchanged',
  },
  { name: 'idempotence', title: 'idempotent producer', meaning: 'produce and consume with an idempotent producer' },
  {
    name: 'transactions',
    title: 'transactions',
    meaning:
      "one transaction with a record and a group's offset is aborted, one is committed, and one is fenced by a new producer " +
      'with the same id; read_committed returns only what was committed',
  },
  {
    name: 'groups',
    title: 'consumer groups',
    meaning:
      'one member reads four partitions, another joins and leaves, the first commits and closes, and a new member reads the rest',
  },
  { name: 'times', title: 'offsets by time', meaning: 'the first offset at or after a time, the first and the last offset' },
  {
    name: 'topic-admin',
    title: 'administration of topics',
    meaning: 'creates, lists, configures, extends and deletes a topic',
  },
  {
    name: 'group-admin',
    title: 'administration of groups',
    meaning: 'lists a group, describes it with its member and offsets, and deletes it',
  },
  {
    name: 'delete-records',
    title: 'delete records',
    meaning: 'deletes the records before an offset; reading starts after them',
  },
];

/** Tested only with clients that support server-side assignment (KIP-848). */
export const assignedGroups: Feature = {
  name: 'assigned-groups',
  title: 'consumer groups of the new protocol',
  meaning: 'the same as “consumer groups”, with `group.protocol=consumer` (KIP-848)',
};

/** The features that `--quick` tests. */
export const quickFeatures: ReadonlySet<string> = new Set(['records', 'headers', 'groups']);
