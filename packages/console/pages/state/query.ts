/**
 * Loads a page's data when it opens, periodically while it is visible, after every action, and after a reconnect. The hook
 * returns no error, because it reports its failures to the nearest `DataScope` itself.
 */
import { effect } from '@preact/signals';
import { useEffect, useRef, useState } from 'preact/hooks';
import { ApiError, apiUrl, call, type Query } from './api.ts';
import { failureOf, useReportedFailure, type Failure } from './data-scope.ts';
import { lostSince } from './live.ts';

export interface Result<Data> {
  /** Null unless the status is `current` or `stale`, or `keepsPrevious` applies. */
  readonly data: Data | null;
  readonly status: 'loading' | 'current' | Failure['status'];
  readonly reload: () => void;
}

export interface QueryOptions<Data> {
  readonly query?: Query;
  /** The polling interval. Null is for rows that must stay in place while the user reads them. */
  readonly everyMs?: number | null;
  /** Keeps the previous query's data while the next one loads, so that a list does not flicker as the user types. */
  readonly keepsPrevious?: boolean;
  /** The data is reloaded whenever this value changes. */
  readonly version?: unknown;
  /** Converts an error that is a normal response, such as "this feature is off", to data. Returns null for other errors. */
  readonly recover?: (error: ApiError) => Data | null;
}

interface State<Data> {
  readonly url: string | null;
  readonly data: Data | null;
  readonly loadedAt: number | null;
  readonly failure: Failure | null;
}

const defaultPollMs = 5000;
const retryMs = 3000;
/** Data is marked as stale once its update has taken this long. */
const slowUpdateMs = 5000;
/** The delay before a reload that was requested during a request. It limits the load during a failover. */
const queuedReloadMs = 120;
/** A poll waits at least this many times as long as the last request took, because a search may scan a whole queue. */
const idleFactor = 3;

const nothing = { url: null, data: null, loadedAt: null, failure: null };
const pollers = new Set<Poller>();

/** Fetches `path` from the API. No request is sent if `path` is null. */
export function useApi<Data>(path: readonly string[] | null, options: QueryOptions<Data> = {}): Result<Data> {
  const { query = {}, everyMs = defaultPollMs, keepsPrevious = false, version, recover } = options;
  const url = path === null ? null : apiUrl(path, query);
  const [state, setState] = useState<State<Data>>(nothing);
  const poller = useRef<Poller | null>(null);

  async function load(parts: readonly string[], signal: AbortSignal): Promise<Outcome> {
    const slowTimer = setTimeout(() => setState(markedAsSlow), slowUpdateMs);
    try {
      const data = await call<Data>(parts, { query, signal }).catch((error: unknown) => {
        const recovered = error instanceof ApiError ? (recover?.(error) ?? null) : null;
        if (recovered === null) throw error;
        return recovered;
      });
      if (!signal.aborted) setState({ url, data, loadedAt: Date.now(), failure: null });
      return 'loaded';
    } catch (error) {
      if (signal.aborted) return 'failed';
      setState((before) => {
        const failure = failureOf(error, before.url === url ? before.loadedAt : null);
        return { url, data: failure.status === 'stale' ? before.data : null, loadedAt: failure.loadedAt, failure };
      });
      return error instanceof ApiError && error.isRejection ? 'rejected' : 'failed';
    } finally {
      clearTimeout(slowTimer);
    }
  }

  // This effect comes first, so that it does not repeat the first request of a new poller.
  useEffect(() => poller.current?.reload(), [version]);
  useEffect(() => {
    if (path === null) {
      setState(nothing);
      return undefined;
    }
    const started = new Poller((signal) => load(path, signal), everyMs);
    poller.current = started;
    return () => started.stop();
  }, [url]);

  const isLoaded = state.url === url;
  const isKept = keepsPrevious && state.data !== null && state.url?.split('?')[0] === url?.split('?')[0];
  const { data, failure } = isLoaded || isKept ? state : nothing;
  useReportedFailure(failure);
  const status = failure?.status ?? (isLoaded && url !== null ? 'current' : 'loading');
  return { data, status, reload: () => poller.current?.reload() };
}

/** Reloads all data on the screen. */
export function reloadAll(): void {
  for (const poller of pollers) poller.reload();
}

function markedAsSlow<Data>(state: State<Data>): State<Data> {
  if (state.data === null || state.failure !== null) return state;
  // A broker that responds to nothing at all gets the connection banner instead.
  const failure: Failure = { status: 'stale', message: 'Waiting for the broker.', isUnreachable: true, loadedAt: state.loadedAt };
  return { ...state, failure };
}

/** A `failed` request is retried even without polling. A `rejected` one would only be rejected again. */
type Outcome = 'loaded' | 'rejected' | 'failed';

/** Repeats one request, with at most one in flight. */
class Poller {
  readonly #load: (signal: AbortSignal) => Promise<Outcome>;
  readonly #everyMs: number | null;
  readonly #aborter = new AbortController();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isRunning = false;
  #isQueued = false;

  constructor(load: (signal: AbortSignal) => Promise<Outcome>, everyMs: number | null) {
    this.#load = load;
    this.#everyMs = everyMs;
    pollers.add(this);
    const onVisibility = (): void => {
      if (this.#isQueued && !document.hidden) this.reload();
    };
    document.addEventListener('visibilitychange', onVisibility, { signal: this.#aborter.signal });
    void this.#run();
  }

  reload(): void {
    if (this.#aborter.signal.aborted) return;
    if (this.#isRunning || document.hidden) this.#isQueued = true;
    else void this.#run();
  }

  stop(): void {
    pollers.delete(this);
    clearTimeout(this.#timer);
    this.#aborter.abort();
  }

  async #run(): Promise<void> {
    clearTimeout(this.#timer);
    this.#isRunning = true;
    this.#isQueued = false;
    const startMs = performance.now();
    const outcome = await this.#load(this.#aborter.signal);
    this.#isRunning = false;
    const delayMs = this.#delayAfter(outcome, performance.now() - startMs);
    if (delayMs !== null) this.#timer = setTimeout(() => this.reload(), delayMs);
  }

  #delayAfter(outcome: Outcome, tookMs: number): number | null {
    if (this.#isQueued) return queuedReloadMs;
    if (outcome === 'failed') return retryMs;
    return this.#everyMs === null ? null : Math.max(this.#everyMs, Math.min(tookMs, slowUpdateMs) * idleFactor);
  }
}

let wasLost = false;
effect(() => {
  const isLost = lostSince.value !== null;
  if (wasLost && !isLost) reloadAll();
  wasLost = isLost;
});
