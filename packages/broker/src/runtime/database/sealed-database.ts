/**
 * Wraps a database so that every value carries a checksum. A read returns exactly what was written, or fails as corrupt (E2,
 * B3).
 *
 * LevelDB checksums its table blocks but verifies them neither on reads nor during compaction, and `level` has no option for
 * that. A flipped bit could otherwise change a topic, a replica or a vote on this node alone. level-tables.ts verifies the
 * tables at startup; this layer catches corruption that an earlier compaction rewrote. The checksum also covers the key, so
 * that a value cannot be mistaken for another key's.
 *
 * A stored value is a 4-byte big-endian CRC-32C of the key and the value, followed by the value.
 */
import { Buffer } from 'node:buffer';
import { StorageError } from '@jackdaw/log';
import { crc32c } from '@jackdaw/protocol';
import type { Database } from './database.ts';

export const sealBytes = 4;

/** Adds and verifies checksums transparently. Reads reject with a `corrupt` StorageError on a mismatch. */
export function sealedDatabase(db: Database): Database {
  return {
    get: async (key) => {
      const stored = await db.get(key);
      return stored === undefined ? undefined : unsealed(key, stored);
    },
    entries: async (from, to) => (await db.entries(from, to)).map(([key, stored]) => [key, unsealed(key, stored)]),
    write: (operations, isSynced) =>
      db.write(
        operations.map((operation) =>
          operation.type === 'put' ? { ...operation, value: sealed(operation.key, operation.value) } : operation,
        ),
        isSynced,
      ),
    close: () => db.close(),
  };
}

/** Returns a copy of the value with its checksum prepended. */
export function sealed(key: string, value: Uint8Array): Buffer {
  const stored = Buffer.allocUnsafe(sealBytes + value.length);
  stored.writeUInt32BE(checksumOf(key, value));
  stored.set(value, sealBytes);
  return stored;
}

function unsealed(key: string, stored: Buffer): Buffer {
  const value = stored.subarray(sealBytes);
  if (stored.length < sealBytes || stored.readUInt32BE() !== checksumOf(key, value))
    throw new StorageError('corrupt', 'raft', `the quorum's database is corrupt: checksum mismatch for ${JSON.stringify(key)}`);
  return value;
}

function checksumOf(key: string, value: Uint8Array): number {
  return crc32c(value, 0, value.length, crc32c(Buffer.from(key)));
}
