/**
 * Splits a log read into batches, and marks those that must not be delivered to share consumers.
 *
 * Control batches are always hidden. With read_committed, so are a producer's batches from the first offset of an aborted
 * transaction to its abort marker (KIP-98). Ordinary consumers do this filtering themselves.
 */
import { NumberSet, type Offset } from '@jackdaw/base';
import { eachBatch, readBatchHeader, readEndTxnMarker, type BatchHeader } from '@jackdaw/protocol';

export interface LogBatch {
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
  readonly isHidden: boolean;
  readonly bytes: Uint8Array;
}

interface Aborted {
  readonly producerId: number;
  readonly firstOffset: Offset;
}

/** Lists the batches in `chunks`. `aborted` is null for read_uncommitted. */
export function logBatches(chunks: readonly Uint8Array[], aborted: readonly Aborted[] | null): LogBatch[] {
  const isAborted = abortedFilter(aborted ?? []);
  const batches: LogBatch[] = [];
  for (const chunk of chunks) {
    for (const position of eachBatch(chunk)) {
      const header = readBatchHeader(chunk, position);
      const isHidden = isAborted(header, chunk) || header.isControl;
      const bytes = chunk.subarray(position, position + header.sizeInBytes);
      batches.push({ firstOffset: header.baseOffset, lastOffset: header.lastOffset, isHidden, bytes });
    }
  }
  return batches;
}

/** Returns a predicate for whether a batch belongs to an aborted transaction. It must be called for every batch, in order. */
function abortedFilter(aborted: readonly Aborted[]): (header: BatchHeader, bytes: Uint8Array) => boolean {
  if (aborted.length === 0) return () => false;
  const coming = aborted.toSorted((a, b) => a.firstOffset - b.firstOffset);
  const open = new NumberSet();
  let next = 0;
  return (header, bytes) => {
    for (; (coming[next]?.firstOffset ?? Infinity) <= header.lastOffset; next++) open.add((coming[next] as Aborted).producerId);
    if (!header.isControl) return header.isTransactional && open.has(header.producerId);
    if (readEndTxnMarker(bytes, header.position)?.isCommit === false) open.delete(header.producerId);
    return false;
  };
}
