/**
 * Remembers that the quorum's database lost its sync mark, and so may have lost synced entries unnoticed (sync-mark.ts). Raft
 * then restricts this node's vote until it has caught up with a leader (unverified-log.ts in the raft package).
 *
 * The state is stored in the database, because the next synced write creates a new mark. The key is absent in the database of an
 * older release, which never had a mark. An upgrade therefore does not need every voter. Older releases ignore the key.
 */
import { Buffer } from 'node:buffer';
import type { Database } from '../../runtime/database/database.ts';
import { sealedDatabase } from '../../runtime/database/sealed-database.ts';

const stateKey = 'log-verification';

export class LogVerification {
  readonly #db: Database;
  #isPending: boolean;

  private constructor(db: Database, isPending: boolean) {
    this.#db = db;
    this.#isPending = isPending;
  }

  /** Call this before the first synced write, which also makes this state durable. Rejects with StorageError. */
  static async load(database: Database): Promise<LogVerification> {
    const db = sealedDatabase(database);
    if (database.mayHaveLostWrites === undefined) return new LogVerification(db, false);
    const stored = (await db.get(stateKey))?.toString();
    const verification = new LogVerification(db, stored === 'pending' || (stored !== undefined && database.mayHaveLostWrites));
    if (stored === undefined || verification.isPending) await verification.#store();
    return verification;
  }

  get isPending(): boolean {
    return this.#isPending;
  }

  /** Records that the log has been verified. Rejects if the disk fails. */
  async complete(): Promise<void> {
    this.#isPending = false;
    await this.#store();
  }

  /**
   * Stores the state without an fsync. A synced write would create a new sync mark before producer-id-floor.ts has acted on the
   * missing one.
   */
  async #store(): Promise<void> {
    await this.#db.write([{ type: 'put', key: stateKey, value: Buffer.from(this.#isPending ? 'pending' : 'verified') }], false);
  }
}

/** Explains why a node with an unverified log is not ready. */
export function describeUnverifiedLog(directory: string, voterCount: number): string {
  const problem = `the sync mark in ${directory} was missing or damaged, so this node may have lost metadata`;
  if (voterCount === 1) return problem;
  return (
    `${problem}: it waits to catch up with the quorum's leader, and votes only after comparing its log with the other voters'. ` +
    'If no leader appears, start every voter. If one is gone for good, see "Recover a lost quorum" in the manual'
  );
}
