// The Reassignments page: running partition reassignments, the balancer's controls and leader elections.
import { useState } from 'preact/hooks';
import type { CancelledMoves, CancelRequest, ElectionResult, Moves as MovesData, StartedMoves } from '../../src/contract.ts';
import { bytes, plural, visibleLine } from '../format.ts';
import { readIds } from '../input.ts';
import { Dialog } from '../parts/dialog.tsx';
import { ElectionSummary, ElectLeaders } from '../parts/election-dialog.tsx';
import { Field } from '../parts/fields.tsx';
import { ActionButton } from '../parts/form.tsx';
import { Table, type Column } from '../parts/table.tsx';
import { Badge, Bar, Problem } from '../parts/texts.tsx';
import { announce } from '../state/action.ts';
import { call } from '../state/api.ts';
import { useDraft } from '../state/draft.ts';
import { useAutomaticPreview } from '../state/preview.ts';
import { useApi } from '../state/query.ts';
import { linkTo } from '../state/route.ts';
import { can } from '../state/session.ts';

type Move = MovesData['moves'][number];
const refreshMs = 1500;

export function Moves() {
  const { data } = useApi<MovesData>(['moves'], { everyMs: refreshMs });
  const [isMoving, setIsMoving] = useDraft('reassign.isMoving', false);
  const [election, setElection] = useState<ElectionResult | null>(null);
  const mayAlter = can('alterCluster');
  return (
    <>
      <header class="head">
        <h1>Reassignments</h1>
        {data !== null && (
          <p class="summary">
            <Badge tone={data.isPaused ? 'warn' : 'good'}>{data.isPaused ? 'balancing is paused' : 'balancing is on'}</Badge>
          </p>
        )}
        {data !== null && (
          <div class="buttons">
            {can('alterConfigs') && (
              <ActionButton
                title={data.isPaused ? 'Resume balancing' : 'Pause balancing'}
                onRun={() => call(['balance'], { method: 'PUT', body: { isPaused: !data.isPaused } })}
              />
            )}
            {mayAlter && (
              <button type="button" onClick={() => setIsMoving(true)}>
                Reassign partitions
              </button>
            )}
            {mayAlter && <ElectLeaders onResult={setElection} />}
            {mayAlter && data.moves.length > 0 && (
              <ActionButton title="Cancel all" class="danger-quiet" onRun={() => cancel(data.moves)} />
            )}
          </div>
        )}
      </header>
      {election !== null && <ElectionSummary result={election} />}
      <Table
        label="Reassignments"
        columns={mayAlter ? [...columns, cancelColumn] : columns}
        rows={data?.moves ?? null}
        keyOf={({ topic, partition }) => `${topic}-${partition}`}
        empty="No reassignments are in progress. The balancer starts them when a broker joins, leaves or is overloaded."
      />
      {isMoving && <ReassignDialog onClose={() => setIsMoving(false)} />}
    </>
  );
}

const columns: readonly Column<Move>[] = [
  {
    id: 'partition',
    title: 'Partition',
    cell: ({ topic, partition }) => <a href={linkTo(['topics', topic, 'partitions'])}>{visibleLine(`${topic}-${partition}`)}</a>,
  },
  { id: 'from', title: 'Brokers', cell: ({ from, to }) => `${from.join(', ')} → ${to.join(', ')}` },
  {
    id: 'copied',
    title: 'Copied',
    cell: ({ copied, total }) => {
      const share = total === 0 ? 1 : copied / total;
      return (
        <span class="disk">
          <Bar share={share} label={`${Math.round(share * 100)} % copied`} />
          <span>{Math.round(share * 100)} %</span>
          <span class="quiet minor">
            {bytes(copied)} of {bytes(total)}
          </span>
        </span>
      );
    },
  },
];

const cancelColumn: Column<Move> = {
  id: 'cancel',
  title: '',
  cell: (move) => <ActionButton title="Cancel" class="small" onRun={() => cancel([move])} />,
};

/** Cancels only the reassignments that the user has seen. */
async function cancel(moves: readonly Move[]): Promise<void> {
  const body: CancelRequest = { moves: moves.map(({ topic, partition, to }) => ({ topic, partition, to })) };
  const { cancelled } = await call<CancelledMoves>(['moves'], { method: 'DELETE', body });
  const ended = moves.length - cancelled.length;
  const text = `Cancelled ${plural(cancelled.length, 'reassignment')}.`;
  if (ended === 0) announce(text);
  else announce(`${text} ${plural(ended, 'reassignment')} had already ended or changed.`, 'warn');
}

const previewColumns: readonly Column<StartedMoves['moves'][number]>[] = [
  { id: 'partition', title: 'Partition', cell: ({ partition }) => partition },
  { id: 'from', title: 'Current brokers', cell: ({ from }) => from.join(', ') },
  { id: 'to', title: 'New brokers', cell: ({ to }) => to.join(', ') },
];

function ReassignDialog({ onClose }: { onClose: () => void }) {
  const [topic, setTopic] = useDraft('reassign.topic', '');
  const [partitions, setPartitions] = useDraft('reassign.partitions', '');
  const [to, setTo] = useDraft('reassign.to', '');
  const send = (ids: readonly number[], dryRun: boolean) => {
    const body = { topic: topic.trim(), to: readIds('Target brokers', to), ...(ids.length > 0 && { partitions: ids }) };
    return call<StartedMoves>(['moves'], { method: 'POST', body, query: { dryRun } });
  };
  const input = topic === '' || to === '' ? null : [topic, partitions, to];
  const preview = useAutomaticPreview(input, () => send(readIds('Partitions', partitions), true));
  const moves = preview.result?.moves ?? [];
  return (
    <Dialog
      title="Reassign partitions"
      action="Reassign"
      isReady={moves.length > 0}
      onClose={onClose}
      onConfirm={() =>
        send(
          moves.map(({ partition }) => partition),
          false,
        )
      }
    >
      <Field label="Topic" value={topic} onText={setTopic} />
      <Field
        label="Partitions"
        value={partitions}
        onText={setPartitions}
        placeholder="all"
        hint="Comma-separated, such as 0, 1, 4"
      />
      <Field
        label="Target brokers"
        value={to}
        onText={setTo}
        placeholder="1, 2, 3"
        hint="The list is rotated from partition to partition, to spread the leaders."
      />
      {preview.error !== null && <Problem text={preview.error} />}
      {moves.length > 0 && <MovesPreview moves={moves} />}
    </Dialog>
  );
}

function MovesPreview({ moves }: StartedMoves) {
  const before = moves.reduce((most, { from }) => Math.max(most, from.length), 0);
  const after = moves[0]?.to.length ?? 0;
  return (
    <>
      <p class={after < before ? 'text-warn' : 'quiet'} role="status">
        Each partition will have {plural(after, 'replica')}
        {after < before
          ? ` instead of ${before}, which reduces fault tolerance. List ${before} brokers to keep the replication factor.`
          : '.'}{' '}
        A partition's first broker is its preferred leader.
      </p>
      <div class="preview">
        <Table label="Planned reassignments" columns={previewColumns} rows={moves} keyOf={({ partition }) => partition} />
      </div>
    </>
  );
}
