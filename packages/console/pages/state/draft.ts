/**
 * Form input that survives the switch to another broker's console. That console has another origin, so it shares no storage with
 * this one, and a draft may hold a record, so it must not be in a URL. The other console therefore opens in a new tab, and gets
 * the draft with `postMessage`. Passwords and typed confirmations are never drafts.
 */
import { effect, signal } from '@preact/signals';
import { useLayoutEffect, useState } from 'preact/hooks';
import { overview } from './live.ts';
import { navigations, route } from './route.ts';
import { session } from './session.ts';

type DraftMessage =
  | { readonly type: 'jackdaw-draft-request' }
  | { readonly type: 'jackdaw-draft'; readonly owner: string; readonly values: Map<string, unknown> };

/** The values on the screen that differ from their initial ones. */
const edited = new Map<string, unknown>();
/** The values from another console that no form has taken yet. */
let received = new Map<string, unknown>();

/** Incremented when a draft arrives, which renders the page anew. */
export const receivedDrafts = signal(0);

/** Like `useState`. `name` must be unique on the page. */
export function useDraft<Value>(name: string, initial: Value): [Value, (value: Value) => void] {
  const [value, setValue] = useState(received.has(name) ? (received.get(name) as Value) : initial);
  useLayoutEffect(() => {
    received.delete(name);
    if (JSON.stringify(value) !== JSON.stringify(initial)) edited.set(name, value);
    return () => void edited.delete(name);
  }, [value]);
  return [value, setValue];
}

export function hasDraft(): boolean {
  return edited.size > 0;
}

/** Opens another console in a new tab, and sends it the draft when it asks. This tab keeps the draft too. */
export function openWithDraft(url: string): void {
  const tab = open(url);
  const { origin } = new URL(url);
  addEventListener('message', function onRequest(event: MessageEvent<DraftMessage | null>) {
    if (event.source !== tab || event.origin !== origin || event.data?.type !== 'jackdaw-draft-request') return;
    removeEventListener('message', onRequest);
    tab?.postMessage({ type: 'jackdaw-draft', owner: draftOwner(), values: edited } satisfies DraftMessage, origin);
  });
}

/** Asks the tab that opened this one for its draft, once the user has logged in and the cluster's consoles are known. */
export function receiveDraft(): void {
  const opener = window.opener as Window | null;
  if (opener === null) return;
  navigations.subscribe(() => received.clear());
  addEventListener('message', ({ source, origin, data }: MessageEvent<DraftMessage | null>) => {
    // Another site must not be able to fill in a form, and another user must not get this user's draft.
    if (source !== opener || !isConsoleOrigin(origin) || data?.type !== 'jackdaw-draft' || data.owner !== draftOwner()) return;
    received = data.values;
    receivedDrafts.value++;
  });
  let hasAsked = false;
  effect(() => {
    if (overview.value === null || hasAsked) return;
    hasAsked = true;
    opener.postMessage({ type: 'jackdaw-draft-request' } satisfies DraftMessage, '*');
  });
}

/** Identifies the cluster, the user and the page that a draft belongs to. */
function draftOwner(): string {
  return JSON.stringify([session.value?.clusterId, session.value?.principal, route.value.path]);
}

/**
 * Brokers exchange their consoles' URLs only while a page is open, so this one may never have learned the URL of the broker that
 * is down. Any port on that broker's host is then accepted.
 */
function isConsoleOrigin(origin: string): boolean {
  const prefixOf = (url: string): string => `${url}/`.replace(/^(https?:\/\/)(127\.0\.0\.1|\[::1\])(?=[:/])/, '$1localhost');
  const sender = prefixOf(origin);
  return (overview.value?.brokers ?? []).some(({ consoleUrl, host }) => {
    if (consoleUrl !== null) return prefixOf(consoleUrl).startsWith(sender);
    const hostname = host.includes(':') ? `[${host}]` : host;
    return sender.replace(/:\d+\/$/, '/') === prefixOf(`${location.protocol}//${hostname}`);
  });
}
