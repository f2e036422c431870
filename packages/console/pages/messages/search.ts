/**
 * Loads pages of messages for one query. With a filter, it keeps scanning until a page is full or the log ends. It reports the
 * number of records scanned, because an empty result may only mean that the scan is incomplete.
 */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Message, MessagePage, MessageQuery, Unevaluated } from '../../src/contract.ts';
import { ApiError, call } from '../state/api.ts';
import { failureOf, useReportedFailure, type Failure } from '../state/data-scope.ts';

export interface Found {
  readonly messages: readonly Message[];
  readonly scanned: number;
  readonly next: string | null;
  readonly offlinePartitions: readonly number[];
  readonly openTransactions: NonNullable<MessagePage['openTransactions']>;
  readonly unevaluated?: Unevaluated | undefined;
  readonly isRunning: boolean;
  readonly failure: Failure | null;
}

const pageLength = 50;
const retryMs = 3000;
const nothing: Found = {
  messages: [],
  scanned: 0,
  next: null,
  offlinePartitions: [],
  openTransactions: [],
  isRunning: true,
  failure: null,
};

export function useMessages(topic: string, query: MessageQuery): Found & { more: () => void; stop: () => void } {
  const [found, setFound] = useState<Found>(nothing);
  const aborter = useRef(new AbortController());
  const key = JSON.stringify([topic, query]);

  async function read(start: Found): Promise<void> {
    aborter.current.abort();
    const controller = new AbortController();
    aborter.current = controller;
    const isFiltered = hasFilter(query);
    const targetCount = start.messages.length + pageLength;
    let state: Found = { ...start, isRunning: true };
    setFound(state);
    try {
      do {
        const parameters = { ...query, limit: pageLength, cursor: state.next };
        const page = await call<MessagePage>(['topics', topic, 'messages'], { query: parameters, signal: controller.signal });
        const messages = [...state.messages, ...ordered(page.messages, query.from)];
        const { offlinePartitions = state.offlinePartitions, openTransactions = state.openTransactions } = page;
        const unevaluated = sumOfUnevaluated(state.unevaluated, page.unevaluated);
        state = {
          ...state,
          messages,
          offlinePartitions,
          openTransactions,
          unevaluated,
          scanned: state.scanned + page.scanned,
          next: page.next,
          failure: null,
        };
        setFound(state);
      } while (isFiltered && state.next !== null && state.messages.length < targetCount);
      setFound({ ...state, isRunning: false });
    } catch (error) {
      if (controller.signal.aborted) return;
      // A search that was interrupted keeps its results, and the user can continue it.
      const failure = failureOf(error, state.next === null ? null : Date.now());
      setFound({ ...(failure.status === 'stale' ? state : nothing), isRunning: false, failure });
      const isRetriable = failure.status === 'failed' && !(error instanceof ApiError && error.isRejection);
      if (isRetriable) setTimeout(() => controller.signal.aborted || void read({ ...nothing, failure }), retryMs);
    }
  }

  useReportedFailure(found.failure);
  // A layout effect, so that the previous search's results are never painted below the new search.
  useLayoutEffect(() => {
    void read(nothing);
    return () => aborter.current.abort();
  }, [key]);

  return {
    ...found,
    more: () => void read(found),
    stop: () => {
      aborter.current.abort();
      setFound((before) => ({ ...before, isRunning: false }));
    },
  };
}

export function hasFilter({ contains = '', match = '' }: MessageQuery): boolean {
  return contains !== '' || match !== '';
}

export function sumOfUnevaluated(a: Unevaluated | undefined, b: Unevaluated | undefined): Unevaluated | undefined {
  return a === undefined || b === undefined ? (a ?? b) : { count: a.count + b.count, first: a.first };
}

/** Sorts newest first when reading from the end of the log, and oldest first otherwise. */
function ordered(messages: readonly Message[], from = 'end'): readonly Message[] {
  const sign = from === 'end' ? -1 : 1;
  return messages.toSorted((a, b) => sign * (a.timestamp - b.timestamp || a.partition - b.partition || a.offset - b.offset));
}
