// The list of topics. The server searches, sorts and pages it, so it stays fast with 10,000 topics.
import { useState } from 'preact/hooks';
import type { CreatedTopic, NewTopic, Page, TopicRow } from '../../src/contract.ts';
import { bytes, count, plural, short, visibleLine } from '../format.ts';
import { readConfigs, readInteger } from '../input.ts';
import { Dialog, stayOpen } from '../parts/dialog.tsx';
import { Field, Select, TextArea } from '../parts/fields.tsx';
import { Figure } from '../parts/figure.tsx';
import { Paging, Search, Table, useListQuery, type Column } from '../parts/table.tsx';
import { Badge, Command, Name, Prose, type Tone } from '../parts/texts.tsx';
import { call } from '../state/api.ts';
import { clusterCommand } from '../state/command.ts';
import { useDraft } from '../state/draft.ts';
import { useApi } from '../state/query.ts';
import { changeQuery, go, linkTo, route } from '../state/route.ts';
import { can, session } from '../state/session.ts';

export const topicTones: Readonly<Record<TopicRow['state'], Tone>> = {
  ok: 'good',
  'under-replicated': 'warn',
  'under-min-isr': 'bad',
  offline: 'bad',
};

const columns: readonly Column<TopicRow>[] = [
  {
    id: 'name',
    title: 'Name',
    isSortable: true,
    cell: ({ name, state, isInternal, folded, dependents = [] }) => (
      <>
        <a href={linkTo(['topics', name])}>
          <Name text={name} />
        </a>{' '}
        {state !== 'ok' && <Badge tone={topicTones[state]}>{state}</Badge>}
        {isInternal && <Badge tone="quiet">internal</Badge>}
        {dependents[0] !== undefined && (
          <small class="note text-warn">
            <a href={linkTo(['topics', name, 'usage'])}>still needed</a> by {visibleLine(dependents[0].text)}
            {dependents.length > 1 && `, and ${count(dependents.length - 1)} more`}
          </small>
        )}
        {folded !== undefined && (
          <small class="note">
            <a href={linkTo(['queues', name])}>queue</a> with{' '}
            <a href={linkTo(['topics'], { search: name })} title={folded.join(', ')}>
              {plural(folded.length + 1, 'topic')}
            </a>
          </small>
        )}
      </>
    ),
  },
  {
    id: 'records',
    title: 'Records',
    isNumber: true,
    isSortable: true,
    cell: ({ records, offline }) => <Figure value={records} offline={offline} />,
  },
  {
    id: 'bytes',
    title: 'Size',
    isNumber: true,
    isSortable: true,
    cell: (row) => <Figure value={row.bytes} format={bytes} offline={row.offline} />,
  },
  {
    id: 'bytesIn',
    title: 'Bytes in',
    isNumber: true,
    isSortable: true,
    isMinor: true,
    cell: ({ rates }) => `${bytes(rates.bytesIn)}/s`,
  },
  {
    id: 'lag',
    title: 'Lag',
    isNumber: true,
    isSortable: true,
    cell: ({ lag, offline }) => (lag === null && offline > 0 ? <Figure value={null} /> : <Lag value={lag} />),
  },
  {
    id: 'partitions',
    title: 'Partitions',
    isNumber: true,
    isSortable: true,
    isMinor: true,
    cell: (row) => count(row.partitions),
  },
  {
    id: 'replicationFactor',
    title: 'Replicas',
    isNumber: true,
    isSortable: true,
    isMinor: true,
    cell: ({ replicationFactor }) => replicationFactor,
  },
  { id: 'retention', title: 'Retention', isMinor: true, cell: ({ retention }) => retention },
];

const highLagThreshold = 10_000;

export function Lag({ value }: { value: number | null }) {
  if (value === null) return <span class="quiet">–</span>;
  return (
    <span class={value >= highLagThreshold ? 'text-warn' : value === 0 ? 'quiet' : ''} title={plural(value, 'record')}>
      {value >= highLagThreshold ? short(value) : count(value)}
    </span>
  );
}

const refreshMs = 5000;

const unusedTimes = [
  { value: '', text: 'All topics' },
  { value: '1h', text: 'Unused for 1 hour' },
  { value: '1d', text: 'Unused for 1 day' },
  { value: '7d', text: 'Unused for 7 days' },
  { value: '30d', text: 'Unused for 30 days' },
];

export function Topics() {
  const unusedFor = route.value.query.get('unusedFor') ?? '';
  const [isCreating, setIsCreating] = useDraft('topic.isCreating', false);
  return (
    <>
      <header class="head">
        <h1>Topics</h1>
        <Select
          label="Show"
          value={unusedFor}
          choices={unusedTimes}
          onText={(value) => changeQuery({ unusedFor: value, offset: null })}
        />
        <Search label="Search topics" />
        {can('createTopics') && (
          <button type="button" class="primary" onClick={() => setIsCreating(true)}>
            Create topic
          </button>
        )}
      </header>
      <TopicTable key={unusedFor} unusedFor={unusedFor} />
      {isCreating && <CreateTopic onClose={() => setIsCreating(false)} />}
    </>
  );
}

/** A topic in use must never appear among the unused ones, so rows are not kept across a change of the filter or an error. */
function TopicTable({ unusedFor }: { unusedFor: string }) {
  const { query, sort, offset, search } = useListQuery('name');
  // A search or a filter is about single topics, so it lists those of a queue separately.
  const filters = { unusedFor, foldQueues: search === '' && unusedFor === '' };
  const { data: loaded, status } = useApi<Page<TopicRow>>(['topics'], {
    query: { ...query, ...filters },
    everyMs: refreshMs,
    keepsPrevious: true,
  });
  const data = unusedFor !== '' && status === 'stale' ? null : loaded;
  const hasQueues = data?.items.some(({ folded }) => folded !== undefined) === true;
  const empty = unusedFor === '' ? <NoTopics /> : 'No topic is known to be unused for that long.';
  return (
    <>
      <Table
        label="Topics"
        isFilteredByAcls
        columns={columns}
        sort={sort}
        rows={data?.items ?? null}
        keyOf={({ name }) => name}
        empty={search === '' ? empty : `No topic matches “${search}”.`}
      />
      {data !== null && <Paging total={data.total} offset={offset} noun={hasQueues ? 'topics and queues' : 'topics'} />}
    </>
  );
}

function NoTopics() {
  if (session.value?.rights.createTopics === false) return <p>You have access to no topics.</p>;
  return (
    <>
      <p>There are no topics yet. Create one here or on the command line:</p>
      <Command text={clusterCommand('topic create orders --partitions 6')} />
    </>
  );
}

function CreateTopic({ onClose }: { onClose: () => void }) {
  const [name, setName] = useDraft('topic.name', '');
  const [partitions, setPartitions] = useDraft('topic.partitions', '');
  const [replicas, setReplicas] = useDraft('topic.replicas', '');
  const [configs, setConfigs] = useDraft('topic.configs', '');
  const input = JSON.stringify([name, partitions, replicas, configs]);
  const [checked, setChecked] = useState<{ input: string; warnings: readonly string[] } | null>(null);
  const warnings = checked?.input === input ? checked.warnings : [];
  /** Creates the topic at once, unless its dry run has warnings that the user has not seen. */
  async function create(): Promise<typeof stayOpen | void> {
    const body: NewTopic = {
      name,
      ...(partitions === '' ? {} : { partitions: readInteger('Partitions', partitions) }),
      ...(replicas === '' ? {} : { replicationFactor: readInteger('Replicas', replicas) }),
      ...(configs.trim() === '' ? {} : { configs: readConfigs(configs) }),
    };
    if (body.configs !== undefined && warnings.length === 0) {
      const preview = await call<CreatedTopic>(['topics'], { method: 'POST', body, query: { dryRun: true } });
      setChecked({ input, warnings: preview.warnings ?? [] });
      if ((preview.warnings?.length ?? 0) > 0) return stayOpen;
    }
    await call(['topics'], { method: 'POST', body });
    go(linkTo(['topics', name]));
  }
  return (
    <Dialog
      title="Create topic"
      action={warnings.length === 0 ? 'Create' : 'Create anyway'}
      isReady={name !== ''}
      onConfirm={create}
      onClose={onClose}
    >
      <Field label="Name" value={name} onText={setName} />
      <div class="pair">
        <Field label="Partitions" value={partitions} onText={setPartitions} placeholder="default" inputMode="numeric" />
        <Field label="Replicas" value={replicas} onText={setReplicas} placeholder="default" inputMode="numeric" />
      </div>
      <TextArea
        label="Configuration"
        rows={3}
        placeholder={'retention.ms=7d\ncleanup.policy=compact'}
        value={configs}
        onText={setConfigs}
        hint="One key=value per line. Omitted configs use the cluster defaults."
      />
      {warnings.map((warning) => (
        <p key={warning} class="note warn">
          Warning: <Prose text={warning} />.
        </p>
      ))}
    </Dialog>
  );
}
