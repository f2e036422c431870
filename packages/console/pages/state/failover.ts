/**
 * Fails over to another broker's console when this page's broker is down. A user who needs no login there is redirected to the
 * same page on the first broker that responds. Other users get links, and must log in again.
 */
import { effect } from '@preact/signals';
import { notice } from './action.ts';
import { runningActions } from './api.ts';
import { hasDraft } from './draft.ts';
import { lostSince, now, overview } from './live.ts';
import { session } from './session.ts';

/** The delay before redirecting, which is long enough for a broker to restart. */
const redirectDelayMs = 8_000;
const probeTimeoutMs = 3_000;

export interface OtherConsole {
  readonly id: number;
  readonly url: string;
}

export function otherConsoles(): OtherConsole[] {
  return (overview.value?.brokers ?? []).flatMap(({ id, consoleUrl }) =>
    consoleUrl === null || !/^https?:/.test(consoleUrl) || id === session.value?.nodeId ? [] : [{ id, url: consoleUrl }],
  );
}

/** Returns the URL of the current page, including its search and filters, on another console. */
export function thisPageAt(url: string): string {
  return url + location.hash;
}

export function enableConsoleFailover(): void {
  let isProbing = false;
  effect(() => {
    const since = lostSince.value;
    if (since === null || now.value - since < redirectDelayMs || isProbing || session.value?.isKnownEverywhere !== true) return;
    if (hasUnfinishedWork()) return;
    isProbing = true;
    void failoverTarget().then((url) => {
      isProbing = false;
      if (url !== null && lostSince.value !== null && !document.hidden && !hasUnfinishedWork()) location.assign(thisPageAt(url));
    });
  });
}

/** Returns the first other console that responds, or null if there is none or this page's broker responds too. */
async function failoverTarget(): Promise<string | null> {
  for (const { url } of otherConsoles()) {
    // This broker is checked last. If the browser's own network was down, as after a sleep, it is known to be back by then.
    if (await responds(url)) return (await responds(document.baseURI, 'same-origin')) ? null : url;
  }
  return null;
}

/** A no-cors request reveals only whether a server responds. From this page's origin, a proxy's error is visible too. */
function responds(url: string, mode: RequestMode = 'no-cors'): Promise<boolean> {
  const credentials = mode === 'no-cors' ? 'omit' : 'same-origin';
  const options: RequestInit = { mode, credentials, cache: 'no-store', signal: AbortSignal.timeout(probeTimeoutMs) };
  return fetch(new URL('favicon.svg', url), options).then(
    ({ ok }) => ok || mode === 'no-cors',
    () => false,
  );
}

/** Whether leaving the page would discard input, or the outcome of an action. */
export function hasUnfinishedWork(): boolean {
  const hasError = notice.value?.tone === 'bad';
  return hasDraft() || hasError || runningActions.count > 0 || document.querySelector('dialog[open]') !== null;
}
