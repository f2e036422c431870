/**
 * Decides what it means that a log's valid batches end before its files do, and what becomes of the rest (B2, B3).
 *
 * `cut-log.ts` collects the evidence before it changes any file, and then carries out the verdict. Either mistake is costly.
 * Damage that passes for a crash lets a replica lead without acknowledged records. A crash that passes for damage costs the
 * broker its eligibility for every partition.
 */

/** Why the scan cannot go on. */
export type Finding =
  /** The next batch is invalid in a way that an interrupted write can explain. */
  | 'tornBatch'
  /** The next batch is invalid in any other way. */
  | 'corruptBatch'
  /** The segment is valid, but the next one does not start where it ends. */
  | 'segmentGap'
  /** The segment is valid, but other files show that it has lost records. */
  | 'emptiedSegment';

export interface Evidence {
  readonly finding: Finding;
  /** A clean shutdown or a size file shows that the segment was synced in full, so no crash can have shortened it. */
  readonly isSegmentSynced: boolean;
  /** The checkpoints or the journal show that the first missing record was synced in its segment. */
  readonly isRecordSynced: boolean;
  /** The checkpoint that would show that is corrupt. */
  readonly isDurableOffsetUnknown: boolean;
  /** The journal's records continue the valid batches. */
  readonly isJournaled: boolean;
  readonly hasLaterSegment: boolean;
  /** A valid batch follows in the same segment or, after a segment gap, in the next one. */
  readonly hasLaterBatch: boolean;
}

export interface Verdict {
  /** True if the disk may have lost acknowledged records, so that this replica must catch up before it can lead. */
  readonly isDamage: boolean;
  /**
   * What happens to everything after the valid batches. It is discarded, or its intact batches are copied for the operator
   * (`unsynced-remains.ts`), or it is kept so that a sole replica can append it again (`partition/log-salvage.ts`).
   */
  readonly remains: 'discard' | 'copy' | 'salvage';
}

export function judge(evidence: Evidence): Verdict {
  const { finding, isSegmentSynced, isRecordSynced, isDurableOffsetUnknown, isJournaled, hasLaterSegment, hasLaterBatch } =
    evidence;
  const hasRemains = hasLaterSegment || hasLaterBatch;
  // Corruption counts even in the last batch or with a copy in the journal, because later records may have been acknowledged.
  if (finding === 'corruptBatch' || finding === 'emptiedSegment' || isSegmentSynced)
    return { isDamage: true, remains: 'salvage' };
  if (isDurableOffsetUnknown && hasRemains) return { isDamage: true, remains: 'salvage' };
  // A crash can explain the rest. But a disk rarely keeps later writes while it loses earlier ones, unless those were journaled
  // instead of synced. An empty segment after a gap is only the name that a roll created.
  const hasLaterWrites = finding === 'segmentGap' ? hasLaterBatch : hasRemains;
  const isDamage = hasLaterWrites && !isJournaled;
  // If the journal does not bring a synced record back, the loss is reported after its replay (`manager/found-logs.ts`).
  if (isRecordSynced) return { isDamage, remains: 'salvage' };
  return { isDamage, remains: hasRemains ? 'copy' : 'discard' };
}
