/**
 * Loads pages of messages for one query. With a filter, it keeps scanning until a page is full or the log ends. It reports the
 * number of records scanned, because an empty result may only mean that the scan is incomplete.
 */
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Message, MessagePage, MessageQuery, Unevaluated } from '../../src/contract.ts';
import { call, messageOf } from '../state/api.ts';

export interface Found {
  readonly messages: readonly Message[];
  readonly scanned: number;
  readonly next: string | null;
  readonly offlinePartitions: readonly number[];
  readonly openTransactions: NonNullable<MessagePage['openTransactions']>;
  readonly unevaluated?: Unevaluated | undefined;
  readonly isRunning: boolean;
  readonly error: string | null;
}

const pageLength = 50;
const nothing: Found = {
  messages: [],
  scanned: 0,
  next: null,
  offlinePartitions: [],
  openTransactions: [],
  isRunning: true,
  error: null,
};

export function useMessages(topic: string, query: MessageQuery | null): Found & { more: () => void; stop: () => void } {
  const [found, setFound] = useState<Found>(nothing);
  const aborter = useRef(new AbortController());
  const key = JSON.stringify([topic, query]);

  async function read(start: Found): Promise<void> {
    aborter.current.abort();
    const controller = new AbortController();
    aborter.current = controller;
    const isFiltered = query !== null && hasFilter(query);
    const targetCount = start.messages.length + pageLength;
    let state: Found = { ...start, isRunning: true, error: null };
    setFound(state);
    try {
      do {
        const parameters = { ...query, limit: pageLength, cursor: state.next };
        const page = await call<MessagePage>(['topics', topic, 'messages'], { query: parameters, signal: controller.signal });
        const messages = [...state.messages, ...ordered(page.messages, query?.from)];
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
        };
        setFound(state);
      } while (isFiltered && state.next !== null && state.messages.length < targetCount);
      setFound({ ...state, isRunning: false });
    } catch (error) {
      if (!controller.signal.aborted) setFound({ ...state, isRunning: false, error: messageOf(error) });
    }
  }

  useEffect(() => {
    if (query === null) return undefined;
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
