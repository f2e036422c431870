/**
 * Client-side routing by URL fragment, such as `#/topics/orders/messages?from=start`. The fragment never reaches the server, so
 * the console works under any proxy path and links can be shared.
 */
import { batch, signal } from '@preact/signals';

export interface Route {
  /** The decoded, non-empty path segments, such as `['topics', 'orders']`. */
  readonly path: readonly string[];
  readonly query: ReadonlyMap<string, string>;
}

export const route = signal<Route>(routeOf(location.hash));

/** Incremented by a link, the back button or a pasted URL, but not by `changeQuery`. */
export const navigations = signal(0);

addEventListener('hashchange', () => {
  batch(() => {
    route.value = routeOf(location.hash);
    navigations.value++;
  });
});

export function routeOf(hash: string): Route {
  const [path = '', query = ''] = hash.replace(/^#\/?/, '').split(/\?(.*)/s);
  return {
    path: path
      .split('/')
      .filter((part) => part !== '')
      .map(decoded),
    query: new Map(new URLSearchParams(query)),
  };
}

/** Builds the `href` of a console page. */
export function linkTo(path: readonly string[], query: Readonly<Record<string, string | number | boolean | null>> = {}): string {
  const parameters = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    if (value !== null && value !== '' && value !== false) parameters.set(name, value === true ? '1' : String(value));
  }
  const text = parameters.toString();
  return `#/${path.map(encodeURIComponent).join('/')}${text === '' ? '' : `?${text}`}`;
}

export function go(to: string): void {
  location.hash = to;
}

/**
 * Updates the current page's query without adding a history entry, so that typing in a search field does not affect the back
 * button.
 */
export function changeQuery(changes: Readonly<Record<string, string | number | boolean | null>>): void {
  const { path, query } = route.value;
  const to = linkTo(path, { ...Object.fromEntries(query), ...changes });
  history.replaceState(null, '', to);
  route.value = routeOf(to);
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
