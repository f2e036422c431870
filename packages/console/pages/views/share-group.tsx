// Share group details: acquired records by member, delivery counts and the dead-letter topic.
import type { GroupDetail, ShareDetail } from '../../src/contract.ts';
import { count, duration, plural, visibleLine } from '../format.ts';
import { Table, type Column } from '../parts/table.tsx';
import { Name } from '../parts/texts.tsx';
import { now } from '../state/live.ts';
import { linkTo } from '../state/route.ts';

type OffsetRow = GroupDetail['offsets'][number];
type PartitionRow = ShareDetail['partitions'][number];
type LockRow = ShareDetail['locks'][number];

/** Extra columns for the partition table. Partitions without active members have no statistics. */
export function shareColumns(share: ShareDetail): readonly Column<OffsetRow>[] {
  const known = new Map(share.partitions.map((one) => [`${one.topic}-${one.partition}`, one]));
  const statisticCell =
    (of: (row: PartitionRow) => number) =>
    ({ topic, partition }: OffsetRow) => {
      const row = known.get(`${topic}-${partition}`);
      return row === undefined ? <span class="quiet">–</span> : count(of(row));
    };
  return [
    { id: 'acquired', title: 'Acquired', isNumber: true, cell: statisticCell(({ acquired }) => acquired) },
    {
      id: 'released',
      title: 'Awaiting redelivery',
      isNumber: true,
      isMinor: true,
      cell: statisticCell(({ released }) => released),
    },
    {
      id: 'deliveries',
      title: 'Max delivery count',
      isNumber: true,
      isMinor: true,
      cell: statisticCell((row) => row.mostDeliveries),
    },
    { id: 'archived', title: 'Archived', isNumber: true, isMinor: true, cell: statisticCell(({ archived }) => archived) },
  ];
}

export function Locks({ share, members }: { share: ShareDetail; members: GroupDetail['memberList'] }) {
  const clients = new Map(members.map(({ id, clientId }) => [id, clientId]));
  return (
    <>
      <h2>Acquired records</h2>
      <Table
        label="Acquired records"
        columns={lockColumns(clients)}
        rows={share.locks}
        keyOf={({ topic, partition, first }) => `${topic}-${partition}-${first}`}
        empty="No records are currently acquired."
      />
    </>
  );
}

function lockColumns(clients: ReadonlyMap<string, string>): readonly Column<LockRow>[] {
  return [
    {
      id: 'records',
      title: 'Records',
      cell: ({ topic, partition, first, last }) => (
        <a href={linkTo(['topics', topic], { partition, from: first })}>
          <Name text={`${topic}-${partition}`} /> {first === last ? count(first) : `${count(first)}–${count(last)}`}
        </a>
      ),
    },
    { id: 'deliveries', title: 'Deliveries', isNumber: true, cell: ({ deliveries }) => count(deliveries) },
    {
      id: 'until',
      title: 'Lock expires',
      isNumber: true,
      cell: ({ until }) => (until <= now.value ? 'now' : `in ${duration(Math.ceil((until - now.value) / 1000) * 1000)}`),
    },
    { id: 'client', title: 'Client', cell: ({ memberId }) => <Name text={clients.get(memberId) ?? memberId} /> },
    {
      id: 'member',
      title: 'Member',
      isMinor: true,
      cell: ({ memberId }) => <span class="quiet long">{visibleLine(memberId)}</span>,
    },
  ];
}

export function DeadLetters({ deadLetters }: Pick<ShareDetail, 'deadLetters'>) {
  if (deadLetters === null) return null;
  const { topic, records, pending, offline } = deadLetters;
  return (
    <span title="Records that were rejected or reached the delivery limit. Other groups may use the same topic.">
      dead-letter topic:{' '}
      <a href={linkTo(['topics', topic], { from: 'end' })}>
        {offline > 0 && 'at least '}
        {plural(pending ?? records, 'record')} {pending === undefined ? 'in' : 'not redriven in'} <Name text={topic} />
      </a>{' '}
      (<a href={linkTo(['topics', topic, 'dead-letters'])}>redrive</a>)
    </span>
  );
}
