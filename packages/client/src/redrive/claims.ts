/**
 * Decides between clients that retry or remove the same dead job at the same time. A retry writes to the job topic and a removal
 * to the redrive log, so both could otherwise succeed, and a job that was reported as removed would run.
 *
 * Each client first appends a claim to the redrive log, and the earliest claim goes first. The others wait until the dead letter
 * is handled, or until that claim is released or has expired.
 */
import { randomUUID } from 'node:crypto';
import { sleepUnlessAborted } from '../sleep.ts';
import type { DeadLetterTopic } from './dead-letter-topic.ts';
import type { Claim } from './redrive-log.ts';
import { writeEntry, type SendRecord } from './redrive.ts';

/** How long the claim of a client that has stopped holds up the others. */
const claimTimeoutMs = 15_000;
const pollIntervalMs = 50;

/** Runs `change` in this client's turn. Resolves to false without running it if another client has handled the dead letter. */
export async function withClaim(
  { log, reader: { cluster } }: DeadLetterTopic,
  { partition, offset }: Pick<Claim, 'partition' | 'offset'>,
  send: SendRecord,
  change: () => Promise<boolean>,
): Promise<boolean> {
  const { clock, scheduler } = cluster.options.platform;
  const claim = { partition, offset, id: randomUUID(), isReleased: false };
  await log.createTopic(cluster);
  await writeEntry(log.claimEntryOf(claim), send);
  try {
    // The other client's clock may be ahead, so the wait has a limit of its own.
    for (const deadlineMs = clock.monotonicMs() + claimTimeoutMs; clock.monotonicMs() < deadlineMs;) {
      await log.refresh();
      if (log.isHandled(partition, offset)) return false;
      const first = log.firstClaimOf(claim, clock.wallMs() - claimTimeoutMs);
      if (first === undefined || first.id === claim.id) break;
      await sleepUnlessAborted(scheduler, pollIntervalMs, undefined);
    }
    return await change();
  } finally {
    // If the release fails too, the claim expires.
    if (!log.isHandled(partition, offset)) await send(log.claimEntryOf({ ...claim, isReleased: true })).catch(() => undefined);
  }
}
