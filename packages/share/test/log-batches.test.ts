/** Tests that transaction markers and aborted records are hidden from share consumers. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { encodeBatch, encodeEndTxnMarker } from '@jackdaw/protocol';
import { logBatches } from '../src/index.ts';

function batch(baseOffset: number, producerId: number): Uint8Array {
  const records = [{ key: null, value: new Uint8Array(1), timestamp: 0 }];
  return encodeBatch({ records, baseOffset, producerId, producerEpoch: 0, baseSequence: 0, isTransactional: true });
}

function marker(baseOffset: number, producerId: number, isCommit: boolean): Uint8Array {
  return encodeEndTxnMarker({ baseOffset, producerId, producerEpoch: 0, isCommit, coordinatorEpoch: 0, timestamp: 0 });
}

describe('log batches', () => {
  it('are hidden from the start of an aborted transaction to its marker', () => {
    const chunks = [batch(0, 7), batch(1, 8), marker(2, 7, false), batch(3, 7), marker(4, 7, true)];
    const hidden = (aborted: { producerId: number; firstOffset: number }[] | null): number[] =>
      logBatches(chunks, aborted).flatMap(({ isHidden, firstOffset }) => (isHidden ? firstOffset : []));
    assert.deepEqual(hidden([{ producerId: 7, firstOffset: 0 }]), [0, 2, 4]);
    assert.deepEqual(hidden(null), [2, 4]);
  });
});
