// The pending records of a schedule topic, with their due times and target topics.
import { useState } from 'preact/hooks';
import type { WaitingRecord, WaitingRecords } from '../../src/contract.ts';
import { bytes, duration, exactTime, visibleLine } from '../format.ts';
import { Dialog } from '../parts/dialog.tsx';
import { QueryCheck } from '../parts/query-fields.tsx';
import { Table, type Column } from '../parts/table.tsx';
import { Name } from '../parts/texts.tsx';
import { call } from '../state/api.ts';
import { now } from '../state/live.ts';
import { useApi } from '../state/query.ts';
import { linkTo, route } from '../state/route.ts';

const refreshMs = 3000;
/** The maximum number of records that the server returns. */
const maxRecords = 100;
const maxStuckPartitions = 5;

const columns: readonly Column<WaitingRecord>[] = [
  {
    id: 'due',
    title: 'Due',
    isNumber: true,
    cell: ({ dueMs }) => (
      <span title={exactTime(dueMs)}>
        {dueMs <= now.value ? 'now' : `in ${duration(Math.ceil((dueMs - now.value) / 1000) * 1000)}`}
      </span>
    ),
  },
  {
    id: 'target',
    title: 'Target',
    cell: ({ target }) =>
      target === '' ? (
        <span class="quiet">dead-letter topic</span>
      ) : (
        <a href={linkTo(['topics', target])}>
          <Name text={target} />
        </a>
      ),
  },
  {
    id: 'deliver-id',
    title: 'Deliver-id',
    isMinor: true,
    cell: ({ deliverId, deliverIdHex }) => (
      <span class="quiet long">{deliverIdHex === null ? visibleLine(deliverId ?? '–') : `0x${deliverIdHex}`}</span>
    ),
  },
  // `jackdaw schedule deliver` accepts a record in this `partition:offset` format.
  { id: 'record', title: 'Record', isNumber: true, cell: ({ partition, offset }) => `${partition}:${offset}` },
  {
    id: 'attempt',
    title: 'Retry',
    isNumber: true,
    isMinor: true,
    cell: ({ attempt }) => (attempt === 0 ? <span class="quiet">–</span> : attempt),
  },
  { id: 'bytes', title: 'Size', isNumber: true, isMinor: true, cell: ({ sizeInBytes }) => bytes(sizeInBytes) },
];

const repeatColumn: Column<WaitingRecord> = {
  id: 'repeat',
  title: 'Repeats',
  cell: ({ repeat }) => {
    if (repeat === null) return <span class="quiet">–</span>;
    const text = 'cron' in repeat ? `${repeat.cron} (${repeat.timeZone})` : `every ${duration(repeat.everyMs)}`;
    return <span class="long">{visibleLine(text)}</span>;
  },
};

const stuckColumn: Column<WaitingRecord> = {
  id: 'stuck',
  title: 'Stuck',
  cell: ({ stuckReason }) => (
    <span class="long" title={visibleLine(stuckReason ?? '')}>
      {visibleLine(stuckReason ?? '–')}
    </span>
  ),
};

interface Decision {
  readonly action: 'deliver' | 'drop';
  readonly record: WaitingRecord;
}

export function PendingRecords({ topic, mayWrite }: { topic: string; mayWrite: boolean }) {
  const [decision, setDecision] = useState<Decision | null>(null);
  const onlyRepeating = route.value.query.get('repeating') === '1';
  const { data } = useApi<WaitingRecords>(['topics', topic, 'waiting'], {
    query: onlyRepeating ? { repeating: 'true' } : {},
    everyMs: refreshMs,
  });
  const records = data?.records ?? [];
  const shownColumns = [
    ...columns,
    ...(records.some(({ repeat }) => repeat !== null) ? [repeatColumn] : []),
    ...(records.some(({ stuckReason }) => stuckReason !== null) ? [stuckColumn] : []),
  ];
  const stuck = data?.stuck ?? [];
  return (
    <>
      {stuck.slice(0, maxStuckPartitions).map(({ partition, reason, isListed }) => (
        <p key={partition} class="note warn">
          Partition {partition} is stuck{isListed ? '' : ', and its records are not listed'}: {visibleLine(reason)}
        </p>
      ))}
      {stuck.length > maxStuckPartitions && <p class="quiet">{stuck.length} partitions are stuck in total.</p>}
      <QueryCheck name="repeating" label="Repeating only" />
      <Table
        label="Pending records"
        columns={mayWrite ? [...shownColumns, actionsColumn(setDecision)] : shownColumns}
        rows={data?.records ?? null}
        keyOf={({ partition, offset }) => `${partition}:${offset}`}
        empty={
          stuck.length === 0
            ? `There are no ${onlyRepeating ? 'repeating' : 'pending'} records.`
            : 'No pending records can be listed.'
        }
      />
      {data?.records.length === maxRecords && <p class="quiet">Showing the first {maxRecords}.</p>}
      {decision !== null && (
        <ConfirmDialog topic={topic} isQueue={data?.isQueue === true} decision={decision} onClose={() => setDecision(null)} />
      )}
    </>
  );
}

function actionsColumn(decide: (decision: Decision) => void): Column<WaitingRecord> {
  return {
    id: 'actions',
    title: '',
    cell: (record) => (
      <>
        <button type="button" class="small" onClick={() => decide({ action: 'deliver', record })}>
          Deliver now
        </button>{' '}
        <button type="button" class="small danger-quiet" onClick={() => decide({ action: 'drop', record })}>
          Drop
        </button>
      </>
    ),
  };
}

function ConfirmDialog(props: { topic: string; isQueue: boolean; decision: Decision; onClose: () => void }) {
  const { action, record } = props.decision;
  const { partition, offset, target, repeat } = record;
  const isDrop = action === 'drop';
  const outcomes =
    repeat === null
      ? { drop: 'The record will never be delivered', deliver: 'The record will be delivered immediately' }
      : {
          drop: 'The record will stop repeating, and nothing more will be delivered',
          deliver: props.isQueue
            ? 'The job keeps its schedule, and an extra run will be delivered now'
            : 'The next occurrence will be delivered now, instead of at its time,',
        };
  return (
    <Dialog
      title={`${isDrop ? 'Drop' : 'Deliver'} record ${partition}:${offset}`}
      action={isDrop ? 'Drop' : 'Deliver'}
      isDangerous={isDrop}
      onClose={props.onClose}
      onConfirm={() => call(['topics', props.topic, 'waiting'], { method: 'POST', body: { action, partition, offset } })}
    >
      <p>
        {outcomes[action]} to {target === '' ? 'the dead-letter topic' : <Name text={target} />}.
      </p>
    </Dialog>
  );
}
