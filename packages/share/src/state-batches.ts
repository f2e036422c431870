/** Converts changed runs to the batches in which the share coordinator stores them. */
import { assert } from '@jackdaw/base';
import type { StateBatch } from './persister.ts';
import { recordState, type Run } from './record-runs.ts';

export function toStateBatches(changed: readonly Run[]): StateBatch[] {
  const batches: { -readonly [Field in keyof StateBatch]: StateBatch[Field] }[] = [];
  for (const { firstOffset, lastOffset, pending, state, deliveryCount } of changed) {
    const deliveryState = pending?.state ?? state;
    const dueMs = pending?.dueMs ?? 0;
    assert(deliveryState !== recordState.acquired, 'an acquisition lock is never persisted', firstOffset);
    const last = batches.at(-1);
    const isSame = last?.deliveryState === deliveryState && last.deliveryCount === deliveryCount && (last.dueMs ?? 0) === dueMs;
    if (last !== undefined && isSame && last.lastOffset + 1 === firstOffset) last.lastOffset = lastOffset;
    else
      batches.push({
        firstOffset,
        lastOffset,
        deliveryState,
        deliveryCount,
        ...(dueMs > 0 && { dueMs, backoffMs: pending?.backoffMs ?? 0 }),
      });
  }
  return batches;
}
