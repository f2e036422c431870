/**
 * Timers for durations that users choose. Node's own fire at once if the delay is above 24 days, whereas these take any delay.
 */
import { sleepUnlessAborted, systemClientPlatform } from '@jackdaw/client';

export const timers = systemClientPlatform.scheduler;

/** Rejects with an AbortError as soon as the signal is aborted. */
export function sleep(delayMs: number, signal?: AbortSignal): Promise<void> {
  return sleepUnlessAborted(timers, delayMs, signal);
}
