// The list of job queues, with their counts.
import type { Page, QueueRow } from '../../src/contract.ts';
import { Figure } from '../parts/figure.tsx';
import { Paging, Search, Table, useListQuery, type Column } from '../parts/table.tsx';
import { Badge, Command, Name } from '../parts/texts.tsx';
import { clusterCommand } from '../state/command.ts';
import { useApi } from '../state/query.ts';
import { linkTo } from '../state/route.ts';

export const queueCounts = [
  { id: 'waiting', title: 'Waiting', note: 'or in their backoff' },
  { id: 'inFlight', title: 'Running', note: 'held by a worker' },
  { id: 'delayed', title: 'Delayed', note: 'not due yet' },
  { id: 'repeating', title: 'Repeating', note: 'on a schedule' },
  { id: 'dead', title: 'Dead', note: 'failed for good' },
  { id: 'workers', title: 'Workers', note: 'in the group' },
] as const;

const columns: readonly Column<QueueRow>[] = [
  {
    id: 'name',
    title: 'Queue',
    isSortable: true,
    cell: ({ name, ordered }) => (
      <>
        <a href={linkTo(['queues', name])}>
          <Name text={name} />
        </a>
        {ordered === true && <small class="quiet note">ordered by key</small>}
      </>
    ),
  },
  { id: 'state', title: 'State', cell: QueueState },
  ...queueCounts.map(({ id, title }) => ({
    id,
    title,
    isNumber: true,
    cell: (row: QueueRow) =>
      id === 'dead' && (row.dead ?? 0) > 0 ? (
        <a class="text-bad" href={linkTo(['queues', row.name], { state: 'dead' })}>
          <Figure value={row.dead} />
        </a>
      ) : (
        <Figure value={row[id]} />
      ),
  })),
];

const refreshMs = 5000;

export function Queues() {
  const { query, sort, offset, search } = useListQuery('name');
  const { data } = useApi<Page<QueueRow>>(['queues'], { query, everyMs: refreshMs, keepsPrevious: true });
  return (
    <>
      <header class="head">
        <h1>Queues</h1>
        <Search label="Search queues" />
      </header>
      <Table
        label="Queues"
        isFilteredByAcls
        columns={columns}
        sort={sort}
        rows={data?.items ?? null}
        keyOf={({ name }) => name}
        empty={search === '' ? <NoQueues /> : `No queue matches “${search}”.`}
      />
      {data !== null && <Paging total={data.total} offset={offset} noun="queues" />}
    </>
  );
}

export function QueueState({ paused, workers, waiting, inFlight, missingTopics }: QueueRow) {
  if (missingTopics !== undefined) return <Badge tone="bad">incomplete</Badge>;
  if (paused === true) return <Badge tone="warn">paused</Badge>;
  if (workers === 0 && inFlight === 0) return <Badge tone={waiting === 0 ? 'quiet' : 'warn'}>no workers</Badge>;
  return paused === null || inFlight === null ? <Badge tone="quiet">unknown</Badge> : <Badge tone="good">active</Badge>;
}

function NoQueues() {
  return (
    <>
      <p>There are no job queues yet. Create one:</p>
      <Command text={clusterCommand('queue create images')} />
    </>
  );
}
