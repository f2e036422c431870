/**
 * Runs the user's actions, and holds the notice that reports the last one. An action runs at most once at a time, says so if its
 * outcome is unknown, and reloads the page's data afterwards. `call` rejects a write that is sent outside of an action.
 */
import { signal } from '@preact/signals';
import { useEffect, useRef, useState } from 'preact/hooks';
import { ApiError, messageOf, runningActions } from './api.ts';
import { reloadAll } from './query.ts';
import { navigations } from './route.ts';
import { viewer } from './session.ts';

export interface Action {
  /** Does nothing while an earlier run is in progress. */
  readonly run: (work: () => Promise<unknown>) => void;
  readonly isBusy: boolean;
  readonly error: string | null;
}

export interface ActionOptions {
  /** Names the action in a notice. */
  readonly title: string;
  /** What may have happened if the broker's response is lost. */
  readonly unknownOutcome?: string | undefined;
  /** Reports an error as a notice, for a button that has no room for it. */
  readonly usesNotice?: boolean;
}

export interface Notice {
  readonly tone: 'good' | 'warn' | 'bad';
  readonly text: string;
}

/** Cleared by the next action, by a link to another page or tab, and when the user changes. */
export const notice = signal<Notice | null>(null);

for (const change of [navigations, viewer]) change.subscribe(() => (notice.value = null));

export function announce(text: string, tone: Notice['tone'] = 'good'): void {
  notice.value = { tone, text };
}

export function useAction({ title, unknownOutcome = 'The change may have been made.', usesNotice }: ActionOptions): Action {
  const [state, setState] = useState<Omit<Action, 'run'>>({ isBusy: false, error: null });
  // A second submit can arrive before the next render has disabled the button.
  const isRunning = useRef(false);
  const isMounted = useRef(true);
  useEffect(() => () => void (isMounted.current = false), []);

  function report(failure: unknown): string | null {
    const isWrite = failure instanceof ApiError && failure.isWrite;
    const message = messageOf(failure);
    const isUnknown = isWrite && !failure.isRejection;
    const text = isUnknown ? `${message.replace(/\.$/, '')}. ${unknownOutcome} Check before you try again.` : message;
    // A failed write must be reported even if its form has disappeared in the meantime.
    if (usesNotice !== true && (isMounted.current || !isWrite)) return text;
    announce(`${title}: ${text}`, 'bad');
    return null;
  }

  async function run(work: () => Promise<unknown>): Promise<void> {
    if (isRunning.current) return;
    isRunning.current = true;
    runningActions.count++;
    notice.value = null;
    setState({ isBusy: true, error: null });
    const user = viewer.value;
    let error: string | null = null;
    try {
      await work();
    } catch (failure) {
      error = report(failure);
    }
    if (viewer.value !== user) notice.value = null;
    runningActions.count--;
    isRunning.current = false;
    setState({ isBusy: false, error });
    reloadAll();
  }

  return { ...state, run: (work) => void run(work) };
}
