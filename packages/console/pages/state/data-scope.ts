/**
 * Connects the hooks that load data to the component that shows their failures. Each hook reports to the nearest `DataScope`, and
 * every page and dialog is inside one, so a page cannot leave out an error.
 */
import { signal, type Signal } from '@preact/signals';
import { createContext } from 'preact';
import { useContext, useLayoutEffect } from 'preact/hooks';
import { ApiError, messageOf } from './api.ts';

export interface Failure {
  /** Only `stale` leaves data on the screen. `failed` means that there is no earlier response to show. */
  readonly status: 'stale' | 'failed' | 'gone' | 'forbidden';
  readonly message: string;
  readonly isUnreachable: boolean;
  /** When the data on the screen was loaded, or null if there is none. */
  readonly loadedAt: number | null;
}

export type Failures = Signal<readonly Failure[]>;

export const scopeFailures = createContext<Failures>(signal([]));

/** Classifies a failed request. `loadedAt` is the time of the last response to the same request. */
export function failureOf(error: unknown, loadedAt: number | null): Failure {
  const { status, code } = error instanceof ApiError ? error : { status: 0, code: '' };
  const common = { message: messageOf(error), isUnreachable: code === 'UNREACHABLE' };
  if (status === 404) return { ...common, status: 'gone', loadedAt: null };
  if (status === 401 || status === 403) return { ...common, status: 'forbidden', loadedAt: null };
  return { ...common, status: loadedAt === null ? 'failed' : 'stale', loadedAt };
}

/** Shows the failure in the nearest scope for as long as the calling component is mounted. */
export function useReportedFailure(failure: Failure | null): void {
  const failures = useContext(scopeFailures);
  useLayoutEffect(() => {
    if (failure === null) return undefined;
    failures.value = [...failures.peek(), failure];
    return () => {
      failures.value = failures.peek().filter((one) => one !== failure);
    };
  }, [failure]);
}

/** Whether a request in the nearest scope has failed. The scope then must not claim to be empty or to be loading. */
export function useHasFailure(): boolean {
  return useContext(scopeFailures).value.length > 0;
}
