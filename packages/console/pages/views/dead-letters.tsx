// The dead letters of a topic that have not been redriven, and the dialog that sends all or the selected ones back.
import { Fragment } from 'preact';
import { useState } from 'preact/hooks';
import type { DeadLetterList, RedriveRequest, RedriveResult } from '../../src/contract.ts';
import { count, exactTime, plural, visibleLine } from '../format.ts';
import { Dialog } from '../parts/dialog.tsx';
import { Table, type Column } from '../parts/table.tsx';
import { Clipped, Name, Problem } from '../parts/texts.tsx';
import { call } from '../state/api.ts';
import { useAutomaticPreview } from '../state/preview.ts';
import { useApi } from '../state/query.ts';
import { linkTo } from '../state/route.ts';

type Row = DeadLetterList['records'][number];
type ProblemRow = RedriveResult['problems'][number];

const refreshMs = 5000;

export function DeadLetterTab({ topic, canRedrive }: { topic: string; canRedrive: boolean }) {
  const { data } = useApi<DeadLetterList>(['topics', topic, 'dead-letters'], { everyMs: refreshMs });
  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set());
  const [request, setRequest] = useState<RedriveRequest | null>(null);
  const [result, setResult] = useState<RedriveResult | null>(null);
  const chosen = data?.records.filter((row) => selected.has(keyOf(row))) ?? [];
  const ranges = chosen.map(({ partition, offset }) => ({ partition, from: offset, to: offset + 1 }));
  const toggle = (key: string) =>
    setSelected(new Set(selected.has(key) ? [...selected].filter((one) => one !== key) : [...selected, key]));
  const selectColumn: Column<Row> = {
    id: 'select',
    title: '',
    cell: (row) => (
      <input
        type="checkbox"
        aria-label={`Select ${keyOf(row)}`}
        checked={selected.has(keyOf(row))}
        onChange={() => toggle(keyOf(row))}
      />
    ),
  };
  return (
    <>
      {data !== null && data.count > 0 && (
        <div class="buttons">
          <span>{plural(data.count, 'dead letter')} not redriven</span>
          {canRedrive && (
            <>
              <button type="button" disabled={chosen.length === 0} onClick={() => setRequest({ ranges })}>
                Redrive selected
              </button>
              <button type="button" onClick={() => setRequest({})}>
                Redrive all
              </button>
            </>
          )}
        </div>
      )}
      {result !== null && (
        <div role="status">
          <p>Sent {plural(result.sent, 'record')} back.</p>
          <Problems result={result} />
        </div>
      )}
      <Table
        label="Dead letters"
        columns={canRedrive ? [selectColumn, ...columnsOf(topic)] : columnsOf(topic)}
        rows={data?.records ?? null}
        keyOf={keyOf}
        empty="There are no dead letters to redrive."
      />
      {data !== null && data.count > data.records.length && <p class="quiet">Showing the first {count(data.records.length)}.</p>}
      {request !== null && (
        <RedriveDialog
          topic={topic}
          request={request}
          onClose={() => setRequest(null)}
          onDone={(done) => {
            setResult(done);
            setSelected(new Set());
          }}
        />
      )}
    </>
  );
}

function keyOf({ partition, offset }: Row | ProblemRow): string {
  return `${partition}:${offset}`;
}

function columnsOf(topic: string): readonly Column<Row>[] {
  return [
    {
      id: 'record',
      title: 'Record',
      cell: (row) => <a href={linkTo(['topics', topic], { partition: row.partition, from: row.offset })}>{keyOf(row)}</a>,
    },
    {
      id: 'time',
      title: 'Time',
      isMinor: true,
      cell: ({ timestamp }) => (timestamp < 0 ? '–' : <span class="unbroken">{exactTime(timestamp)}</span>),
    },
    {
      id: 'source',
      title: 'Source',
      cell: ({ source }) =>
        source === null ? (
          '–'
        ) : (
          <a href={linkTo(['topics', source.topic], { partition: source.partition, from: source.offset })} class="unbroken">
            <Clipped text={source.topic} /> {source.partition}:{source.offset}
          </a>
        ),
    },
    { id: 'group', title: 'Group', isMinor: true, cell: ({ groupId }) => <Clipped text={groupId ?? '–'} /> },
    { id: 'attempts', title: 'Attempts', isNumber: true, isMinor: true, cell: ({ deliveryCount }) => deliveryCount ?? '–' },
    {
      id: 'reason',
      title: 'Reason',
      cell: ({ error, reason }) => <span class="reason wide">{visibleLine(error ?? reason)}</span>,
    },
    {
      id: 'value',
      title: 'Start of value',
      isMinor: true,
      cell: ({ preview }) => <span class="reason wide">{visibleLine(preview ?? '–')}</span>,
    },
  ];
}

interface DialogProps {
  readonly topic: string;
  readonly request: RedriveRequest;
  readonly onDone: (result: RedriveResult) => void;
  readonly onClose: () => void;
}

/** Shows a dry run. Confirming sends exactly the previewed dead letters, and only to the previewed topics. */
function RedriveDialog({ topic, request, onDone, onClose }: DialogProps) {
  const path = ['topics', topic, 'redrive'];
  const { result: plan, error } = useAutomaticPreview(request, (body) =>
    call<RedriveResult>(path, { method: 'POST', body, query: { dryRun: true } }),
  );
  const body: RedriveRequest = { ranges: plan?.ranges ?? [], topics: plan?.targets.map((target) => target.topic) ?? [] };
  return (
    <Dialog
      title="Redrive dead letters"
      action={plan === null ? 'Redrive' : `Redrive ${plural(plan.sent, 'record')}`}
      isReady={plan !== null && plan.sent > 0}
      unknownOutcome="The records may have been sent."
      onClose={onClose}
      onConfirm={async () => onDone(await call<RedriveResult>(path, { method: 'POST', body }))}
    >
      {plan === null && (error === null ? <p class="quiet">Reading the dead letters…</p> : <Problem text={error} />)}
      {plan?.targets.map((target) => (
        <Fragment key={target.topic}>
          <p>
            {plural(target.count, 'record')} will be sent to <Name text={target.topic} />, with a reset attempt count.
          </p>
          {target.otherGroups.length > 0 && (
            <p class="note warn">
              Every group that reads this topic receives them, even if it processed them before:{' '}
              {visibleLine(target.otherGroups.join(', '))}
            </p>
          )}
        </Fragment>
      ))}
      {plan?.hasMore === true && <p class="note warn">More dead letters remain. Redrive again afterwards, or use the CLI.</p>}
      {plan !== null && <Problems result={plan} />}
    </Dialog>
  );
}

function Problems({ result: { withoutHeaders, gone, failed, problems } }: { result: RedriveResult }) {
  return (
    <>
      {withoutHeaders > 0 && <p class="note warn">{plural(withoutHeaders, 'record')} without headers: the originals are gone.</p>}
      {gone + failed > 0 && (
        <>
          <p class="note warn">{plural(gone + failed, 'dead letter')} cannot be sent, and will stay in the list.</p>
          <div class="preview">
            <Table label="Dead letters that cannot be sent" columns={problemColumns} rows={problems} keyOf={keyOf} />
          </div>
        </>
      )}
    </>
  );
}

const problemColumns: readonly Column<ProblemRow>[] = [
  { id: 'record', title: 'Record', cell: keyOf },
  { id: 'reason', title: 'Reason', cell: ({ reason }) => <span class="reason">{visibleLine(reason)}</span> },
];
