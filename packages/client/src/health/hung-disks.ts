/** Tells a hung disk from a busy one, from a broker's reports of how long its disks have made no progress. */
import type { Clock, Timers } from '@jackdaw/base';
import { hungDiskMs } from '@jackdaw/metadata';
import type { DiskStall } from '@jackdaw/protocol';
import { sleepUnlessAborted } from '../sleep.ts';
import type { SickBroker } from '../admin/sick-brokers.ts';

const firstPollDelayMs = 20;
const maxPollDelayMs = 250;

/** Polls until the broker's disks have made progress or one counts as hung. `probe` returns null if there is no response. */
export async function findHungDisk(
  brokerId: number,
  probe: () => Promise<DiskStall | null>,
  { clock, scheduler }: { readonly clock: Clock; readonly scheduler: Timers },
): Promise<SickBroker | null> {
  for (let waitedMs = 0; ;) {
    const stall = await probe();
    // Without progress, the stall would be as long as the wait. Halving allows for the two sides' timers.
    if (stall === null || stall.stalledMs <= waitedMs / 2) return null;
    if (stall.stalledMs >= hungDiskMs) return withHungDisk(brokerId, stall.stalledDirectory, clock.wallMs() - stall.stalledMs);
    const delayMs = Math.min(firstPollDelayMs + waitedMs, maxPollDelayMs);
    await sleepUnlessAborted(scheduler, delayMs, undefined);
    waitedMs += delayMs;
  }
}

export function withHungDisk(brokerId: number, directory: string, sinceMs: number): SickBroker {
  const detail = directory === '' ? 'a disk hangs' : `the disk of ${directory} hangs`;
  return { brokerId, isSidelined: false, reason: 'disk', detail, sinceMs };
}
