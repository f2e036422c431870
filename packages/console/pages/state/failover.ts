/**
 * Fails over to another broker's console when this page's broker is down. A user who needs no login there is redirected to the
 * same page on the first broker that responds. Other users get links, and must log in again.
 */
import { effect } from '@preact/signals';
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
    isProbing = true;
    void firstReachableConsole().then((url) => {
      isProbing = false;
      if (url !== null && lostSince.value !== null && !document.hidden && !hasUnsavedInput()) location.assign(thisPageAt(url));
    });
  });
}

async function firstReachableConsole(): Promise<string | null> {
  for (const { url } of otherConsoles()) {
    // A no-cors request reveals only whether the server responds, which is all that is needed.
    const options: RequestInit = {
      mode: 'no-cors',
      credentials: 'omit',
      cache: 'no-store',
      signal: AbortSignal.timeout(probeTimeoutMs),
    };
    const isThere = await fetch(new URL('favicon.svg', url), options).then(
      () => true,
      () => false,
    );
    if (isThere) return url;
  }
  return null;
}

/** Whether a dialog is open or a field holds input that a redirect would discard. */
function hasUnsavedInput(): boolean {
  const fields = document.querySelectorAll<HTMLInputElement | HTMLTextAreaElement>('textarea, input:not([type=search])');
  return (
    document.querySelector('dialog[open]') !== null || [...fields].some(({ type, value }) => type !== 'checkbox' && value !== '')
  );
}
