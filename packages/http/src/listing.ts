/**
 * Searches, sorts and pages long lists on the server, so that a browser never receives thousands of rows.
 */
import { limitTable, type Limits } from '@jackdaw/base';
import { isOn, wholeIn } from './fields.ts';
import { badRequest } from './problem.ts';
import type { RequestScope } from './request-scope.ts';

export interface Columns<Item> {
  readonly nameOf: (item: Item) => string;
  /** The keys that the list can be sorted by, in addition to the name. */
  readonly sorts: Readonly<Record<string, (item: Item) => number | string>>;
  /** The maximum page size. Defaults to 500 rows. */
  readonly maxRows?: number;
}

const defaultMaxRows = 500;
const defaultRows = 50;

interface Keyed<Item> {
  readonly item: Item;
  readonly key: number | string;
  readonly name: string;
}

/** Selects one page from all `items`, and converts only that page to rows. */
export async function pageOf<Item, Row>(
  { query, scope }: { readonly query: URLSearchParams; readonly scope: Pick<RequestScope, 'isTurnOver' | 'nextTurn'> },
  items: readonly Item[],
  { nameOf, sorts, rowOf, maxRows = defaultMaxRows }: Columns<Item> & { readonly rowOf: (item: Item) => Row },
): Promise<{ readonly total: number; readonly items: readonly Row[] }> {
  const search = (query.get('search') ?? '').toLowerCase();
  const found = search === '' ? [...items] : items.filter((item) => nameOf(item).toLowerCase().includes(search));
  const sort = query.get('sort') ?? 'name';
  // Groups and transactions use `id` as their name field.
  const valueOf = sort === 'name' || sort === 'id' ? nameOf : Object.hasOwn(sorts, sort) ? sorts[sort] : undefined;
  if (valueOf === undefined) {
    throw badRequest(`invalid sort=${sort.slice(0, 40)}; use one of ${['name', ...Object.keys(sorts)].join(', ')}`);
  }
  const offset = wholeIn(query, 'offset', { min: 0, max: Number.MAX_SAFE_INTEGER, fallback: 0 });
  const limit = wholeIn(query, 'limit', { min: 1, max: maxRows, fallback: defaultRows });
  const sign = isOn(query, 'descending') ? -1 : 1;
  const keyed: Keyed<Item>[] = [];
  for (const item of found) {
    if (scope.isTurnOver) await scope.nextTurn('continue');
    keyed.push({ item, key: valueOf(item), name: nameOf(item) });
  }
  const sorted = smallest(keyed, offset + limit, (a, b) => sign * order(a.key, b.key) || order(a.name, b.name));
  // In a list sorted by name, an exact match of the search text comes first.
  const exact = search === '' || valueOf !== nameOf ? undefined : keyed.find(({ name }) => name.toLowerCase() === search);
  const all = exact === undefined ? sorted : [exact, ...sorted.filter((one) => one !== exact)];
  const rows: Row[] = [];
  for (const { item } of all.slice(offset, offset + limit)) {
    if (scope.isTurnOver) await scope.nextTurn('continue');
    rows.push(rowOf(item));
  }
  return { total: found.length, items: rows };
}

/** Returns the first `count` items in order, without sorting the rest. */
function smallest<Item>(
  items: readonly Keyed<Item>[],
  count: number,
  compare: (a: Keyed<Item>, b: Keyed<Item>) => number,
): Keyed<Item>[] {
  let found: Keyed<Item>[] = [];
  let last: Keyed<Item> | undefined;
  for (const item of items) {
    if (last !== undefined && compare(item, last) >= 0) continue;
    found.push(item);
    if (found.length < 2 * count) continue;
    found = found.sort(compare).slice(0, count);
    last = found.at(-1);
  }
  return found.sort(compare).slice(0, count);
}

function order(a: number | string, b: number | string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** Rejects a list response whose length exceeds half of the API port's memory pool. */
export function expectListLength(limits: Limits, length: number, remedy: string): void {
  const maxLength = Math.floor(limits.valueOf('apiMemory') / 2);
  if (length <= maxLength) return;
  throw badRequest(`the list has more than ${maxLength} characters; ${remedy}, or raise ${limitTable.apiMemory.key}`);
}
