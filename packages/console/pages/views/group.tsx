// The page for one group: lag by partition, member assignments and offset resets.
import { useState } from 'preact/hooks';
import type { GroupDetail, OffsetResetResult, ShareDetail } from '../../src/contract.ts';
import { count, partitionRanges, plural, visibleLine } from '../format.ts';
import { BlockingTransactions } from '../parts/blocking-transactions.tsx';
import { DataScope } from '../parts/data-scope.tsx';
import { ActionButton } from '../parts/form.tsx';
import { OffsetResetDialog, UndoOffer } from '../parts/offset-reset.tsx';
import { DeleteDialog } from '../parts/dialog.tsx';
import { Figure } from '../parts/figure.tsx';
import { HistoryCharts } from '../parts/history-charts.tsx';
import { LagSummary, TimeLag } from '../parts/lag.tsx';
import { LiveOwners, ProtectedOffsets } from '../parts/live-reset.tsx';
import { Skeleton, Table, type Column } from '../parts/table.tsx';
import { Badge, Bar, Name } from '../parts/texts.tsx';
import { call } from '../state/api.ts';
import { useDraft } from '../state/draft.ts';
import { useApi } from '../state/query.ts';
import { go, linkTo } from '../state/route.ts';
import { usable } from '../state/session.ts';
import { groupTone } from './groups.tsx';
import { DeadLetters, Locks, shareColumns } from './share-group.tsx';
import { Topology } from './streams-group.tsx';
import { Lag } from './topics.tsx';
import { unreadLink } from './unread-records.tsx';

type OffsetRow = GroupDetail['offsets'][number];
type MemberRow = GroupDetail['memberList'][number];

const refreshMs = 2000;

export function Group({ id }: { id: string }) {
  const { data } = useApi<GroupDetail>(['groups', id], { everyMs: refreshMs });
  const [open, setOpen] = useDraft<'reset' | 'delete' | null>('group.open', null);
  const [lastReset, setLastReset] = useState<(OffsetResetResult & { groupId: string }) | null>(null);
  const close = () => setOpen(null);
  return (
    <>
      <header class="head">
        <h1>
          <a href={linkTo(['groups'])}>Groups</a> <span class="quiet">/</span> <Name text={id} />
        </h1>
        {data !== null && (
          <p class="summary">
            <Badge tone={groupTone(data.state)}>{data.state}</Badge>
            {data.share?.isPaused === true && <Badge tone="warn">paused</Badge>}
            <span>
              {data.lag === null ? (
                'lag unknown'
              ) : (
                <>
                  <b>{count(data.lag)}</b> {data.isShare ? 'records unfinished' : 'behind'}
                </>
              )}
            </span>
            {data.isShare && <span title="Each record goes to one member (KIP-932)">share group</span>}
            {data.share?.isOrdered === true && <span title="A key's next record waits for the previous one">ordered by key</span>}
            {data.streams !== null && <span title="A Kafka Streams application with group.protocol=streams">streams group</span>}
            {data.uncommitted > 0 && (
              <span title="All records in these partitions count as lag, because the group has no committed offset for them">
                {plural(data.uncommitted, 'partition')} {data.isShare ? 'not fetched yet' : 'with no committed offset'}
              </span>
            )}
            <span>{data.protocol}</span>
            {data.epochs !== null && (
              <span title={`The coordinator computes the assignment (group.protocol=${data.type})`}>
                epoch {data.epochs.group}
                {data.epochs.assignment < data.epochs.group && ', assignment pending'}
              </span>
            )}
            <span>coordinator: broker {data.coordinator}</span>
            {data.share !== null && <DeadLetters deadLetters={data.share.deadLetters} />}
          </p>
        )}
        {data !== null && (
          <div class="buttons">
            {data.share !== null && usable(data.rights).includes('alter-configs') && (
              <ActionButton
                title={data.share.isPaused ? 'Resume' : 'Pause'}
                onRun={() => call(['groups', id], { method: 'PUT', body: { isPaused: data.share?.isPaused !== true } })}
              />
            )}
            {usable(data.rights).includes('read') && (
              <button type="button" onClick={() => setOpen('reset')}>
                Reset offsets
              </button>
            )}
            {usable(data.rights).includes('delete') && (
              <button type="button" class="danger-quiet" onClick={() => setOpen('delete')}>
                Delete
              </button>
            )}
          </div>
        )}
      </header>
      {lastReset?.groupId === id && <LiveOwners report={lastReset.live} />}
      {lastReset?.groupId === id && <UndoOffer {...lastReset} />}
      {data === null ? <Skeleton /> : <Contents group={data} />}
      {open === 'reset' && data !== null && (
        <OffsetResetDialog group={data} onClose={close} onReset={(result) => setLastReset({ ...result, groupId: id })} />
      )}
      {open === 'delete' && data !== null && (
        <DeleteDialog
          noun="group"
          name={id}
          onClose={close}
          onConfirm={async () => {
            await call(['groups', id], { method: 'DELETE', body: { name: id } });
            go(linkTo(['groups']));
          }}
        >
          <p>Its committed offsets will be deleted. Consumers that rejoin will start according to auto.offset.reset.</p>
        </DeleteDialog>
      )}
    </>
  );
}

function Contents({ group }: { group: GroupDetail }) {
  const offsets = group.offsets.toSorted((a, b) => (b.lag ?? Number.MAX_VALUE) - (a.lag ?? Number.MAX_VALUE));
  const maxLag = Math.max(1, ...offsets.map(({ lag }) => lag ?? 0));
  return (
    <>
      <ProtectedOffsets group={group} />
      {!group.isShare && (group.lag ?? 0) > 0 && (
        <DataScope title="Open transactions are unknown">
          <BlockingTransactions groupId={group.id} />
        </DataScope>
      )}
      <LagSummary group={group} />
      {group.streams !== null && <Topology group={group} streams={group.streams} />}
      <HistoryCharts subject="groups" name={group.id} />
      <h2>Partitions</h2>
      <Table
        label="Partitions"
        columns={offsetColumns(group.id, maxLag, group.share)}
        rows={offsets}
        keyOf={({ topic, partition }) => `${topic}-${partition}`}
        empty={
          group.lag === null
            ? "You may not describe the group's topics."
            : 'The group has no assigned partitions and no committed offsets.'
        }
      />
      {group.share !== null && <Locks share={group.share} members={group.memberList} />}
      <h2>Members</h2>
      <Table
        label="Members"
        columns={memberColumns}
        rows={group.memberList}
        keyOf={({ id }) => id}
        empty="The group has no active members."
      />
    </>
  );
}

/** Share groups have no member column, because any member may acquire records from any partition. */
function offsetColumns(groupId: string, maxLag: number, share: ShareDetail | null): readonly Column<OffsetRow>[] {
  const columns: readonly Column<OffsetRow>[] = [
    {
      id: 'partition',
      title: 'Partition',
      cell: ({ topic, partition }) => (
        <a href={linkTo(['topics', topic], { partition })}>
          <Name text={`${topic}-${partition}`} />
        </a>
      ),
    },
    {
      id: 'lag',
      title: 'Lag',
      isNumber: true,
      cell: ({ lag }) =>
        lag === null ? (
          <span class="text-warn">unknown</span>
        ) : (
          <span class="lag">
            <Bar share={lag / maxLag} label={`${plural(lag, 'record')} behind`} />
            <Lag value={lag} />
          </span>
        ),
    },
    { id: 'time', title: 'Time lag', isNumber: true, cell: TimeLag },
    {
      id: 'committed',
      title: share === null ? 'Committed' : 'Start',
      isNumber: true,
      isMinor: true,
      cell: ({ committed }) => (committed === null ? <span class="quiet">none</span> : count(committed)),
    },
    { id: 'end', title: 'End', isNumber: true, isMinor: true, cell: ({ end }) => <Figure value={end} /> },
    {
      id: 'member',
      title: 'Assigned to',
      isMinor: true,
      cell: ({ memberId }) => <span class="quiet long">{visibleLine(memberId ?? '–')}</span>,
    },
  ];
  const unreadColumn: Column<OffsetRow> = {
    id: 'unread',
    title: '',
    cell: ({ topic, partition, lag }) =>
      lag !== null &&
      lag > 0 && (
        <a href={unreadLink(groupId, topic, partition)} aria-label={`Next record in ${topic}-${partition}`}>
          Next record
        </a>
      ),
  };
  return share === null ? [...columns, unreadColumn] : [...columns.filter(({ id }) => id !== 'member'), ...shareColumns(share)];
}

const memberColumns: readonly Column<MemberRow>[] = [
  { id: 'client', title: 'Client', cell: ({ clientId }) => <Name text={clientId} /> },
  { id: 'host', title: 'Host', cell: ({ host }) => visibleLine(host) },
  { id: 'partitions', title: 'Partitions', isNumber: true, cell: MemberPartitions },
  { id: 'id', title: 'Member', isMinor: true, cell: ({ id }) => <span class="quiet long">{visibleLine(id)}</span> },
];

/** Shows a member's current assignment and, during a rebalance, its target assignment. */
function MemberPartitions({ partitions, target }: MemberRow) {
  const has = new Set(partitions.map(({ topic, partition }) => `${topic}-${partition}`));
  const isThere =
    target === null ||
    (target.partitions.length === has.size &&
      target.partitions.every(({ topic, partition }) => has.has(`${topic}-${partition}`)));
  return (
    <>
      {count(partitions.length)}
      {partitions.length > 0 && <small class="quiet note"> {partitionRanges(partitions)}</small>}
      {!isThere && <small class="quiet note"> target: {partitionRanges(target.partitions) || 'none'}</small>}
    </>
  );
}
