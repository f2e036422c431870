// The page for one topic, with tabs for messages (the default), partitions, groups, usage, history, configuration and changes.
import { useEffect, useRef } from 'preact/hooks';
import type { PartitionProgress, TopicDetail, TopicLag } from '../../src/contract.ts';
import { bytes, plural, visibleLine } from '../format.ts';
import { readInteger } from '../input.ts';
import { ConfigTable } from '../parts/config-table.tsx';
import { DataScope } from '../parts/data-scope.tsx';
import { DeleteDialog, Dialog } from '../parts/dialog.tsx';
import { Field, Tabs } from '../parts/fields.tsx';
import { Figure } from '../parts/figure.tsx';
import { HistoryCharts } from '../parts/history-charts.tsx';
import { TimeLag } from '../parts/lag.tsx';
import { Skeleton, Table, type Column } from '../parts/table.tsx';
import { Badge, Empty, Name, Problem } from '../parts/texts.tsx';
import { TrimTopic } from '../parts/trim-dialog.tsx';
import { call, shownTopic } from '../state/api.ts';
import { useDraft } from '../state/draft.ts';
import { overview } from '../state/live.ts';
import { useApi } from '../state/query.ts';
import { go, linkTo } from '../state/route.ts';
import { session, usable } from '../state/session.ts';
import { AuditSearch } from './audit.tsx';
import { DeadLetterTab } from './dead-letters.tsx';
import { Messages } from './messages.tsx';
import { Produce } from './produce.tsx';
import { GroupLag } from './groups.tsx';
import { DeletionWarnings, TopicUsage } from './topic-usage.tsx';
import { topicTones } from './topics.tsx';
import { PendingRecords } from './pending-records.tsx';

const refreshMs = 3000;

export function Topic({ name, part }: { name: string; part: string }) {
  const { data } = useApi<TopicDetail>(['topics', name], { everyMs: refreshMs });
  const firstId = useRef<string | null>(null);
  const id = (firstId.current ??= data?.id ?? null);
  useEffect(() => {
    shownTopic.current = id === null ? null : { name, id };
    return () => void (shownTopic.current = null);
  }, [name, id]);
  if (data !== null && data.id !== id) return <Problem text="This topic has been deleted and created again. Reload the page." />;
  const tabs = [
    { value: 'messages', text: 'Messages' },
    ...(data === null || usable(data.rights).includes('write') ? [{ value: 'produce', text: 'Produce' }] : []),
    ...(data?.isSchedule === true || part === 'waiting' ? [{ value: 'waiting', text: 'Pending' }] : []),
    ...(data?.isDeadLetterTopic === true || part === 'dead-letters' ? [{ value: 'dead-letters', text: 'Dead letters' }] : []),
    { value: 'partitions', text: 'Partitions' },
    { value: 'groups', text: 'Groups' },
    { value: 'usage', text: 'Usage' },
    { value: 'history', text: 'History' },
    { value: 'configuration', text: 'Configuration' },
    { value: 'audit', text: 'Changes' },
  ].map((tab) => ({ ...tab, href: linkTo(['topics', name, tab.value]) }));
  return (
    <>
      <header class="head">
        <h1>
          <a href={linkTo(['topics'])}>Topics</a> <span class="quiet">/</span> <Name text={name} />
        </h1>
        {data !== null && <Summary topic={data} />}
        {data !== null && <Actions topic={data} />}
      </header>
      <Tabs label={`Sections of topic ${name}`} tabs={tabs} current={part} />
      {data === null ? (
        <Skeleton />
      ) : (
        <DataScope>
          <Part name={name} part={part} topic={data} />
        </DataScope>
      )}
    </>
  );
}

function Summary({ topic }: { topic: TopicDetail }) {
  return (
    <p class="summary">
      {topic.state !== 'ok' && <Badge tone={topicTones[topic.state]}>{topic.state}</Badge>}
      {topic.offline === topic.partitions ? (
        <span>size unknown</span>
      ) : (
        <>
          <span>
            {topic.offline > 0 && 'at least '}
            {plural(topic.records, 'record')}
          </span>
          <span>
            {topic.offline > 0 && 'at least '}
            {bytes(topic.bytes)}
          </span>
        </>
      )}
      <span>{bytes(topic.rates.bytesIn)}/s written</span>
      <span>retention: {topic.retention}</span>
    </p>
  );
}

function Part({ name, part, topic }: { name: string; part: string; topic: TopicDetail }) {
  switch (part) {
    case 'messages':
      // The records are not polled, so the key drops them when the user's permissions change.
      return (
        <Messages
          key={topic.rights.join()}
          topic={name}
          partitions={topic.partitions}
          mayWrite={usable(topic.rights).includes('write')}
        />
      );
    case 'produce':
      if (usable(topic.rights).includes('write')) return <Produce topic={name} partitions={topic.partitions} />;
      return (
        <Empty>
          {session.value?.isReadOnly === true ? 'This console is read-only.' : 'Producing requires WRITE on this topic.'}
        </Empty>
      );
    case 'waiting':
      return <PendingRecords topic={name} mayWrite={usable(topic.rights).includes('write')} />;
    case 'dead-letters':
      return <DeadLetterTab key={name} topic={name} canRedrive={session.value?.isReadOnly === false} />;
    case 'groups':
      return <ReadingGroups name={name} topic={topic} />;
    case 'usage':
      return <TopicUsage name={name} />;
    case 'history':
      return <HistoryCharts subject="topics" name={name} />;
    case 'audit':
      return <AuditSearch resource={`topic:${name}`} />;
    case 'configuration':
      return <ConfigTable path={['topics', name, 'config']} mayChange={usable(topic.rights).includes('alter-configs')} />;
    default:
      return <Partitions topic={topic} />;
  }
}

type PartitionRow = TopicDetail['partitionList'][number];

const partitionColumns: readonly Column<PartitionRow>[] = [
  { id: 'partition', title: 'Partition', cell: ({ partition }) => partition },
  { id: 'leader', title: 'Leader', cell: ({ leader }) => (leader === -1 ? <Badge tone="bad">none</Badge> : `broker ${leader}`) },
  {
    id: 'replicas',
    title: 'Replicas',
    cell: ({ replicas, isr, leader }) => (
      <span class="replicas">
        {replicas.map((id) => {
          const isGone = overview.value?.brokers.some((broker) => broker.id === id && broker.state === 'offline') === true;
          const state = id === leader ? 'leader' : isr.includes(id) ? 'in-sync' : isGone ? 'offline' : 'lagging';
          return (
            <span key={id} title={`broker ${id}: ${state.replace('-', ' ')}`}>
              <i class={`cell ${state}`} />
              {id}
            </span>
          );
        })}
      </span>
    ),
  },
  { id: 'start', title: 'Start offset', isNumber: true, isMinor: true, cell: ({ start }) => <Figure value={start} /> },
  { id: 'end', title: 'End offset', isNumber: true, cell: ({ end }) => <Figure value={end} /> },
  {
    id: 'records',
    title: 'Records',
    isNumber: true,
    isMinor: true,
    cell: ({ start, end }) => <Figure value={start === null || end === null ? null : end - start} />,
  },
  { id: 'bytes', title: 'Size', isNumber: true, cell: (row) => <Figure value={row.bytes} format={bytes} /> },
];

function Partitions({ topic }: { topic: TopicDetail }) {
  return <Table label="Partitions" columns={partitionColumns} rows={topic.partitionList} keyOf={({ partition }) => partition} />;
}

const groupColumns: readonly Column<TopicDetail['groups'][number] & PartitionProgress>[] = [
  {
    id: 'id',
    title: 'Group',
    cell: ({ id }) => (
      <a href={linkTo(['groups', id])}>
        <Name text={id} />
      </a>
    ),
  },
  { id: 'lag', title: 'Lag', isNumber: true, cell: GroupLag },
  { id: 'time', title: 'Time lag', isNumber: true, cell: TimeLag },
];

function ReadingGroups({ name, topic }: { name: string; topic: TopicDetail }) {
  const { data } = useApi<TopicLag>(['topics', name, 'lag'], { everyMs: refreshMs });
  const progress = new Map(data?.groups.map((group) => [group.id, group]));
  const rows = topic.groups.map((group) => ({ lagSeconds: null, warnings: [], ...progress.get(group.id), ...group }));
  return <Table label="Groups" columns={groupColumns} rows={rows} keyOf={({ id }) => id} empty="No group consumes this topic." />;
}

function Actions({ topic }: { topic: TopicDetail }) {
  const [open, setOpen] = useDraft<'partitions' | 'delete' | null>('topic.open', null);
  const close = () => setOpen(null);
  const { name } = topic;
  return (
    <div class="buttons">
      {usable(topic.rights).includes('alter') && (
        <button type="button" onClick={() => setOpen('partitions')}>
          Add partitions
        </button>
      )}
      {usable(topic.rights).includes('delete') && <TrimTopic topic={name} />}
      {usable(topic.rights).includes('delete') && (
        <button type="button" class="danger-quiet" onClick={() => setOpen('delete')}>
          Delete
        </button>
      )}
      {open === 'partitions' && <AddPartitions topic={topic} onClose={close} />}
      {open === 'delete' && (
        <DeleteDialog
          noun="topic"
          name={name}
          onClose={close}
          onConfirm={async () => {
            await call(['topics', name], { method: 'DELETE', body: { name } });
            go(linkTo(['topics']));
          }}
        >
          <p>
            {plural(topic.records, 'record')} ({bytes(topic.bytes)})
            {topic.offline > 0 && `, and any others in ${plural(topic.offline, 'offline partition')},`} will be permanently
            deleted
            {topic.groups.length > 0 &&
              `, and ${plural(topic.groups.length, 'group')} still consume${topic.groups.length === 1 ? 's' : ''} this ` +
                'topic'}
            .
          </p>
          <DeletionWarnings name={name} />
        </DeleteDialog>
      )}
    </div>
  );
}

function AddPartitions({ topic, onClose }: { topic: TopicDetail; onClose: () => void }) {
  const [total, setTotal] = useDraft('topic.total', String(topic.partitions + 1));
  return (
    <Dialog
      title={`Add partitions to ${visibleLine(topic.name)}`}
      action="Add"
      isReady={total !== ''}
      onClose={onClose}
      onConfirm={async () => {
        await call(['topics', topic.name, 'partitions'], {
          method: 'POST',
          body: { count: readInteger('Total partitions', total) },
        });
      }}
    >
      <Field
        label="Total partitions"
        value={total}
        onText={setTotal}
        inputMode="numeric"
        hint={`Currently ${topic.partitions}. The partition count can only be increased.`}
      />
      <p class="quiet">Keys will map to different partitions, so per-key ordering is not preserved across this change.</p>
    </Dialog>
  );
}
