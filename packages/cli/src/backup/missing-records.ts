/** Reports the records that a restore could not bring back, or would not, because their objects are corrupt or missing. */
import type { MissingRecords } from '@jackdaw/broker';
import type { Output } from '../output/output.ts';

export function describeMissing(missing: MissingRecords): string {
  const { topic, partition, startOffset, endOffset, problem, abortedTransactions: aborted } = missing;
  const transactions = aborted.length === 0 ? '' : `, and the transaction(s) from offset ${aborted.join(', ')} count as aborted`;
  return `${topic}-${partition}: ${problem}, so offsets ${startOffset} to ${endOffset - 1} are missing${transactions}`;
}

/**
 * Warns about every missing range, without a limit, because the user could get the full list again only by repeating the restore.
 */
export function warnOfMissing(out: Output, missing: readonly MissingRecords[]): void {
  for (const one of missing) out.warn(describeMissing(one));
}
