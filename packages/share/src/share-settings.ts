/** The group configs that apply to a share partition. They are read on each use, because they can change. */
import { exponentialBackoffMs } from '@jackdaw/base';

export interface ShareSettings {
  readonly recordLockDurationMs: number;
  /** A record that is released after this many deliveries is archived. */
  readonly deliveryCountLimit: number;
  /** The maximum number of records in flight. Waiting records do not count. */
  readonly partitionMaxRecordLocks: number;
  /** Whether members may renew their locks (KIP-1222). */
  readonly isRenewEnabled: boolean;
  /** If true, no records are acquired. */
  readonly isPaused: boolean;
  readonly releaseBackoffMode: 'off' | 'fixed' | 'exponential';
  readonly releaseBackoffMs: number;
  readonly releaseBackoffMaxMs: number;
  /**
   * Whether rejected records, and those that reach the delivery limit, are written to a dead-letter topic before they are
   * archived (KIP-1191).
   */
  readonly hasDeadLetters: boolean;
}

/** Returns the backoff before a released record is redelivered. */
export function releaseDelayMs(settings: ShareSettings, deliveryCount: number): number {
  const { releaseBackoffMode: mode, releaseBackoffMs, releaseBackoffMaxMs } = settings;
  if (mode === 'off') return 0;
  const retries = mode === 'fixed' ? 0 : Math.max(0, deliveryCount - 1);
  return exponentialBackoffMs(releaseBackoffMs, Math.max(releaseBackoffMs, releaseBackoffMaxMs), retries);
}
