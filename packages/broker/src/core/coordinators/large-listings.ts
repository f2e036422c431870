/**
 * Lets one request at a time build a response from a large part of the coordinators' state.
 *
 * Idle groups and transactional ids are compact, but a response has an object for each. It is built in time slices, so without
 * this, many such requests would hold their objects at once.
 */
import { FairSemaphore, type Denial, type Permit } from '@jackdaw/base';

/** A listing of fewer entries does not wait. */
const largeListingEntries = 10_000;

export class LargeListings {
  readonly #semaphore = new FairSemaphore(1);

  /** Runs `list`, which visits up to `entries` groups, offsets or transactional ids. */
  async run<T>(owner: string, entries: number, list: () => Promise<T>): Promise<T> {
    if (entries < largeListingEntries) return await list();
    const permit = await new Promise<Permit | Denial>((resolve) => this.#semaphore.acquire({ owner, amount: 1 }, resolve));
    try {
      return await list();
    } finally {
      if (typeof permit !== 'string') permit.release();
    }
  }
}
