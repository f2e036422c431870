/**
 * Reads one page of messages from a position in each partition, and returns the cursor of the next page.
 *
 * Partitions are read in steps, and matches are merged by timestamp. A filter may scan many records without a match, so a page
 * also ends after a maximum number of records or a timeout. This bounds its memory and time for any log contents.
 */
import type { Clock } from '@jackdaw/base';
import type { Cluster } from '@jackdaw/client';
import type { RequestScope } from '@jackdaw/http';
import type { Unevaluated } from '../contract.ts';
import { foundLengthOf, type LogReader, type RequestedRange, type SchemaLookup } from './log-reader.ts';
import { cursorOf, type Positions, type OffsetRange } from './positions.ts';
import type { Filters, FoundRecord, ScannedPart } from './scan-request.ts';
import { addUnevaluated, type UnevaluatedOffsets } from './unevaluated.ts';

export interface PageRequest {
  readonly topic: string;
  readonly positions: Positions;
  readonly isCommittedOnly: boolean;
  readonly terms: Filters;
  readonly schemaOf: SchemaLookup | undefined;
  readonly limit: number;
  readonly clock: Clock;
  readonly scope: RequestScope;
}

/** A `MessagePage` whose messages are already serialized. */
export interface JsonPage {
  readonly messages: readonly string[];
  readonly scanned: number;
  readonly next: string | null;
  readonly unevaluated: Unevaluated | undefined;
}

/** The maximum number of records scanned for one page. */
export const maxScanned = 200_000;
const maxMs = 3_000;
const maxPageText = 4 * 1024 * 1024;
/** The approximate number of bytes per step when reading backward. */
const backwardBytes = 768 * 1024;

interface PartitionScan {
  /** The range that has not been scanned yet. */
  rest: OffsetRange;
  /** The matches that have not been added to the page yet, in reading order. */
  found: readonly FoundRecord[];
  /** The number of records that the last step scanned. */
  lastScanned: number;
  /** The offset at which the next step starts when reading backward. */
  offset: number;
  /**
   * The number of steps that returned data for this partition. Partitions with the lowest count are fetched first, because a
   * response may not have room for all of them.
   */
  served: number;
  /** For each step, the records for which the filter expression had no result. */
  readonly unevaluated: UnevaluatedOffsets[];
}

export async function readPage(cluster: Cluster, logs: LogReader, request: PageRequest): Promise<JsonPage> {
  const { positions, limit, clock } = request;
  const { isBackward, stretches } = positions;
  const { contains, match, key, sinceMs, untilMs } = request.terms;
  const isFiltered = contains !== '' || (match ?? key ?? sinceMs ?? untilMs) !== undefined;
  const first = Math.ceil((2 * limit) / Math.max(1, stretches.length)) + 5;
  const scans = stretches.map((rest): PartitionScan => ({
    rest,
    found: [],
    lastScanned: 0,
    offset: Math.max(rest.from, rest.to - first),
    served: 0,
    unevaluated: [],
  }));
  const page = new Page(scans, { isBackward, limit });
  const beganMs = clock.monotonicMs();
  let scanned = 0;
  while (!page.isFull && scanned < maxScanned && clock.monotonicMs() - beganMs < maxMs) {
    const open = scans.filter(({ rest, found }) => found.length === 0 && rest.from < rest.to);
    if (open.length === 0) break;
    open.sort((a, b) => a.served - b.served);
    const parts = await logs.take(cluster, {
      ...stepOf(request),
      wanted: open.map((scan) => requestedRangeOf(scan, isBackward)),
    });
    request.scope.reserve(foundLengthOf(parts));
    for (const [i, scan] of open.entries()) {
      const part = parts[i] as ScannedPart;
      scanned += part.scanned;
      scan.rest = { partition: part.partition, from: part.from, to: part.to };
      scan.found = part.found;
      scan.lastScanned = part.scanned;
      if (part.unevaluated !== undefined) scan.unevaluated.push(part.unevaluated);
      if (part.bytesPerOffset > 0) scan.served++;
      const records = isFiltered && part.bytesPerOffset > 0 ? Math.floor(backwardBytes / part.bytesPerOffset) : first;
      scan.offset = part.missingFrom ?? Math.max(part.from, part.to - Math.max(1, records));
    }
    page.merge(false);
  }
  page.merge(true);
  const { messages, rest } = page;
  // The next page scans again from the first match that did not fit, so it counts those records.
  for (const { found, lastScanned } of scans) scanned -= lastScanned - (found[0]?.scannedBefore ?? lastScanned);
  let unevaluated: Unevaluated | undefined;
  for (const [i, unread] of rest.entries()) {
    for (const offsets of scans[i]?.unevaluated ?? []) unevaluated = addUnevaluated(unevaluated, offsets, unread);
  }
  return { messages, scanned, next: cursorOf({ isBackward, stretches: rest }), unevaluated };
}

function stepOf({ topic, positions, isCommittedOnly, terms, schemaOf, limit, scope }: PageRequest) {
  return {
    topic,
    isBackward: positions.isBackward,
    isCommittedOnly,
    terms,
    schemaOf,
    limit,
    signal: scope.signal,
    owner: scope.owner,
    form: 'message',
    maxText: maxPageText,
  } as const;
}

function requestedRangeOf({ rest, offset }: PartitionScan, isBackward: boolean): RequestedRange {
  return { ...rest, offset: isBackward ? offset : rest.from };
}

class Page {
  readonly messages: string[] = [];
  readonly #scans: readonly PartitionScan[];
  readonly #isBackward: boolean;
  readonly #limit: number;
  #text = 0;

  constructor(scans: readonly PartitionScan[], { isBackward, limit }: { readonly isBackward: boolean; readonly limit: number }) {
    this.#scans = scans;
    this.#isBackward = isBackward;
    this.#limit = limit;
  }

  get isFull(): boolean {
    return this.messages.length >= this.#limit || this.#text >= maxPageText;
  }

  /** The ranges for the next page. They include matches that did not fit on this page, which will be read again. */
  get rest(): OffsetRange[] {
    return this.#scans.map(({ rest, found }): OffsetRange => {
      const [next] = found;
      if (next === undefined) return rest;
      return this.#isBackward ? { ...rest, to: next.offset + 1 } : { ...rest, from: next.offset };
    });
  }

  /**
   * Moves matches onto the page in timestamp order. Unless `isLast`, it stops when a partition has unscanned records that might
   * come first.
   */
  merge(isLast: boolean): void {
    const positions = new Map(this.#scans.map((scan) => [scan, 0]));
    const nextOf = (scan: PartitionScan): FoundRecord | undefined => scan.found[positions.get(scan) ?? 0];
    while (!this.isFull) {
      if (!isLast && this.#scans.some((scan) => nextOf(scan) === undefined && scan.rest.from < scan.rest.to)) break;
      let best: PartitionScan | null = null;
      for (const scan of this.#scans) {
        if (isBefore(nextOf(scan), best === null ? undefined : nextOf(best), this.#isBackward)) best = scan;
      }
      const found = best === null ? undefined : nextOf(best);
      if (best === null || found === undefined) break;
      positions.set(best, (positions.get(best) ?? 0) + 1);
      this.messages.push(found.json);
      this.#text += found.json.length;
    }
    for (const scan of this.#scans) scan.found = scan.found.slice(positions.get(scan));
  }
}

function isBefore(one: FoundRecord | undefined, other: FoundRecord | undefined, isBackward: boolean): boolean {
  if (one === undefined || other === undefined) return one !== undefined;
  return isBackward ? one.timestamp > other.timestamp : one.timestamp < other.timestamp;
}
