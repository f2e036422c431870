/**
 * Loads a page's data when it opens, periodically while it is visible, and after an action. Old data stays on screen until the
 * new response arrives, to avoid flicker.
 */
import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
import { call, messageOf, type Query } from './api.ts';
import { lostSince } from './live.ts';

export interface Result<Data> {
  readonly data: Data | null;
  /** The error of the latest request. `data` still holds the previous result. */
  readonly error: string | null;
  readonly isLoading: boolean;
  readonly reload: () => void;
}

export interface QueryOptions {
  readonly query?: Query;
  /** The polling interval. If omitted, there is no polling. */
  readonly everyMs?: number;
}

/** Fetches `path` from the API. No request is sent if `path` is null. */
export function useApi<Data>(path: readonly string[] | null, { query = {}, everyMs }: QueryOptions = {}): Result<Data> {
  const [state, setState] = useState<{ data: Data | null; error: string | null; isLoading: boolean; path: string }>({
    data: null,
    error: null,
    isLoading: true,
    path: '',
  });
  const [turn, setTurn] = useState(0);
  const pathKey = JSON.stringify(path);
  const key = pathKey + JSON.stringify(query);
  const latest = useRef({ path, query });
  latest.current = { path, query };
  const isInFlight = useRef(false);

  useEffect(() => {
    const { path: parts, query: parameters } = latest.current;
    if (parts === null) return undefined;
    const aborter = new AbortController();
    isInFlight.current = true;
    setState((before) => ({ ...before, isLoading: true }));
    call<Data>(parts, { query: parameters, signal: aborter.signal }).then(
      (data) => {
        isInFlight.current = false;
        setState({ data, error: null, isLoading: false, path: pathKey });
      },
      (error: unknown) => {
        if (aborter.signal.aborted) return;
        isInFlight.current = false;
        setState((before) => ({
          ...(before.path === pathKey ? before : { data: null }),
          error: messageOf(error),
          isLoading: false,
          path: pathKey,
        }));
      },
    );
    return () => aborter.abort();
  }, [key, turn]);

  const reload = useCallback(() => setTurn((before) => before + 1), []);
  useEffect(() => {
    if (everyMs === undefined) return undefined;
    const timer = setInterval(() => {
      // Skip the poll while a request is in flight. Otherwise a slow request would always be aborted by the next one.
      if (!document.hidden && !isInFlight.current) reload();
    }, everyMs);
    return () => clearInterval(timer);
  }, [everyMs]);
  // Reload after a reconnect, because the displayed data is stale.
  const isLost = lostSince.value !== null;
  const wasLost = useRef(isLost);
  useEffect(() => {
    if (wasLost.current && !isLost) reload();
    wasLost.current = isLost;
  }, [isLost]);

  // Never return data that was loaded for another path, such as a different topic.
  return { ...state, data: state.path === pathKey ? state.data : null, reload };
}
