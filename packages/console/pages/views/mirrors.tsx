// The Mirrors page: topics mirrored from another cluster, with their lag, copy rate and promotion.
import { useEffect, useRef, useState } from 'preact/hooks';
import type { MirroredTopicRow, MirrorRow, Mirrors as MirrorsData } from '../../src/contract.ts';
import { count, duration, plural, short, visibleLine } from '../format.ts';
import { Dialog } from '../parts/dialog.tsx';
import { ActionButton } from '../parts/form.tsx';
import { Paging, Search, Table, useListQuery, type Column } from '../parts/table.tsx';
import { Badge, Name, Problem, Prose } from '../parts/texts.tsx';
import { call } from '../state/api.ts';
import { useApi } from '../state/query.ts';
import { linkTo } from '../state/route.ts';
import { can } from '../state/session.ts';

const refreshMs = 2000;
/** The maximum number of problems listed for each mirror. The State column shows their total count. */
const shownProblems = 10;

interface Promotion {
  readonly mirror: string;
  /** Null to promote all of the mirror's topics. */
  readonly topic: string | null;
}

export function Mirrors() {
  const { query, sort, offset, search } = useListQuery('name');
  const { data } = useApi<MirrorsData>(['mirrors'], { query, everyMs: refreshMs, keepsPrevious: true });
  const [promotion, setPromotion] = useState<Promotion | null>(null);
  const [warnings, setWarnings] = useState<readonly string[]>([]);
  const rates = useRates(data);
  const mayAlter = can('alterConfigs');
  const hasMirrors = data !== null && data.mirrors.length > 0;
  return (
    <>
      <header class="head">
        <h1>Mirrors</h1>
        {hasMirrors && <Search label="Search mirrored topics" />}
      </header>
      {warnings.length > 0 && <PromotionWarnings warnings={warnings} onDismiss={() => setWarnings([])} />}
      <Table
        label="Mirrors"
        columns={mayAlter ? [...mirrorColumns, mirrorActions(setPromotion)] : mirrorColumns}
        rows={data?.mirrors ?? null}
        keyOf={({ name }) => name}
        empty={<Prose text="There are no mirrors. Create one with `jackdaw mirror create`." />}
      />
      {data?.mirrors.flatMap(({ name, problems }) =>
        (problems ?? []).slice(0, shownProblems).map((problem) => <Problem key={name + problem} text={`${name}: ${problem}`} />),
      )}
      {hasMirrors && (
        <Table
          label="Mirrored topics"
          columns={topicColumns(rates, mayAlter ? setPromotion : null)}
          rows={data.items}
          sort={sort}
          keyOf={({ topic }) => topic}
          empty={search === '' ? 'No topics are being mirrored.' : `No mirrored topic matches “${search}”.`}
        />
      )}
      {data !== null && data.total > 0 && <Paging total={data.total} offset={offset} noun="mirrored topics" />}
      {promotion !== null && <PromoteDialog {...promotion} onClose={() => setPromotion(null)} onPromoted={setWarnings} />}
    </>
  );
}

/** Computes each topic's copy rate, in offsets per second, from the last two responses. */
function useRates(data: MirrorsData | null): ReadonlyMap<string, number> {
  const [rates, setRates] = useState<ReadonlyMap<string, number>>(new Map());
  const before = useRef<{ readonly copied: ReadonlyMap<string, number>; readonly atMs: number } | null>(null);
  useEffect(() => {
    if (data === null) return;
    const atMs = performance.now();
    const { copied: earlier, atMs: earlierMs } = before.current ?? { copied: new Map<string, number>(), atMs: 0 };
    before.current = { copied: new Map(data.items.map(({ topic, copied }) => [topic, copied])), atMs };
    const known = data.items.filter(({ topic }) => earlier.has(topic));
    const rateOf = ({ topic, copied }: MirroredTopicRow): number =>
      (Math.max(0, copied - (earlier.get(topic) ?? copied)) / (atMs - earlierMs)) * 1000;
    setRates(new Map(known.map((row) => [row.topic, rateOf(row)])));
  }, [data]);
  return rates;
}

const mirrorColumns: readonly Column<MirrorRow>[] = [
  { id: 'name', title: 'Mirror', cell: ({ name }) => <Name text={name} /> },
  { id: 'source', title: 'Source', isMinor: true, cell: ({ source }) => visibleLine(source) },
  { id: 'topics', title: 'Topics', isNumber: true, cell: ({ topics }) => count(topics) },
  {
    id: 'state',
    title: 'State',
    cell: ({ isPaused, problems }) =>
      !isPaused && problems !== null && problems.length > 0 ? (
        <Badge tone="bad">{plural(problems.length, 'problem')}</Badge>
      ) : (
        <Badge tone={isPaused ? 'warn' : 'good'}>{isPaused ? 'paused' : 'running'}</Badge>
      ),
  },
];

function mirrorActions(promote: (promotion: Promotion) => void): Column<MirrorRow> {
  return {
    id: 'actions',
    title: '',
    cell: (row) => (
      <>
        <ActionButton
          title={row.isPaused ? 'Resume' : 'Pause'}
          class="small"
          onRun={() => call(['mirrors', row.name], { method: 'PUT', body: { isPaused: !row.isPaused } })}
        />{' '}
        {row.canCancel && (
          <ActionButton
            title="Cancel promotion"
            class="small"
            onRun={() => call(['mirrors', row.name, 'cancel'], { method: 'POST', body: {} })}
          />
        )}{' '}
        {row.topics > 0 && (
          <button type="button" class="small" onClick={() => promote({ mirror: row.name, topic: null })}>
            Promote all
          </button>
        )}
      </>
    ),
  };
}

function topicColumns(
  rates: ReadonlyMap<string, number>,
  onPromote: ((promotion: Promotion) => void) | null,
): readonly Column<MirroredTopicRow>[] {
  return [
    {
      id: 'name',
      title: 'Topic',
      isSortable: true,
      cell: ({ topic }) => <a href={linkTo(['topics', topic])}>{visibleLine(topic)}</a>,
    },
    { id: 'mirror', title: 'Mirror', isSortable: true, isMinor: true, cell: ({ mirror }) => visibleLine(mirror) },
    {
      id: 'state',
      title: 'State',
      isSortable: true,
      cell: ({ state, problem, isPaused }) =>
        isPaused === true && problem === null ? (
          <Badge tone="warn">paused</Badge>
        ) : (
          <Badge tone={problem !== null ? 'bad' : state === 'mirroring' ? 'good' : 'accent'}>
            {problem !== null ? 'stopped' : state}
          </Badge>
        ),
    },
    { id: 'partitions', title: 'Partitions', isNumber: true, isMinor: true, cell: ({ partitions }) => count(partitions) },
    {
      id: 'missing',
      title: 'Lag',
      isNumber: true,
      isSortable: true,
      cell: ({ missing }) => (missing === null ? '–' : count(missing)),
    },
    {
      id: 'behind',
      title: 'Behind',
      isNumber: true,
      isMinor: true,
      cell: ({ lagMs }) => (lagMs === null ? '–' : duration(lagMs)),
    },
    {
      id: 'contact',
      title: 'Last contact',
      isNumber: true,
      isMinor: true,
      cell: ({ lastContactAgeMs: ageMs }) => (ageMs === null ? '–' : `${duration(ageMs)} ago`),
    },
    {
      id: 'rate',
      title: 'Records/s',
      isNumber: true,
      isMinor: true,
      cell: ({ topic }) => {
        const rate = rates.get(topic);
        return rate === undefined ? '–' : short(Math.round(rate));
      },
    },
    {
      id: 'problem',
      title: 'Problem',
      isSortable: true,
      cell: ({ problem }) =>
        problem !== null && (
          <span class="text-bad reason">
            <Prose text={problem} />
          </span>
        ),
    },
    ...(onPromote === null
      ? []
      : [
          {
            id: 'promote',
            title: '',
            cell: ({ mirror, topic, state }: MirroredTopicRow) =>
              state !== 'promoting' && (
                <button type="button" class="small" onClick={() => onPromote({ mirror, topic })}>
                  Promote
                </button>
              ),
          },
        ]),
  ];
}

function PromotionWarnings({ warnings, onDismiss }: { warnings: readonly string[]; onDismiss: () => void }) {
  return (
    <div class="note warn" role="alert">
      The promotion has started, with {plural(warnings.length, 'warning')}:
      <ul>
        {warnings.map((warning) => (
          <li key={warning}>
            <Prose text={warning} />
          </li>
        ))}
      </ul>
      <button type="button" class="small" onClick={onDismiss}>
        Dismiss
      </button>
    </div>
  );
}

interface PromoteDialogProps extends Promotion {
  readonly onClose: () => void;
  readonly onPromoted: (warnings: readonly string[]) => void;
}

function PromoteDialog({ mirror, topic, onClose, onPromoted }: PromoteDialogProps) {
  const [isNow, setIsNow] = useState(false);
  return (
    <Dialog
      title={topic === null ? 'Promote all topics' : 'Promote the topic'}
      action="Promote"
      isDangerous={isNow}
      onClose={onClose}
      onConfirm={async () => {
        const { warnings = [] } = await call<{ warnings?: readonly string[] }>(['mirrors', mirror, 'promote'], {
          method: 'POST',
          body: { isNow, ...(topic === null ? {} : { topics: [topic] }) },
        });
        onPromoted(warnings);
      }}
    >
      <p>
        Mirroring of <Name text={topic ?? mirror} /> stops once the source's last record is copied. Clients can then produce to
        this cluster. Stop the producers and consumers on the source cluster first. Nothing is promoted if the copy differs from
        the source.
      </p>
      <label class="check">
        <input type="checkbox" checked={isNow} onChange={(event) => setIsNow(event.currentTarget.checked)} /> Promote immediately:
        records that have not been mirrored yet will never be copied
      </label>
    </Dialog>
  );
}
