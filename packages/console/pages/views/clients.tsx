// The Clients page: everything that is connected to a Kafka listener, with the statistics of the clients that push telemetry.
import type { ClientPage, ClientRow } from '../../src/contract.ts';
import { count, visibleLine } from '../format.ts';
import { Paging, Search, Table, useListQuery, type Column } from '../parts/table.tsx';
import { CoverageNotes, Failures, Latency, NotReported, TelemetryBadge } from '../parts/telemetry.tsx';
import { Name } from '../parts/texts.tsx';
import { useApi } from '../state/query.ts';
import { linkTo } from '../state/route.ts';

const refreshMs = 3000;

const columns: readonly Column<ClientRow>[] = [
  {
    id: 'name',
    title: 'Client id',
    isSortable: true,
    cell: ({ clientId, user, address }) => (
      <a href={linkTo(['clients', 'metrics'], { clientId, user, address })}>
        <Name text={clientId} />
      </a>
    ),
  },
  { id: 'user', title: 'User', isSortable: true, cell: ({ user }) => <Name text={user.replace(/^User:/, '')} /> },
  { id: 'address', title: 'Address', isMinor: true, cell: ({ address }) => visibleLine(address) },
  {
    id: 'software',
    title: 'Software',
    isSortable: true,
    cell: ({ software, version }) => (software === null ? <NotReported /> : <Name text={`${software} ${version ?? ''}`} />),
  },
  {
    id: 'connections',
    title: 'Connections',
    isNumber: true,
    isSortable: true,
    isMinor: true,
    cell: (row) => count(row.connections),
  },
  { id: 'latency', title: 'Latency', isNumber: true, isSortable: true, cell: (row) => <Latency ms={row.latencyAvgMs} /> },
  { id: 'retries', title: 'Retries', isNumber: true, isSortable: true, cell: (row) => <Failures value={row.retries} /> },
  { id: 'errors', title: 'Errors', isNumber: true, isSortable: true, cell: (row) => <Failures value={row.errors} /> },
  { id: 'telemetry', title: 'Telemetry', isSortable: true, cell: TelemetryBadge },
];

export function Clients() {
  const { query, sort, offset, search } = useListQuery('name');
  const { data } = useApi<ClientPage>(['clients'], { query, everyMs: refreshMs, keepsPrevious: true });
  return (
    <>
      <header class="head">
        <h1>Clients</h1>
        <Search label="Search clients" placeholder="Id, user, address or software" />
      </header>
      {data !== null && <CoverageNotes coverage={data} />}
      <Table
        label="Clients"
        columns={columns}
        sort={sort}
        rows={data?.items ?? null}
        keyOf={({ clientId, user, address, software, version }) => JSON.stringify([clientId, user, address, software, version])}
        empty={search === '' ? 'There are no clients to show.' : `No client matches “${visibleLine(search)}”.`}
      />
      {data !== null && <Paging total={data.total} offset={offset} noun="clients" />}
    </>
  );
}
