/** What waits in the schedule topic of the mock cluster. */
import type { WaitingRecord } from '@jackdaw/console';
import { hostile } from './hostile.ts';

export const waiting = Array.from({ length: 8 }, (_, index): WaitingRecord => ({
  ...{ partition: index % 3, offset: 4_000 + index, dueMs: Date.now() + index * 3_600_000, attempt: index, sizeInBytes: 812 },
  ...{ target: hostile(index), deliverId: index === 0 ? null : hostile(index + 1) },
}));

/** Delivered or dropped, it does not wait any more. */
export function decideOn(offset: number): { offset: number } {
  const index = waiting.findIndex((record) => record.offset === offset);
  if (index >= 0) waiting.splice(index, 1);
  return { offset };
}
