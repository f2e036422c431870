/** Promises for a `FairSemaphore` whose requests wait without a timeout and are never denied. */
import { assert, type Denial, type FairSemaphore, type Permit, type PermitRequest } from '@jackdaw/base';

type WaitingRequest = Omit<PermitRequest, 'timeout'>;

export async function acquirePermit(semaphore: FairSemaphore, request: WaitingRequest): Promise<Permit> {
  const permit = await new Promise<Permit | Denial>((resolve) => semaphore.acquire(request, resolve));
  assert(typeof permit !== 'string', 'a semaphore without maxWaiting grants every request');
  return permit;
}

/** Runs `work` while it holds a permit. */
export async function withPermit<T>(semaphore: FairSemaphore, request: WaitingRequest, work: () => T | Promise<T>): Promise<T> {
  const permit = await acquirePermit(semaphore, request);
  try {
    return await work();
  } finally {
    permit.release();
  }
}
