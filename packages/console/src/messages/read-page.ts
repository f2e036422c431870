/**
 * One page of messages: reads on from a place in every partition until the page is full, and says where the next one begins.
 *
 * Partitions are read in steps, and what matches is merged by time. A filter may look at many records and find none: a page
 * ends after so many, or so long, with what it has. So its memory and time have a limit whatever is in the log.
 */
import type { Clock } from '@jackdaw/base';
import type { Cluster, SearchTerms } from '@jackdaw/client';
import type { RequestScope } from '@jackdaw/http';
import { foundLengthOf, type LogReader, type WantedStretch } from './log-reader.ts';
import { cursorOf, type Positions, type Stretch } from './positions.ts';
import type { FoundRecord, ScannedPart } from './scan.ts';

export interface PageRequest {
  readonly topic: string;
  readonly positions: Positions;
  readonly isCommittedOnly: boolean;
  readonly terms: SearchTerms;
  readonly limit: number;
  readonly clock: Clock;
  readonly scope: RequestScope;
}

/** `MessagePage`, with its messages as JSON. */
export interface JsonPage {
  readonly messages: readonly string[];
  readonly scanned: number;
  readonly next: string | null;
}

/** Records that one page looks at. */
export const maxScanned = 200_000;
const maxMs = 3_000;
const maxPageText = 4 * 1024 * 1024;
/** Backward, a step begins so far before its end that it reads about this much. */
const backwardBytes = 768 * 1024;

interface Lane {
  /** What no step has covered yet. */
  rest: Stretch;
  /** Found and not on the page yet, in the order of reading. */
  found: readonly FoundRecord[];
  /** Backward: where the next step begins. */
  offset: number;
  /** Steps that had something of it. An answer may have no room for all partitions: then the others come first. */
  served: number;
}

export async function readPage(cluster: Cluster, logs: LogReader, request: PageRequest): Promise<JsonPage> {
  const { positions, limit, clock } = request;
  const { isBackward, stretches } = positions;
  const isFiltered = request.terms.contains !== '' || request.terms.where !== '';
  const first = Math.ceil((2 * limit) / Math.max(1, stretches.length)) + 5;
  const lanes = stretches.map((rest): Lane => ({ rest, found: [], offset: Math.max(rest.from, rest.to - first), served: 0 }));
  const page = new Page(lanes, { isBackward, limit });
  const beganMs = clock.monotonicMs();
  let scanned = 0;
  while (!page.isFull && scanned < maxScanned && clock.monotonicMs() - beganMs < maxMs) {
    const open = lanes.filter(({ rest, found }) => found.length === 0 && rest.from < rest.to);
    if (open.length === 0) break;
    open.sort((a, b) => a.served - b.served);
    const parts = await logs.take(cluster, { ...stepOf(request), wanted: open.map((lane) => wantedOf(lane, isBackward)) });
    request.scope.reserve(foundLengthOf(parts));
    for (const [i, lane] of open.entries()) {
      const part = parts[i] as ScannedPart;
      scanned += part.scanned;
      lane.rest = { partition: part.partition, from: part.from, to: part.to };
      lane.found = part.found;
      if (part.bytesPerOffset > 0) lane.served++;
      const records = isFiltered && part.bytesPerOffset > 0 ? Math.floor(backwardBytes / part.bytesPerOffset) : first;
      lane.offset = part.missingFrom ?? Math.max(part.from, part.to - Math.max(1, records));
    }
    page.merge(false);
  }
  page.merge(true);
  return { messages: page.messages, scanned, next: cursorOf({ isBackward, stretches: page.rest }) };
}

function stepOf({ topic, positions, isCommittedOnly, terms, limit, scope }: PageRequest) {
  return {
    topic,
    isBackward: positions.isBackward,
    isCommittedOnly,
    terms,
    limit,
    signal: scope.signal,
    owner: scope.owner,
    form: 'message',
    maxText: maxPageText,
  } as const;
}

function wantedOf({ rest, offset }: Lane, isBackward: boolean): WantedStretch {
  return { ...rest, offset: isBackward ? offset : rest.from };
}

class Page {
  readonly messages: string[] = [];
  readonly #lanes: readonly Lane[];
  readonly #isBackward: boolean;
  readonly #limit: number;
  #text = 0;

  constructor(lanes: readonly Lane[], { isBackward, limit }: { readonly isBackward: boolean; readonly limit: number }) {
    this.#lanes = lanes;
    this.#isBackward = isBackward;
    this.#limit = limit;
  }

  get isFull(): boolean {
    return this.messages.length >= this.#limit || this.#text >= maxPageText;
  }

  /** What was found and has no place on this page is read again for the next. */
  get rest(): Stretch[] {
    return this.#lanes.map(({ rest, found }): Stretch => {
      const [next] = found;
      if (next === undefined) return rest;
      return this.#isBackward ? { ...rest, to: next.offset + 1 } : { ...rest, from: next.offset };
    });
  }

  /** Onto the page, by time. A partition of which more is to be read may have an earlier one: then it is waited for, or not. */
  merge(isLast: boolean): void {
    const places = new Map(this.#lanes.map((lane) => [lane, 0]));
    const nextOf = (lane: Lane): FoundRecord | undefined => lane.found[places.get(lane) ?? 0];
    while (!this.isFull) {
      if (!isLast && this.#lanes.some((lane) => nextOf(lane) === undefined && lane.rest.from < lane.rest.to)) break;
      let best: Lane | null = null;
      for (const lane of this.#lanes) {
        if (isBefore(nextOf(lane), best === null ? undefined : nextOf(best), this.#isBackward)) best = lane;
      }
      const found = best === null ? undefined : nextOf(best);
      if (best === null || found === undefined) break;
      places.set(best, (places.get(best) ?? 0) + 1);
      this.messages.push(found.json);
      this.#text += found.json.length;
    }
    for (const lane of this.#lanes) lane.found = lane.found.slice(places.get(lane));
  }
}

function isBefore(one: FoundRecord | undefined, other: FoundRecord | undefined, isBackward: boolean): boolean {
  if (one === undefined || other === undefined) return one !== undefined;
  return isBackward ? one.timestamp > other.timestamp : one.timestamp < other.timestamp;
}
