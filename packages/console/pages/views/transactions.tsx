// The Transactions page. Open transactions block read_committed consumers, so the default sort (descending by state) lists them
// first.
import { useState } from 'preact/hooks';
import type { AbortRequest, TransactionRow, Transactions as TransactionList } from '../../src/contract.ts';
import { count, duration, visibleLine } from '../format.ts';
import { Dialog } from '../parts/dialog.tsx';
import { Paging, Search, Table, useListQuery, type Column } from '../parts/table.tsx';
import { brokersText } from '../parts/telemetry.tsx';
import { Badge, Name, When } from '../parts/texts.tsx';
import { announce } from '../state/action.ts';
import { call } from '../state/api.ts';
import { useApi } from '../state/query.ts';
import { session } from '../state/session.ts';

const refreshMs = 3000;
const openStates: ReadonlySet<string> = new Set(['Ongoing', 'PrepareCommit', 'PrepareAbort']);

export function Transactions() {
  const { query, sort, offset, search } = useListQuery('state', true);
  const { data } = useApi<TransactionList>(['transactions'], { query, everyMs: refreshMs, keepsPrevious: true });
  const [aborted, setAborted] = useState<TransactionRow | null>(null);
  const unreachable = data?.unreachableBrokers ?? [];
  const mayAbort = session.value?.isReadOnly === false && data?.items.some(({ canAbort }) => canAbort) === true;
  const empty = search === '' ? 'There are no transactions yet.' : `No transactional id matches “${search}”.`;
  return (
    <>
      <header class="head">
        <h1>Transactions</h1>
        <Search label="Search transactional ids" />
      </header>
      {unreachable.length > 0 && (
        <p class="note warn" role="status">
          No response from {brokersText(unreachable)}. The transactions there are not shown.
        </p>
      )}
      <Table
        label="Transactions"
        isFilteredByAcls
        columns={columnsFor(mayAbort ? setAborted : null)}
        sort={sort}
        rows={data?.items ?? null}
        keyOf={({ id }) => id}
        empty={unreachable.length === 0 ? empty : 'The other brokers have no such transactions.'}
      />
      {data !== null && data.total > 0 && <Paging total={data.total} offset={offset} noun="transactional ids" />}
      {aborted !== null && (
        <Dialog
          title="Abort the transaction"
          action="Abort"
          isDangerous
          onClose={() => setAborted(null)}
          onConfirm={() => abort(aborted)}
        >
          <p>
            The records that <Name text={aborted.id} /> has written in this transaction will not be visible to read_committed
            consumers. Its producer will be fenced.
          </p>
        </Dialog>
      )}
    </>
  );
}

/** The start time identifies the transaction, so the broker rejects the request if the producer has moved on. */
async function abort({ id, startedAt }: TransactionRow): Promise<void> {
  const body: AbortRequest = { startedAt: startedAt ?? 0 };
  await call(['transactions', id, 'abort'], { method: 'POST', body });
  announce(`The transaction of ${id} was aborted.`);
}

function columnsFor(onAbort: ((row: TransactionRow) => void) | null): readonly Column<TransactionRow>[] {
  return [
    { id: 'name', title: 'Transactional id', isSortable: true, cell: ({ id }) => <Name text={id} /> },
    {
      id: 'state',
      title: 'State',
      isSortable: true,
      cell: ({ state }) => <Badge tone={openStates.has(state) ? 'accent' : 'quiet'}>{state}</Badge>,
    },
    {
      id: 'startedAt',
      title: 'Started',
      cell: (row) => (row.startedAt === null ? '–' : <When at={row.startedAt} />),
    },
    { id: 'timeout', title: 'Timeout', isNumber: true, isMinor: true, cell: ({ timeoutMs }) => duration(timeoutMs) },
    { id: 'partitions', title: 'Partitions', isMinor: true, cell: ({ partitions }) => <PartitionList partitions={partitions} /> },
    {
      id: 'producerId',
      title: 'Producer',
      isNumber: true,
      isSortable: true,
      isMinor: true,
      cell: ({ producerId }) => producerId,
    },
    ...(onAbort === null
      ? []
      : [
          {
            id: 'abort',
            title: '',
            cell: (row: TransactionRow) =>
              row.state === 'Ongoing' &&
              row.canAbort === true &&
              row.startedAt !== null && (
                <button type="button" class="small danger-quiet" onClick={() => onAbort(row)}>
                  Abort
                </button>
              ),
          },
        ]),
  ];
}

function PartitionList({ partitions }: { partitions: TransactionRow['partitions'] }) {
  if (partitions.length === 0) return <span class="quiet">–</span>;
  const names = partitions.map(({ topic, partition }) => visibleLine(`${topic}-${partition}`));
  return (
    <span title={names.join(', ')}>
      {names[0]}
      {names.length > 1 && <span class="quiet"> and {count(names.length - 1)} more</span>}
    </span>
  );
}
