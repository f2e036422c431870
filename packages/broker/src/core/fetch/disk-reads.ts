/**
 * Limits the disk reads that fetches have in progress. Waiting reads are started round-robin by user.
 *
 * The event loop verifies every batch that it reads, and reads that finish together are handled in the same turn. Without a
 * limit, one user's consumers could fill the thread pool's queue and make each turn last seconds.
 */
import { FairSemaphore } from '@jackdaw/base';
import { withPermit } from '../../runtime/time/permits.ts';

export const maxDiskReadBytesInProgress = 12 * 1024 * 1024;
/**
 * The most that one read counts toward `maxDiskReadBytesInProgress`. The same amount is reserved for users who have no read in
 * progress.
 */
const maxCountedBytes = 4 * 1024 * 1024;
/** The least that one read counts toward `maxDiskReadBytesInProgress`, because finding its first batch also takes I/O. */
const minCountedBytes = 256 * 1024;

export class DiskReads {
  readonly #semaphore = new FairSemaphore(maxDiskReadBytesInProgress, { reserve: maxCountedBytes });

  /** Calls `read` once the limit on disk reads admits it. The partition's state may have changed during the wait. */
  run<T>(user: string, maxBytes: number, read: () => T | Promise<T>): Promise<T> {
    const bytes = Math.max(minCountedBytes, Math.min(maxBytes, maxCountedBytes));
    return withPermit(this.#semaphore, { owner: user, amount: bytes }, read);
  }
}
