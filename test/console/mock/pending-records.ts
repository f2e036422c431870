/** The pending records of the mock cluster's schedule topic. */
import type { WaitingRecord } from '@jackdaw/console';
import { hostile } from './hostile.ts';

const waiting = Array.from({ length: 8 }, (_, index): WaitingRecord => ({
  partition: index % 3,
  offset: 4_000 + index,
  dueMs: Date.now() + index * 3_600_000,
  attempt: index,
  sizeInBytes: 812,
  target: hostile(index),
  deliverId: index === 0 ? null : hostile(index + 1),
  deliverIdHex: index === 1 ? '0000000000000082' : null,
  stuckReason: index === 2 ? hostile(index) : null,
  repeat: [{ cron: '30 9 * * MON-FRI', timeZone: 'Europe/Paris' }, { everyMs: 90_000 }][index - 6] ?? null,
}));

export const pendingRecordHandlers = [
  ['GET topics/*/waiting', () => ({ records: waiting, stuck: [{ partition: 2, reason: hostile(2), isListed: true }] })],
  ['POST topics/*/waiting', decide],
] as const;

/** Handles a deliver or drop request by removing the record from the pending list. */
function decide(_cluster: unknown, { body }: { readonly body: Readonly<Record<string, unknown>> | null }): { offset: number } {
  const offset = Number(body?.['offset']);
  const index = waiting.findIndex((record) => record.offset === offset);
  if (index >= 0) waiting.splice(index, 1);
  return { offset };
}
