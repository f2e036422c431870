/**
 * Reads and searches a leader's records wherever they are, for callers that can wait for the object store. Without a tier, these
 * functions only use the local log. Fetches do not wait here; see `read-partition.ts`.
 *
 * While the store is unavailable, the result is OFFSET_NOT_AVAILABLE, which callers and clients retry.
 */
import { maxOf } from '@jackdaw/base';
import type { ReadOptions, ReadResult } from '@jackdaw/log';
import { ErrorCode, isError } from '@jackdaw/protocol';
import { lastGapOf } from '@jackdaw/tier';
import type { RemoteDelay, RemoteSearch } from '../replica/remote-log.ts';
import type { LeaderPartition } from '../replica/topic-lookup.ts';
import type { SearchResult } from './timestamp-searches.ts';

export type LeaderReplica = Pick<LeaderPartition, 'replica' | 'leader'>;

/** The pseudo-user to whom the broker's own reads are charged in the cache of tiered records. */
export const brokerOwner = 'brokers';

export async function readBothTiers({ replica, leader }: LeaderReplica, options: ReadOptions): Promise<ReadResult | ErrorCode> {
  for (let { fetchOffset } = options; ;) {
    const { remote, bounds, reader } = replica;
    if (remote === null || !bounds.isRemote(fetchOffset)) {
      const local = await reader.read(leader, { ...options, fetchOffset });
      // If the local read is out of range, the records may have just moved to the tier. Then try again, which reads them from
      // there.
      if (isError(local) || local.kind !== 'outOfRange' || !bounds.isRemote(fetchOffset)) return local;
      continue;
    }
    if (replica.leader !== leader) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const read = remote.read({ ...options, fetchOffset }, brokerOwner);
    if (read.kind === 'data') return read;
    if (read.kind === 'local') fetchOffset = bounds.localLogStartOffset;
    else if (read.kind === 'pending') await read.whenReady;
    else return errorCodeOf(read);
  }
}

export interface TierSearch extends LeaderReplica {
  readonly owner: string;
  /** Whether to stop waiting for the store, which makes the result REQUEST_TIMED_OUT. */
  readonly isTimedOut: () => boolean;
  /** Schedules one step of the search, and passes it the most bytes to which it may decompress a batch. */
  readonly run: (step: (maxBytes: number) => Promise<SearchResult>) => Promise<SearchResult>;
}

type LocalSearch = (maxBytes: number) => Promise<SearchResult>;

/** Finds the first record with a timestamp of at least `timestampMs`. */
export async function searchBothTiers(search: TierSearch, timestampMs: number, searchLocal: LocalSearch): Promise<SearchResult> {
  const { bounds } = search.replica;
  for (;;) {
    const { localLogStartOffset } = bounds;
    const tiered = hasRemoteRecords(search) ? await searchRemote(search, { timestampMs, fromOffset: 0 }) : null;
    if (tiered !== null) return unlessAfterGap(search, tiered);
    const local = await search.run(searchLocal);
    if (!haveRecordsMoved(search, localLogStartOffset)) return unlessAfterGap(search, local);
  }
}

/** If the first record after a gap in the tier matches, the lost records may match too, and the consumer would skip them (H4). */
function unlessAfterGap({ replica: { remote, bounds } }: TierSearch, result: SearchResult): SearchResult {
  const manifest = remote?.manifest ?? null;
  if (manifest === null || isError(result)) return result;
  const offset = result?.offset ?? bounds.logEndOffset;
  const isAfterGap = offset <= bounds.localLogStartOffset && lastGapOf(manifest, offset)?.endOffset === offset;
  return isAfterGap ? ErrorCode.KAFKA_STORAGE_ERROR : result;
}

/** Finds the first record with the largest timestamp. */
export async function searchMaxOfBothTiers(search: TierSearch, searchLocal: LocalSearch): Promise<SearchResult> {
  const { replica } = search;
  // Search the local disk first, so that records that move to the tier in the meantime are still found there.
  const local = await search.run(searchLocal);
  if (isError(local) || !hasRemoteRecords(search)) return local;
  const manifest = replica.remote?.manifest ?? null;
  if (manifest === null) return ErrorCode.OFFSET_NOT_AVAILABLE;
  const pieces = manifest.pieces.filter(({ baseOffset }) => baseOffset < replica.bounds.localLogStartOffset);
  const wholePieces = pieces.filter(({ baseOffset, isTruncated }) => baseOffset >= manifest.startOffset && !isTruncated);
  const highMs = maxOf(pieces.map(({ maxTimestamp }) => maxTimestamp));
  const lowMs = maxOf([0, local?.timestamp ?? 0, ...wholePieces.map(({ maxTimestamp }) => maxTimestamp)]);
  if (highMs < lowMs) return local;
  const first = await searchRemote(search, { timestampMs: highMs, fromOffset: 0 });
  return first ?? (await searchRemoteMax(search, lowMs, highMs - 1)) ?? local;
}

/**
 * Finds the first tiered record with the largest timestamp in `[lowMs, highMs]`, by bisection. The manifest cannot supply that
 * timestamp: for a piece that has lost records to DeleteRecords or an unclean election, it has only an upper bound.
 */
async function searchRemoteMax(search: TierSearch, lowMs: number, highMs: number): Promise<SearchResult> {
  let best: SearchResult = null;
  for (let [low, high] = [lowMs, Math.min(highMs, Number.MAX_SAFE_INTEGER)]; low <= high;) {
    const timestampMs = low + Math.floor((high - low) / 2);
    const found = await searchRemote(search, { timestampMs, fromOffset: 0 });
    if (isError(found)) return found;
    if (found === null) high = timestampMs - 1;
    else [best, low] = [found, found.timestamp + 1];
  }
  return best;
}

/**
 * Searches only the tiered records. It waits for downloads outside of `TierSearch.run`, so that the wait does not hold up the
 * user's other searches.
 */
export async function searchRemote(
  { replica, leader, owner, isTimedOut, run }: TierSearch,
  query: Pick<RemoteSearch, 'timestampMs' | 'fromOffset'>,
): Promise<SearchResult> {
  for (;;) {
    const downloads: Promise<void>[] = [];
    const step = (maxDecompressedBytes: number): SearchResult => {
      if (replica.leader !== leader) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
      const found = replica.remote?.search({ ...query, maxDecompressedBytes }, owner);
      if (found === undefined || found.kind === 'searched') return found?.match ?? null;
      if (found.kind === 'pending') downloads.push(found.whenReady);
      return errorCodeOf(found);
    };
    const result = await run((maxBytes) => Promise.resolve(step(maxBytes)));
    if (downloads.length === 0) return result;
    await Promise.all(downloads);
    if (isTimedOut()) return ErrorCode.REQUEST_TIMED_OUT;
  }
}

function hasRemoteRecords({ replica: { bounds } }: TierSearch): boolean {
  return bounds.logStartOffset < bounds.localLogStartOffset;
}

/**
 * Whether records have moved from the disk to the tier since the search began. The separate searches of the tier and the disk may
 * both have missed them.
 */
function haveRecordsMoved({ replica }: TierSearch, formerLocalStartOffset: number): boolean {
  return replica.remote !== null && replica.bounds.localLogStartOffset !== formerLocalStartOffset;
}

function errorCodeOf({ kind }: RemoteDelay): ErrorCode {
  return kind === 'corrupt' ? ErrorCode.KAFKA_STORAGE_ERROR : ErrorCode.OFFSET_NOT_AVAILABLE;
}
