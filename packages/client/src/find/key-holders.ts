/**
 * Finds the partitions that hold a key, and the bytes that it is stored as. Compaction removes a key's records only for a
 * tombstone that has the same bytes and is in the same partition.
 */
import type { Cluster } from '../cluster.ts';
import type { RecordHeader } from '../records.ts';
import { schemaHeaderNames } from '../schema-frame.ts';
import { KeySet, undecodedKeyReason, type RequestedKey } from './key-set.ts';
import { scanKeys, type KeyScan } from './scan-keys.ts';

export interface StoredKey {
  readonly partition: number;
  readonly key: Uint8Array;
  /** The header that names the key's schema, if the key does not start with a schema id. */
  readonly headers: readonly RecordHeader[];
}

export interface KeyHolders<Key> {
  /** A key that no partition holds has no entry. */
  readonly found: ReadonlyMap<Key, readonly StoredKey[]>;
  /** Whether any of the topic's keys was decoded with a schema. */
  readonly hasSchemaKeys: boolean;
  /** Set if some keys could not be compared, so that `found` may be incomplete. */
  readonly undecodedReason: string | null;
}

/**
 * Reads the partitions of one topic once, however many keys there are. A partition holds a key if it has a record with that key
 * and a value. Records of open transactions count, because they may yet be committed.
 */
export async function findKeyHolders<Key extends RequestedKey>(
  cluster: Cluster,
  scan: KeyScan,
  keys: readonly Key[],
): Promise<KeyHolders<Key>> {
  const keySet = new KeySet(keys);
  const found = new Map<Key, StoredKey[]>();
  let hasSchemaKeys = false;
  let undecodedReason: string | null = null;
  await scanKeys(cluster, scan, 'read_uncommitted', (record, json) => {
    const { partition, key, value } = record;
    if (key === null) return;
    hasSchemaKeys ||= json !== null;
    if (value === null) return;
    const matches = keySet.find(key, json);
    if (matches === undefined) {
      if (json === null) undecodedReason ??= undecodedKeyReason(record);
      return;
    }
    for (const match of matches) {
      const holders = found.getOrInsertComputed(match, () => []);
      if (holders.some((holder) => holder.partition === partition && Buffer.compare(holder.key, key) === 0)) continue;
      // The bytes are copied, because a view would keep its whole fetch response in memory.
      const headers = record.headers
        .filter((header) => header.key === schemaHeaderNames.key)
        .map((header) => ({ key: header.key, value: header.value && new Uint8Array(header.value) }));
      holders.push({ partition, key: new Uint8Array(key), headers });
    }
  });
  return { found, hasSchemaKeys, undecodedReason };
}
