/**
 * Limits the password and token checks in progress on an HTTP port.
 *
 * A failed check keeps its slot during the failure delay, so this also limits the rate of guesses. Slots are granted round-robin
 * by client address, so that a flood of bad logins does not lock other clients out.
 */
import { FairSemaphore, type Denial, type Ledger, type Permit } from '@jackdaw/base';
import { unavailable } from '@jackdaw/http';

const maxChecks = 8;

/**
 * Runs a login check once a slot is free. `source` is usually the client's address. Rejects with status 503 if the queue is full
 * and this source has the most waiting checks.
 */
export type LoginCheckRunner = <T>(source: string, check: () => Promise<T>) => Promise<T>;

/**
 * Creates the runner for one HTTP port. Its queue has room for one check per connection, so it can fill up only if clients
 * disconnect while their checks are waiting.
 */
export function loginCheckRunner(connections: Pick<Ledger, 'capacity'>): LoginCheckRunner {
  const slots = new FairSemaphore(maxChecks, {
    get maxWaiting() {
      return connections.capacity;
    },
  });
  return async (owner, check) => {
    const permit = await new Promise<Permit | Denial>((resolve) => slots.acquire({ owner, amount: 1 }, resolve));
    if (typeof permit === 'string') {
      throw unavailable(`more than ${connections.capacity} password or token checks are queued; try again`);
    }
    try {
      return await check();
    } finally {
      permit.release();
    }
  };
}
