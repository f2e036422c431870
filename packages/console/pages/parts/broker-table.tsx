// The table of brokers with their state, leader counts and disks. The Brokers page shows more columns than the overview.
import type { BrokerRow } from '../../src/contract.ts';
import { bytes, count, duration, visibleLine } from '../format.ts';
import { linkTo } from '../state/route.ts';
import { Table, type Column } from './table.tsx';
import { Badge, Bar, When, type Tone } from './texts.tsx';

const tones: Readonly<Record<BrokerRow['state'], Tone>> = { online: 'good', draining: 'warn', fenced: 'bad', offline: 'bad' };

const fullShare = 0.9;
const fillingShare = 0.8;

const columns: readonly Column<BrokerRow>[] = [
  {
    id: 'id',
    title: 'Broker',
    cell: ({ id, host, port }) => (
      <a class="line" href={linkTo(['brokers', String(id)])}>
        <b>{id}</b> <span class="quiet minor">{visibleLine(`${host}:${port}`)}</span>
      </a>
    ),
  },
  {
    id: 'state',
    title: 'State',
    cell: (row) => (
      <span class="line">
        <State row={row} /> {row.isController && <Badge tone="accent">controller</Badge>}
      </span>
    ),
  },
  { id: 'leaders', title: 'Leaders', isNumber: true, isMinor: true, cell: ({ leaders }) => count(leaders) },
  {
    id: 'in',
    title: 'Bytes in',
    isNumber: true,
    isMinor: true,
    cell: ({ rates }) => (rates === null ? '–' : `${bytes(rates.bytesIn)}/s`),
  },
  {
    id: 'ms',
    title: 'Produce p99',
    isNumber: true,
    isMinor: true,
    cell: ({ produceMs: ms }) => (ms === null ? '–' : duration(ms)),
  },
  { id: 'disk', title: 'Disk', cell: (row) => <Disk row={row} /> },
];

const more: readonly Column<BrokerRow>[] = [
  { id: 'free', title: 'Free', isNumber: true, isMinor: true, cell: ({ disk }) => (disk === null ? '–' : bytes(disk.free)) },
  { id: 'replicas', title: 'Replicas', isNumber: true, isMinor: true, cell: ({ replicas }) => count(replicas) },
  { id: 'rack', title: 'Rack', isMinor: true, cell: ({ rack }) => visibleLine(rack ?? '–') },
  { id: 'version', title: 'Version', isMinor: true, cell: ({ version }) => version ?? '–' },
  {
    id: 'started',
    title: 'Started',
    isMinor: true,
    cell: ({ startedAt }) => (startedAt === null ? '–' : <When at={startedAt} />),
  },
];

export function BrokerTable({ brokers, isFull = false }: { brokers: readonly BrokerRow[] | null; isFull?: boolean }) {
  return (
    <>
      <Table label="Brokers" columns={isFull ? [...columns, ...more] : columns} rows={brokers} keyOf={({ id }) => id} />
      {isFull && brokers?.map((row) => <Fault key={row.id} row={row} />)}
    </>
  );
}

export function State({ row: { state, fault, drain, isUnreachable } }: { row: BrokerRow }) {
  if (isUnreachable === true) return <Badge tone="bad">unreachable</Badge>;
  if (drain === 'done') return <Badge tone="quiet">{state === 'draining' ? 'drained' : `drained, ${state}`}</Badge>;
  if (fault === undefined || state === 'offline') return <Badge tone={tones[state]}>{state}</Badge>;
  return <Badge tone="warn">{fault.isSidelined ? 'sidelined' : 'sick'}</Badge>;
}

export function Fault({ row: { id, fault } }: { row: BrokerRow }) {
  if (fault === undefined) return null;
  return (
    <p class="text-warn">
      Broker {id} {fault.isSidelined ? 'was sidelined' : 'became sick'} <When at={fault.sinceMs} />: {visibleLine(fault.detail)}.
    </p>
  );
}

export function Disk({ row: { state, rates, disk, failedDirectories, bytes: stored } }: { row: BrokerRow }) {
  if (failedDirectories.length > 0) return <Badge tone="bad">failed: {visibleLine(failedDirectories.join(', '))}</Badge>;
  if (disk === null) return <span class="quiet">{state === 'offline' || rates === null ? '–' : bytes(stored)}</span>;
  const share = disk.total === 0 ? 0 : 1 - disk.free / disk.total;
  const tone = share >= fullShare ? 'bad' : share >= fillingShare ? 'warn' : 'accent';
  const percent = `${Math.round(share * 100)} %`;
  return (
    <span class="disk" title={`${bytes(disk.free)} free of ${bytes(disk.total)}; partitions use ${bytes(stored)}`}>
      <Bar share={share} tone={tone} label={`${percent} of the disk is used`} />
      <span class={tone === 'accent' ? '' : `text-${tone}`}>{percent}</span>
    </span>
  );
}
