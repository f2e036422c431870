/** Decides which jobs of a queue must still run after a restore or a move. */
import { mergeRanges, subtractRanges, type OffsetRange } from '../redrive/offset-ranges.ts';

/** A share group's progress in one partition of a job topic, as its leader reports it or its coordinator has stored it. */
export interface JobProgress {
  /** The group's start offset. Every job before it has finished. */
  readonly startOffset: number;
  readonly endOffset: number;
  /**
   * The later jobs that have completed, were removed, or have their dead letter. A job whose dead letter may not have been
   * written yet is not finished, because it could otherwise be lost.
   */
  readonly finished: readonly OffsetRange[];
}

/** Returns the offsets of the jobs that are waiting, running or in their backoff, in ascending order. */
export function unfinishedJobs({ startOffset, endOffset, finished }: JobProgress): OffsetRange[] {
  return subtractRanges(mergeRanges([{ from: startOffset, to: endOffset }]), mergeRanges(finished));
}
