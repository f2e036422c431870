/**
 * What recovery found and repaired in one log. The broker uses it for metrics, and to report data loss when it registers.
 */
import type { KeptBatches } from '../files/kept-batches.ts';

export interface RecoveryReport {
  /** Batches were checked because the last shutdown was not clean. */
  wasUnclean: boolean;
  scannedBytes: number;
  /** The size of the records that were written again, because they may have been only in the page cache (B9). */
  rewrittenBytes: number;
  truncatedBytes: number;
  deletedSegments: number;
  rebuiltIndexes: number;
  /**
   * True if synced records below the recovery point were lost (B3). This replica must not be electable until it has fetched
   * them again.
   */
  lostDurableRecords: boolean;
  /**
   * True if the log was truncated at a corrupt batch that valid batches followed. A process crash cannot cause that and a power
   * loss rarely does, so the disk has probably lost synced data above the recovery point (B3).
   */
  wasCutInTheMiddle: boolean;
  /** The intact batches that were removed because they followed a torn write, or null if there were none. */
  kept: KeptBatches | null;
}

export function emptyReport(wasUnclean: boolean): RecoveryReport {
  return {
    wasUnclean,
    scannedBytes: 0,
    rewrittenBytes: 0,
    truncatedBytes: 0,
    deletedSegments: 0,
    rebuiltIndexes: 0,
    lostDurableRecords: false,
    wasCutInTheMiddle: false,
    kept: null,
  };
}
