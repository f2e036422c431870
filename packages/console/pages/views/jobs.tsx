// A queue's jobs: the lists by state and key, the lookup by id, and the actions for one job.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { JobList, JobRow, QueueDetail } from '../../src/contract.ts';
import { bytes, duration, exactTime, visible, visibleLine } from '../format.ts';
import { Dialog } from '../parts/dialog.tsx';
import { Field, Tabs } from '../parts/fields.tsx';
import { Table, type Column } from '../parts/table.tsx';
import { Badge, Copy, Name, When, type Tone } from '../parts/texts.tsx';
import { announce } from '../state/action.ts';
import { call } from '../state/api.ts';
import { now } from '../state/live.ts';
import { useApi } from '../state/query.ts';
import { go, linkTo, route } from '../state/route.ts';
import { usable, viewer } from '../state/session.ts';

interface Change {
  readonly action: 'retry' | 'remove';
  readonly job: JobRow;
}

/** `retry` is the button's title, for the states that have one. */
const states: Record<JobRow['state'], { readonly title: string; readonly tone: Tone; readonly retry?: string }> = {
  waiting: { title: 'Waiting', tone: 'quiet' },
  running: { title: 'Running', tone: 'accent' },
  backoff: { title: 'In backoff', tone: 'warn', retry: 'Retry now' },
  delayed: { title: 'Delayed', tone: 'quiet', retry: 'Run now' },
  repeating: { title: 'Repeating', tone: 'quiet', retry: 'Run now' },
  dead: { title: 'Dead', tone: 'bad', retry: 'Retry now' },
  finished: { title: 'Finished', tone: 'good' },
};
const outcomes: Record<NonNullable<JobRow['outcome']>, string> = {
  completed: 'This job has completed.',
  removed: 'This job was removed.',
  discarded: 'This job has failed, and is no longer among the dead letters of this queue.',
  unknown: 'The brokers do not know whether this job has completed, failed or was removed.',
};
const listedStates = ['waiting', 'running', 'backoff', 'delayed', 'repeating', 'dead', 'finished'] as const;
const refreshMs = 3000;
const maxCellLength = 120;
const maxNameLength = 19;
const jobsPerPage = 25;
/** A cursor leads only to older jobs, so this remembers the cursor of the page before each one. */
const newerCursors = new Map<string, string>();
viewer.subscribe(() => newerCursors.clear());

export function Jobs({ queue: { name: queue, rights, readableStates = listedStates, alterableStates } }: { queue: QueueDetail }) {
  const [id = '', record = '', key = '', state = '', cursor = ''] = ['id', 'record', 'key', 'state', 'cursor'].map((name) =>
    route.value.query.get(name),
  );
  const path = ['queues', queue, 'jobs'];
  const query = { id, key, state, cursor, order: 'newest', limit: jobsPerPage };
  const linked = useApi<JobList>(path, { query: { ...query, record }, everyMs: refreshMs });
  // A job gets a new record whenever it is retried, comes due or dies.
  const hasMoved = record !== '' && linked.data?.jobs.length === 0;
  const newest = useApi<JobList>(hasMoved ? path : null, { query, everyMs: refreshMs });
  const { data, reload } = hasMoved ? newest : linked;
  const [change, setChange] = useState<Change | null>(null);
  const actionsOf = (job: JobRow) =>
    usable(rights).includes('alter-jobs') &&
    alterableStates?.includes(job.state) !== false &&
    job.state !== 'running' &&
    job.state !== 'finished' && (
      <span class="actions">
        {states[job.state].retry !== undefined && (
          <button type="button" class="small" onClick={() => setChange({ action: 'retry', job })}>
            {states[job.state].retry}
          </button>
        )}
        <button type="button" class="danger-quiet small" onClick={() => setChange({ action: 'remove', job })}>
          Remove
        </button>
      </span>
    );
  const tabOf = (value: string, text: string) => ({ value, text, href: linkTo(['queues', queue], { state: value, key }) });
  const found = id === '' ? undefined : data?.jobs[0];
  const columns = [...listColumnsOf(queue, state), { id: 'actions', title: '', cell: actionsOf }].filter(({ cell }) =>
    data?.jobs.some((job) => (cell(job) ?? false) !== false),
  );
  const turnTo = (to: string) => go(linkTo(['queues', queue], { state, key, cursor: to }));
  const older = data?.nextCursor ?? null;
  if (older !== null) newerCursors.set(older, cursor);
  return (
    <>
      <JobSearch queue={queue} shown={{ id, key }} reload={reload} />
      <Tabs
        label="Job states"
        current={id === '' ? state : 'none'}
        tabs={[
          tabOf('', 'All but finished'),
          ...listedStates.filter((one) => readableStates.includes(one)).map((one) => tabOf(one, states[one].title)),
        ]}
      />
      {hasMoved && found !== undefined && (
        <p class="note warn" role="status">
          The job is no longer at the linked record. This is the newest job with its id.
        </p>
      )}
      {data?.unfinished !== undefined && (
        <p class="note warn" role="status">
          <a href={jobLink(queue, data.unfinished)}>An older job with this id</a> is still{' '}
          {states[data.unfinished.state].title.toLowerCase()}.
        </p>
      )}
      {found === undefined ? (
        <Table
          label="Jobs"
          columns={columns}
          rows={data?.jobs ?? null}
          keyOf={({ record }) => Object.values(record).join()}
          empty={id === '' ? 'There are no such jobs.' : 'No unfinished, dead or recently finished job has this id.'}
        />
      ) : (
        <Job queue={queue} job={found}>
          {actionsOf(found)}
        </Job>
      )}
      {(cursor !== '' || older !== null) && (
        <nav class="paging" aria-label="Pages">
          <span>Newest first</span>
          <button type="button" disabled={cursor === ''} onClick={() => turnTo('')}>
            Newest
          </button>
          <button type="button" disabled={!newerCursors.has(cursor)} onClick={() => turnTo(newerCursors.get(cursor) ?? '')}>
            Newer
          </button>
          <button type="button" disabled={older === null} onClick={() => turnTo(older ?? '')}>
            Older
          </button>
        </nav>
      )}
      {change !== null && <ChangeDialog {...change} path={path} onClose={() => setChange(null)} />}
    </>
  );
}

/** Several jobs may have the same id, so the link also names the job's record. */
function jobLink(queue: string, { id, record: { topic, partition, offset } }: JobRow): string {
  return linkTo(['queues', queue], { id, record: `${topic}:${partition}:${offset}` });
}

function JobSearch({ queue, shown, reload }: { queue: string; shown: { id: string; key: string }; reload: () => void }) {
  const [typed, setTyped] = useState(shown);
  function submit(event: Event): void {
    event.preventDefault();
    if (typed.id === shown.id && typed.key === shown.key) reload();
    else go(linkTo(['queues', queue], typed));
  }
  return (
    <form class="toolbar" role="search" onSubmit={submit}>
      <Field label="Job id" type="search" value={typed.id} onText={(id) => setTyped({ id, key: '' })} />
      <Field label="Key" type="search" value={typed.key} onText={(key) => setTyped({ id: '', key })} />
      <button type="submit">Find</button>
    </form>
  );
}

/** A cell is null if it does not apply to the job. The list shortens texts, and a job's own page shows them in full. */
function columnsOf(queue: string, isFull: boolean): Column<JobRow>[] {
  const shortened = (text: string) => (!isFull && text.length > maxCellLength ? `${text.slice(0, maxCellLength)}…` : text);
  // Keep both ends of a long id, because ids often share a prefix.
  const link = (name: 'id' | 'key', text: string | null, href = linkTo(['queues', queue], { [name]: text })) =>
    text === null ? null : (
      <a href={href} class={isFull ? undefined : 'unbroken'} title={visibleLine(text)}>
        <Name text={isFull || text.length <= maxNameLength ? text : `${text.slice(0, 8)}…${text.slice(-8)}`} />
      </a>
    );
  const time = (at: number | null = null) =>
    at === null || at < 0 ? null : <span class="unbroken">{isFull ? exactTime(at) : <When at={at} />}</span>;
  return [
    { id: 'id', title: 'Job', cell: (job) => link('id', job.id, jobLink(queue, job)) },
    {
      id: 'state',
      title: 'State',
      cell: ({ state, outcome }) =>
        isFull || outcome === null || outcome === 'unknown' ? (
          <Badge tone={states[state].tone}>{states[state].title.toLowerCase()}</Badge>
        ) : (
          <Badge tone={outcome === 'completed' ? 'good' : 'quiet'}>{outcome}</Badge>
        ),
    },
    { id: 'key', title: 'Key', cell: ({ key }) => link('key', key) },
    { id: 'added', title: 'Added', cell: ({ addedMs }) => time(addedMs) },
    { id: 'failed', title: 'Failed', cell: ({ failedMs }) => time(failedMs) },
    {
      id: 'data',
      title: 'Data',
      cell: ({ value }) =>
        isFull || value === null ? null : (
          <span class="name reason wide excerpt" title={visibleLine(value)}>
            {visibleLine(shortened(value))}
          </span>
        ),
    },
    { id: 'attempts', title: 'Attempts', isNumber: true, isMinor: true, cell: ({ attempts }) => attempts },
    { id: 'next', title: 'Next run', cell: nextRunOf },
    { id: 'waits', title: 'Waits for', cell: ({ waitsFor }) => link('id', waitsFor) },
    {
      id: 'error',
      title: 'Last error',
      cell: ({ error }) => (error === null ? null : <span class="reason wide">{visibleLine(shortened(error))}</span>),
    },
  ];
}

/** Shows some facts as notes in another column, so that the table fits a laptop even if it has jobs in every state. */
function listColumnsOf(queue: string, state: string): Column<JobRow>[] {
  const all = columnsOf(queue, false);
  const notes: Readonly<Record<string, string[]>> = { id: ['key'], state: state === '' ? ['failed', 'next', 'waits'] : [] };
  const omitted = [...Object.values(notes).flat(), ...(state === '' || state === 'finished' ? [] : ['state'])];
  const withNotes = (column: Column<JobRow>, ids: readonly string[]) => (job: JobRow) => [
    column.cell(job),
    all.map(({ id, title, cell }) => {
      const content = ids.includes(id) ? cell(job) : null;
      return (
        content !== null && (
          <small key={id} class="note">
            {title.toLowerCase()} {content}
          </small>
        )
      );
    }),
  ];
  return all
    .filter(({ id }) => !omitted.includes(id))
    .map((column) => ({ ...column, cell: column.id in notes ? withNotes(column, notes[column.id] ?? []) : column.cell }));
}

function nextRunOf({ nextRunMs, repeat }: JobRow): ComponentChildren {
  if (nextRunMs === null) return null;
  const seconds = Math.ceil((nextRunMs - now.value) / 1000);
  return (
    <>
      <span class="unbroken" title={exactTime(nextRunMs)}>
        {seconds > 0 ? `in ${duration(seconds * 1000)}` : 'due'}
      </span>{' '}
      {repeat !== null && (
        <small class="quiet note">
          {'cron' in repeat ? `${repeat.cron} (${repeat.timeZone})` : `every ${duration(repeat.everyMs)}`}
        </small>
      )}
    </>
  );
}

function Job({ queue, job, children }: { queue: string; job: JobRow; children: ComponentChildren }) {
  const { topic, partition, offset } = job.record;
  const position = `${topic} ${partition}:${offset}`;
  const { code = null, causes = [], stack = null } = job.errorDetails ?? {};
  const facts = [
    ...columnsOf(queue, true)
      .slice(1)
      .map(({ title, cell }) => ({ title, content: cell(job) })),
    { title: 'Error code', content: code === null ? null : <Name text={code} /> },
    { title: 'Caused by', content: causes.length === 0 ? null : causes.map((cause, i) => <p key={i}>{visibleLine(cause)}</p>) },
  ];
  const isTruncated = new TextEncoder().encode(job.value ?? '').length < job.valueBytes;
  return (
    <section class="panel" aria-label="Job">
      <header>
        <h2>
          Job <Name text={job.id} />
        </h2>
        {children}
      </header>
      <div class="message-details">
        <dl class="job-facts">
          {facts.map(
            ({ title, content }) =>
              content !== null && (
                <div key={title}>
                  <dt>{title}</dt>
                  <dd>{content}</dd>
                </div>
              ),
          )}
          <div>
            <dt>Record</dt>
            <dd>
              <a href={linkTo(['topics', topic], { partition, from: offset })}>{position}</a>
            </dd>
          </div>
        </dl>
        {job.outcome !== null && <p class="quiet">{outcomes[job.outcome]}</p>}
        {job.value !== null && <Text title="Data" text={job.value} />}
        {isTruncated && <p class="quiet">This is the start of {bytes(job.valueBytes)}. Open the record to see more.</p>}
        {stack !== null && <Text title="Stack" text={stack} />}
      </div>
    </section>
  );
}

function Text({ title, text }: { title: string; text: string }) {
  return (
    <div>
      <h4>
        {title} <Copy text={text} label={`the ${title.toLowerCase()}`} />
      </h4>
      <pre class="content">{visible(text)}</pre>
    </div>
  );
}

function ChangeDialog({ action, job: { id, state, record }, path, onClose }: Change & { path: string[]; onClose: () => void }) {
  const isRemoval = action === 'remove';
  async function apply(): Promise<void> {
    await call(path, { method: 'POST', body: { action, id, record } });
    announce(`Job ${id} was ${isRemoval ? 'removed' : 'queued'}.`);
  }
  return (
    <Dialog
      title={isRemoval ? 'Remove job' : 'Run job now'}
      action={isRemoval ? 'Remove' : (states[state].retry ?? '')}
      isDangerous={isRemoval}
      onConfirm={apply}
      onClose={onClose}
    >
      <p>
        Job <Name text={id} />{' '}
        {isRemoval ? 'will be removed without running. This cannot be undone.' : 'will be queued for the workers now.'}
      </p>
    </Dialog>
  );
}
