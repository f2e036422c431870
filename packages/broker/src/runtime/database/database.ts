/**
 * The key-value store behind RaftStore. It is LevelDB in production (level-database.ts), and an in-memory store with simulated
 * power failures in the simulator. A batch is atomic, and with `isSynced` it is durable when the promise resolves.
 */
import type { Buffer } from 'node:buffer';

export type DatabaseOperation =
  | { readonly type: 'put'; readonly key: string; readonly value: Buffer }
  | { readonly type: 'del'; readonly key: string };

export interface Database {
  /**
   * True if it could not be verified at opening that the database still has all of its synced writes. After the next synced
   * write, the database counts as complete again.
   */
  readonly mayHaveLostWrites?: boolean;
  get(key: string): Promise<Buffer | undefined>;
  /** Returns all entries with `from` ≤ key < `to`, in key order. */
  entries(from: string, to: string): Promise<[key: string, value: Buffer][]>;
  /** Applies the operations atomically. Rejects if the disk fails, and the caller must then stop (B9). */
  write(operations: readonly DatabaseOperation[], isSynced: boolean): Promise<void>;
  close(): Promise<void>;
}
