/**
 * The offset range to read in each partition, and the cursor that carries those ranges from page to page.
 */
import { findOpenTransactions, listOffsets, type Cluster, type OpenTransaction } from '@jackdaw/client';
import { badRequest, notFound } from '@jackdaw/http';
import type { RecordQuery } from './query.ts';

/** The offsets of a partition that remain to be read: [from, to). */
export interface OffsetRange {
  readonly partition: number;
  from: number;
  to: number;
}

export interface Positions {
  /** True to read newest first, toward the start of the log. */
  readonly isBackward: boolean;
  readonly stretches: OffsetRange[];
}

export async function firstPositions(
  cluster: Cluster,
  topic: string,
  query: RecordQuery,
  skipped: ReadonlySet<number> = new Set(),
): Promise<Positions> {
  const { partitions } = await cluster.topic(topic, { isFresh: true });
  const requested = partitions.filter(({ partition }) =>
    query.partition === null ? !skipped.has(partition) : partition === query.partition,
  );
  if (requested.length === 0)
    throw notFound(`${topic} has no partition ${query.partition}; its partition count is ${partitions.length}`);
  const offsetsAt = (at: 'earliest' | 'latest' | { readonly timestamp: number }) =>
    listOffsets(
      cluster,
      requested.map(({ partition }) => ({ topic, partition, at })),
      { isolationLevel: query.isCommittedOnly ? 'read_committed' : 'read_uncommitted' },
    );
  const [starts, ends] = await Promise.all([offsetsAt('earliest'), offsetsAt('latest')]);
  const { from } = query;
  const { sinceMs } = query.terms;
  const found = typeof from === 'object' ? await offsetsAt(from) : null;
  const foundSince = sinceMs === undefined ? null : await offsetsAt({ timestamp: sinceMs });
  const stretches = requested.map(({ partition }, i): OffsetRange => {
    const start = starts[i]?.offset ?? 0;
    const end = Math.max(start, ends[i]?.offset ?? 0);
    const at = found?.[i]?.offset;
    // An offset of -1 means that no record has a timestamp at or after the requested time.
    const chosen = at === -1 ? end : (at ?? (typeof from === 'number' ? from : start));
    const since = foundSince?.[i]?.offset ?? start;
    return { partition, from: Math.min(end, Math.max(start, chosen, since === -1 ? end : since)), to: end };
  });
  return { isBackward: from === 'latest', stretches };
}

/** Returns the open transactions at which a read of these positions stops. */
export async function openTransactionsAt(
  cluster: Cluster,
  topic: string,
  { isCommittedOnly }: RecordQuery,
  { stretches }: Positions,
): Promise<OpenTransaction[]> {
  if (!isCommittedOnly) return [];
  return findOpenTransactions(
    cluster,
    stretches.map(({ partition }) => ({ topic, partition })),
  );
}

/** Encodes the position of the next page. Returns null if nothing remains to be read. */
export function cursorOf({ isBackward, stretches }: Positions): string | null {
  if (stretches.every(({ from, to }) => from >= to)) return null;
  const parts = stretches.map(({ partition, from, to }) => `${partition}-${from}-${to}`);
  return `${isBackward ? 'b' : 'f'}.${parts.join('.')}`;
}

export function positionsOfCursor(cursor: string): Positions {
  const [direction, ...parts] = cursor.split('.');
  const stretches = parts.map((part) => part.split('-').map(Number));
  const isValid = stretches.every(
    (numbers) => numbers.length === 3 && numbers.every((one) => Number.isSafeInteger(one) && one >= 0),
  );
  if ((direction !== 'b' && direction !== 'f') || !isValid) {
    throw badRequest('invalid cursor; use the `next` value of the previous page');
  }
  return {
    isBackward: direction === 'b',
    stretches: stretches.map(([partition = 0, from = 0, to = 0]) => ({ partition, from, to })),
  };
}
