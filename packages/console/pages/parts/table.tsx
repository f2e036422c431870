// The table component used by all pages, with right-aligned numbers, sortable columns and paging. Old rows stay
// visible until new ones have loaded.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { count } from '../format.ts';
import { useHasFailure } from '../state/data-scope.ts';
import { changeQuery, route } from '../state/route.ts';
import { session } from '../state/session.ts';
import { Empty } from './texts.tsx';

export interface Column<Row> {
  readonly id: string;
  readonly title: string;
  readonly cell: (row: Row) => ComponentChildren;
  readonly isNumber?: boolean;
  readonly isSortable?: boolean;
  /** Hidden on small screens. */
  readonly isMinor?: boolean;
}

export interface TableProps<Row> {
  readonly label: string;
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[] | null;
  readonly keyOf: (row: Row) => string | number;
  readonly empty?: ComponentChildren;
  /** Set if the broker omits the rows that the user may not describe, so an empty table does not prove that none exist. */
  readonly isFilteredByAcls?: boolean;
  /** More rows than this are split into pages. To return to the first page, change the table's `key`. */
  readonly maxRows?: number | undefined;
  readonly sort?: { readonly by: string; readonly isDescending: boolean; readonly onSort: (by: string) => void };
}

/** On a phone, a table with more columns shows each row as a block of labeled values. */
const maxPhoneColumns = 3;

export function Table<Row>({ label, columns, rows, keyOf, empty, isFilteredByAcls, sort, maxRows = 100 }: TableProps<Row>) {
  const [page, setPage] = useState(0);
  if (rows === null) return <Skeleton />;
  if (rows.length === 0) {
    return (
      <Empty>
        {empty ?? 'Nothing here.'}
        {isFilteredByAcls === true && session.value?.isLoginRequired === true && <p>This list has only what you may describe.</p>}
      </Empty>
    );
  }
  // A refresh may have removed the rows of the chosen page.
  const offset = Math.min(page, Math.ceil(rows.length / maxRows) - 1) * maxRows;
  const major = columns.filter(({ isMinor }) => isMinor !== true);
  return (
    <>
      <div class="table-frame" role="region" aria-label={label} tabIndex={0}>
        <table aria-label={label} class={major.length > maxPhoneColumns ? 'stacked' : undefined}>
          <thead>
            <tr>
              {columns.map((column) => (
                <Heading key={column.id} column={column} sort={sort} />
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.slice(offset, offset + maxRows).map((row) => (
              <tr key={keyOf(row)}>
                {columns.map((column) => (
                  <td key={column.id} class={`${classOf(column)}${column === major[0] ? ' lead' : ''}`} data-title={column.title}>
                    {column.cell(row)}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {rows.length > maxRows && (
        <Paging total={rows.length} offset={offset} noun="rows" length={maxRows} onOffset={(to) => setPage(to / maxRows)} />
      )}
    </>
  );
}

function Heading<Row>({ column, sort }: { column: Column<Row>; sort: TableProps<Row>['sort'] }) {
  if (sort === undefined || column.isSortable !== true) {
    return (
      <th scope="col" class={classOf(column)}>
        {column.title === '' ? <span class="unseen">Actions</span> : column.title}
      </th>
    );
  }
  const isActive = sort.by === column.id;
  const direction = sort.isDescending ? 'descending' : 'ascending';
  return (
    <th scope="col" class={classOf(column)} aria-sort={isActive ? direction : 'none'}>
      <button type="button" class="sort" onClick={() => sort.onSort(column.id)}>
        {column.title}
        {isActive && (
          <span class="arrow" aria-hidden="true">
            {sort.isDescending ? '↓' : '↑'}
          </span>
        )}
      </button>
    </th>
  );
}

function classOf<Row>({ title, isNumber, isMinor }: Column<Row>): string {
  return `${isNumber === true || title === '' ? 'number' : ''}${isMinor === true ? ' minor' : ''}`;
}

export function Skeleton() {
  if (useHasFailure()) return null;
  return (
    <div class="skeleton" role="status" aria-label="Loading">
      {[0, 1, 2, 3, 4, 5].map((row) => (
        <div key={row} />
      ))}
    </div>
  );
}

export const pageLength = 50;

/** Returns the search text, sort order and offset of a server-paged list. They are stored in the URL. */
export function useListQuery(defaultSort: string, isDescendingFirst = false) {
  const { query } = route.value;
  const by = query.get('sort') ?? defaultSort;
  const isDescending = query.has('sort') ? query.get('descending') === '1' : isDescendingFirst;
  const offset = Number(query.get('offset') ?? 0) || 0;
  return {
    search: query.get('search') ?? '',
    offset,
    query: { search: query.get('search') ?? '', offset, limit: pageLength, sort: by, descending: isDescending },
    sort: {
      by,
      isDescending,
      // The first click on any column but the name sorts in descending order.
      onSort: (next: string) =>
        changeQuery({
          sort: next,
          descending: (next === by ? !isDescending : next !== 'name') ? 1 : 0,
          offset: null,
        }),
    },
  };
}

interface PagingProps {
  readonly total: number;
  readonly offset: number;
  readonly noun: string;
  readonly length?: number;
  /** By default, the offset is stored in the URL. */
  readonly onOffset?: (offset: number) => void;
}

export function Paging({
  total,
  offset,
  noun,
  length = pageLength,
  onOffset = (to) => changeQuery({ offset: to || null }),
}: PagingProps) {
  if (total === 0) return null;
  const last = Math.min(offset + length, total);
  return (
    <nav class="paging" aria-label="Pages">
      <span role="status">{`${count(offset + 1)}–${count(last)} of ${count(total)} ${noun}`}</span>
      <button type="button" disabled={offset === 0} onClick={() => onOffset(Math.max(0, offset - length))}>
        Previous
      </button>
      <button type="button" disabled={last >= total} onClick={() => onOffset(offset + length)}>
        Next
      </button>
    </nav>
  );
}

export function Search({ label, placeholder }: { label: string; placeholder?: string }) {
  return (
    <input
      type="search"
      class="search"
      aria-label={label}
      placeholder={placeholder ?? label}
      value={route.value.query.get('search') ?? ''}
      onInput={(event) => changeQuery({ search: event.currentTarget.value, offset: null })}
    />
  );
}
