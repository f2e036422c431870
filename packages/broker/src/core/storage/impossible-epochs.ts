/**
 * Checks at startup that no log ends in a leader epoch that this broker had not heard of when it stopped (B3).
 *
 * A batch's CRC does not cover its leader epoch, so after a crash the last epoch in a log may be corrupt without anything showing
 * it. Suppose that uncommitted batches appear to have the epoch of the batches that replaced them on the other replicas. The logs
 * would then seem to match, and this replica would serve the wrong records. A node stores metadata before it acts on it, so it
 * cannot have written an epoch above the one in its own copy of the metadata.
 */
import { parsePartitionDirectory, setAsideFromEpoch, type LogManager } from '@jackdaw/log';
import type { QuorumDriver } from '../quorum/quorum-driver.ts';
import { latestStoredImage } from '../quorum/stored-image.ts';

export interface EpochCheck {
  /** The metadata log as the last run left it, so the quorum must not have started. */
  readonly metadata: QuorumDriver['storage'];
  /** Called before a log is truncated. */
  readonly onDamage: () => void;
}

/** Treats the batches with an impossible epoch as corrupt. Rejects with StorageError. */
export async function removeImpossibleEpochs(logs: LogManager, { metadata, onDamage }: EpochCheck): Promise<void> {
  const suspects = [...logs.logs()].filter((log) => !log.isOffline && log.current.unconfirmedRaises.length > 0);
  if (suspects.length === 0) return;
  const image = latestStoredImage(metadata);
  for (const log of suspects) {
    const state = image.partition(log.topicId, parsePartitionDirectory(log.name)?.partition ?? -1);
    // A sole replica has no other log to diverge from. Its epochs are repaired in place if they are ahead of the metadata.
    if (state === null || state.replicas.length === 1) continue;
    const raise = log.current.unconfirmedRaises.find(({ epoch }) => epoch > state.leaderEpoch);
    if (raise === undefined || raise.baseOffset >= log.logEndOffset) continue;
    onDamage();
    logs.reportDamagedFile({
      path: log.directory,
      problem: `offset ${raise.baseOffset} has epoch ${raise.epoch}, but this broker had only seen epoch ${state.leaderEpoch}`,
      consequence: 'the batches from there on are set aside, and the replica must catch up before it can lead',
    });
    await setAsideFromEpoch(log, raise);
  }
}
