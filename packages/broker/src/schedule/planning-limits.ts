/**
 * Bounds the work of planning one batch for a schedule or retry topic. Planning is synchronous, and its cost depends on what the
 * headers contain, so the number of records alone does not bound it.
 */

/** The work done for a batch so far. */
export interface PlanningWork {
  /** The size of the header values that the broker interprets. */
  headerBytes: number;
  /** The times and durations that needed the general parsers. */
  slowParses: number;
  /** The distinct targets, each of which was looked up and authorized. */
  targets: number;
  /** The length of the ids and targets, which are stored uncompressed ahead of the batch. */
  textLength: number;
}

const maxHeaderBytes = 16 * 1024 * 1024;
const maxSlowParses = 50_000;
const maxTargets = 10_000;
const maxTextLength = 4 * 1024 * 1024;

/** The worst-case cost of each unit of work, expressed as the number of bytes that take as long to validate. */
const costBytes = { record: 256, headerByte: 2, slowParse: 2048, target: 2048 };

/** Returns the reason to reject the batch as too large, or null while it is within the limits. */
export function exceededLimit({ headerBytes, slowParses, targets, textLength }: PlanningWork): string | null {
  if (textLength > maxTextLength) {
    return `deliver-id and deliver-to total more than ${maxTextLength} characters; send smaller batches`;
  }
  if (headerBytes > maxHeaderBytes) {
    return `the deliver-* and retry-attempt values total more than ${maxHeaderBytes} bytes; send smaller batches`;
  }
  if (slowParses > maxSlowParses) {
    return `the batch has more than ${maxSlowParses} formatted times and durations; send milliseconds, or smaller batches`;
  }
  return targets > maxTargets ? `the batch has more than ${maxTargets} different targets; send smaller batches` : null;
}

/** Converts the work to the unit of `AppendWork.addCost`. */
export function planningCostBytes(recordCount: number, { headerBytes, slowParses, targets }: PlanningWork): number {
  return (
    recordCount * costBytes.record +
    headerBytes * costBytes.headerByte +
    slowParses * costBytes.slowParse +
    targets * costBytes.target
  );
}
