// The Reassignments page: running partition reassignments, the balancer's controls and leader elections.
import { useState } from 'preact/hooks';
import type { ElectionResult, Moves as MovesData, TopicDetail } from '../../src/contract.ts';
import { bytes, plural, visibleLine } from '../format.ts';
import { Dialog } from '../parts/dialog.tsx';
import { ElectionSummary, ElectLeaders } from '../parts/election-dialog.tsx';
import { Field } from '../parts/fields.tsx';
import { ActionButton } from '../parts/form.tsx';
import { Table, type Column } from '../parts/table.tsx';
import { Badge, Bar } from '../parts/texts.tsx';
import { call } from '../state/api.ts';
import { useDraft } from '../state/draft.ts';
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
        {mayAlter && data !== null && (
          <div class="buttons">
            <ActionButton
              title={data.isPaused ? 'Resume balancing' : 'Pause balancing'}
              onRun={() => call(['balance'], { method: 'PUT', body: { isPaused: !data.isPaused } })}
            />
            <button type="button" onClick={() => setIsMoving(true)}>
              Reassign partitions
            </button>
            <ElectLeaders onResult={setElection} />
            {data.moves.length > 0 && (
              <ActionButton title="Cancel all" class="danger-quiet" onRun={() => call(['moves'], { method: 'DELETE' })} />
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
  cell: ({ topic, partition }) => (
    <ActionButton title="Cancel" class="small" onRun={() => call(['moves'], { method: 'DELETE', query: { topic, partition } })} />
  ),
};

function ReassignDialog({ onClose }: { onClose: () => void }) {
  const [topic, setTopic] = useDraft('reassign.topic', '');
  const [partitions, setPartitions] = useDraft('reassign.partitions', '');
  const [to, setTo] = useDraft('reassign.to', '');
  const brokers = numbersOf(to);
  const chosen = numbersOf(partitions);
  const { data } = useApi<Pick<TopicDetail, 'replicationFactor'>>(topic === '' ? null : ['topics', topic], {
    // The user may not have finished typing the name.
    recover: ({ isRejection }) => (isRejection ? { replicationFactor: 0 } : null),
  });
  const before = data?.replicationFactor ?? 0;
  const isLess = brokers !== null && brokers.length > 0 && brokers.length < before;
  return (
    <Dialog
      title="Reassign partitions"
      action="Reassign"
      isReady={topic !== '' && brokers !== null && brokers.length > 0 && chosen !== null}
      onClose={onClose}
      onConfirm={async () => {
        const some = chosen === null || chosen.length === 0 ? {} : { partitions: chosen };
        await call(['moves'], { method: 'POST', body: { topic, to: brokers, ...some } });
      }}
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
        hint="The first broker is the preferred leader."
      />
      {brokers !== null && brokers.length > 0 && (
        <p class={isLess ? 'text-warn' : 'quiet'} role="status">
          Each partition will have {plural(brokers.length, 'replica')}
          {isLess
            ? ` instead of ${before}, which reduces fault tolerance. List ${before} brokers to keep the replication factor.`
            : '.'}
        </p>
      )}
    </Dialog>
  );
}

/** Parses a list of integers. Returns null if the text contains anything else. */
function numbersOf(text: string): readonly number[] | null {
  const tokens = text.split(/[\s,]+/).filter((token) => token !== '');
  return tokens.every((token) => /^\d+$/.test(token)) ? tokens.map(Number) : null;
}
