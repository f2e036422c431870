// The Reassignments page: running partition reassignments, the balancer's controls and leader elections.
import { useState } from 'preact/hooks';
import type { ElectionResult, Moves as MovesData, TopicDetail } from '../../src/contract.ts';
import { bytes, plural, visibleLine } from '../format.ts';
import { Dialog, useAction } from '../parts/dialog.tsx';
import { ElectionSummary, ElectLeaders } from '../parts/election-dialog.tsx';
import { Field } from '../parts/fields.tsx';
import { Table, type Column } from '../parts/table.tsx';
import { Badge, Bar, Problem } from '../parts/texts.tsx';
import { call } from '../state/api.ts';
import { useApi } from '../state/query.ts';
import { linkTo } from '../state/route.ts';
import { can } from '../state/session.ts';

type Move = MovesData['moves'][number];
const refreshMs = 1500;

export function Moves() {
  const { data, error, reload } = useApi<MovesData>(['moves'], { everyMs: refreshMs });
  const [isMoving, setIsMoving] = useState(false);
  const [election, setElection] = useState<ElectionResult | null>(null);
  const { run, isBusy, error: failure } = useAction();
  const mayAlter = can('alterCluster');
  const change = (action: () => Promise<unknown>) => void run(action).then(reload);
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
            <button
              type="button"
              disabled={isBusy}
              onClick={() => change(() => call(['balance'], { method: 'PUT', body: { isPaused: !data.isPaused } }))}
            >
              {data.isPaused ? 'Resume balancing' : 'Pause balancing'}
            </button>
            <button type="button" onClick={() => setIsMoving(true)}>
              Reassign partitions
            </button>
            <ElectLeaders onResult={setElection} />
            {data.moves.length > 0 && (
              <button
                type="button"
                class="danger-quiet"
                disabled={isBusy}
                onClick={() => change(() => call(['moves'], { method: 'DELETE' }))}
              >
                Cancel all
              </button>
            )}
          </div>
        )}
      </header>
      {election !== null && <ElectionSummary result={election} />}
      {failure !== null && <Problem text={failure} />}
      <Table
        label="Reassignments"
        columns={mayAlter ? [...columns, cancelColumn(change)] : columns}
        rows={data?.moves ?? null}
        keyOf={({ topic, partition }) => `${topic}-${partition}`}
        error={error}
        empty="No reassignments are in progress. The balancer starts them when a broker joins, leaves or is overloaded."
      />
      {isMoving && <ReassignDialog onClose={() => setIsMoving(false)} reload={reload} />}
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

function cancelColumn(change: (action: () => Promise<unknown>) => void): Column<Move> {
  return {
    id: 'cancel',
    title: '',
    cell: ({ topic, partition }) => (
      <button
        type="button"
        class="small"
        onClick={() => change(() => call(['moves'], { method: 'DELETE', query: { topic, partition } }))}
      >
        Cancel
      </button>
    ),
  };
}

function ReassignDialog({ onClose, reload }: { onClose: () => void; reload: () => void }) {
  const [topic, setTopic] = useState('');
  const [partitions, setPartitions] = useState('');
  const [to, setTo] = useState('');
  const brokers = numbersOf(to);
  const chosen = numbersOf(partitions);
  const { data } = useApi<TopicDetail>(topic === '' ? null : ['topics', topic]);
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
        reload();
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
