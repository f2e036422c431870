/**
 * A helper for tests of the history checker.
 */
import { checkHistory } from '../../src/history/checker.ts';
import type { HistoryEvent } from '../../src/history/history.ts';
import type { ViolationKind } from '../../src/history/violation.ts';

/** Returns the distinct violation kinds in the history, sorted alphabetically. Producer "i" is idempotent. */
export function kindsOf(events: readonly HistoryEvent[], isLossy = false): ViolationKind[] {
  const { violations } = checkHistory({ idempotent: new Set(['i']), events, isLossy });
  return [...new Set(violations.map((violation) => violation.kind))].sort();
}
