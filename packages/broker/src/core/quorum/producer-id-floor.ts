/**
 * Keeps a node that may have lost metadata from allocating producer ids again (C4). Partitions remember the old producers, and
 * would acknowledge and discard a new producer's batches as duplicates.
 *
 * Nothing shows how far the lost allocations went, so the node skips to an id that is derived from the wall clock. That is beyond
 * any id that was counted up from 0, or from the floor after an earlier loss. The floor is stored in the quorum's database,
 * because the node may restart before it allocates a block. Older releases ignore the key.
 */
import { Buffer } from 'node:buffer';
import type { Database } from '../../runtime/database/database.ts';
import { sealedDatabase } from '../../runtime/database/sealed-database.ts';
import { hardKey } from './raft-store.ts';

const floorKey = 'min-producer-id';
/**
 * The producer id floor grows by this much per millisecond of wall-clock time, which is far faster than a cluster allocates ids.
 */
const idsPerMs = 100;
/** Leaves half of the safe integers for allocation, even if the clock is far ahead. */
const maxFloor = 2 ** 52;

export interface FloorContext {
  /** Whether this node has partition logs. With an empty database, they show that the metadata was removed. */
  readonly hasLogs: boolean;
  readonly wallMs: number;
}

/**
 * Returns the lowest producer id that this node may allocate, after raising it if metadata may have been lost. Call this before
 * anything else is written, because that removes the evidence. Rejects with StorageError.
 */
export async function loadProducerIdFloor(database: Database, { hasLogs, wallMs }: FloorContext): Promise<number> {
  const db = sealedDatabase(database);
  const stored = Number((await db.get(floorKey))?.toString() ?? 0);
  const isRecreated = hasLogs && (await db.get(hardKey)) === undefined;
  if (!isRecreated && database.mayHaveLostWrites !== true) return stored;
  const floor = Math.max(stored, producerIdFloorAt(wallMs));
  await db.write([{ type: 'put', key: floorKey, value: Buffer.from(String(floor)) }], true);
  return floor;
}

/** Returns an id above all that a cluster can have allocated by this time. */
export function producerIdFloorAt(wallMs: number): number {
  return Math.min(maxFloor, Math.floor(wallMs) * idsPerMs);
}
