// The page for one queue: its counts, its settings, its jobs, and the actions that affect all of them.
import { useEffect, useState } from 'preact/hooks';
import { formatDuration } from '@jackdaw/base/notation';
import type { AddedJob, QueueDetail, QueueSettings } from '../../src/contract.ts';
import { count, plural } from '../format.ts';
import { DataScope } from '../parts/data-scope.tsx';
import { DeleteDialog, Dialog } from '../parts/dialog.tsx';
import { Field, TextArea } from '../parts/fields.tsx';
import { ActionButton } from '../parts/form.tsx';
import { Metric } from '../parts/metric.tsx';
import { Skeleton } from '../parts/table.tsx';
import { Command, Name, Prose } from '../parts/texts.tsx';
import { announce } from '../state/action.ts';
import { call, shownTopic } from '../state/api.ts';
import { clusterCommand } from '../state/command.ts';
import { useDraft } from '../state/draft.ts';
import { useApi } from '../state/query.ts';
import { go, linkTo, route } from '../state/route.ts';
import { session, usable } from '../state/session.ts';
import { Jobs } from './jobs.tsx';
import { queueCounts, QueueState } from './queues.tsx';
import { QueueTopicDependents } from './topic-usage.tsx';

const refreshMs = 3000;
const settingsRefreshMs = 10_000;

export function Queue({ name }: { name: string }) {
  const path = ['queues', name];
  const { data } = useApi<QueueDetail>(path, { everyMs: refreshMs });
  const [open, setOpen] = useDraft<'add' | 'purge' | 'delete' | null>('queue.open', null);
  // An open dialog stays tied to the queue that the user saw, even if it is recreated.
  if (data !== null && open === null) shownTopic.current = { name, id: data.topicId };
  useEffect(() => () => void (shownTopic.current = null), []);
  const rights = usable(data?.rights);
  const close = () => setOpen(null);
  return (
    <>
      <header class="head">
        <h1>
          <a href={linkTo(['queues'])}>Queues</a> <span class="quiet">/</span> <Name text={name} />
        </h1>
        {data !== null && (
          <p class="summary">
            <QueueState {...data} />
            {data.ordered === true && <span title="A key's next job waits for the previous one">ordered by key</span>}
            {(data.workers ?? 0) > 0 && <a href={linkTo(['groups', name])}>workers and charts</a>}
            {(data.dead ?? 0) > 0 && data.readableStates?.includes('dead') !== false && (
              <a href={linkTo(['topics', `dlq.${name}`, 'dead-letters'])}>redrive</a>
            )}
          </p>
        )}
        <div class="buttons">
          {data?.canAddJobs === true && session.value?.isReadOnly === false && (
            <button type="button" class="primary" onClick={() => setOpen('add')}>
              Add job
            </button>
          )}
          {rights.includes('pause') && (
            <ActionButton
              title={data?.paused === true ? 'Resume' : 'Pause'}
              onRun={() => call(path, { method: 'PUT', body: { isPaused: data?.paused !== true } })}
            />
          )}
          {rights.includes('alter-jobs') && data?.alterableStates?.includes('delayed') !== false && (
            <button type="button" class="danger-quiet" onClick={() => setOpen('purge')}>
              Purge
            </button>
          )}
          {rights.includes('delete') && (
            <button type="button" class="danger-quiet" onClick={() => setOpen('delete')}>
              Delete
            </button>
          )}
        </div>
      </header>
      {data === null ? (
        <Skeleton />
      ) : (
        <>
          <Counts queue={data} />
          <DataScope>
            <Settings name={name} />
          </DataScope>
          <DataScope>
            <Jobs key={JSON.stringify([...route.value.query])} queue={data} />
          </DataScope>
        </>
      )}
      {data !== null && open === 'add' && <AddDialog name={name} onClose={close} />}
      {data !== null && open === 'purge' && <PurgeDialog name={name} states={data.alterableStates} onClose={close} />}
      {data !== null && open === 'delete' && (
        <DeleteDialog
          noun="queue"
          name={name}
          onClose={close}
          onConfirm={() => call(path, { method: 'DELETE', body: { name } }).then(() => go(linkTo(['queues'])))}
        >
          <p>Its jobs, dead letters and settings will be permanently deleted. Stop its workers first.</p>
          {[name, `${name}.schedule`, `dlq.${name}`, `dlq.${name}.redrive`]
            .filter((topic) => data.missingTopics?.includes(topic) !== true)
            .map((topic) => (
              <QueueTopicDependents key={topic} queue={name} topic={topic} />
            ))}
        </DeleteDialog>
      )}
    </>
  );
}

function Counts({ queue }: { queue: QueueDetail }) {
  const isUnattended = queue.workers === 0 && queue.inFlight === 0 && (queue.waiting ?? 0) > 0;
  return (
    <>
      <dl class="figures">
        {queueCounts.map(({ id, title, note }) => {
          const value = queue[id];
          const tone = value === null || (id === 'workers' && isUnattended) ? 'warn' : id === 'dead' && value > 0 ? 'bad' : '';
          return <Metric key={id} title={title} note={note} tone={tone} value={value === null ? 'unknown' : count(value)} />;
        })}
      </dl>
      {queue.missingTopics !== undefined && (
        <div class="problem" role="alert">
          <p>This queue lacks {queue.missingTopics.join(' and ')}. To add what is missing, run:</p>
          <Command text={clusterCommand(`queue create ${queue.name}`)} />
        </div>
      )}
      {queue.accessWarning !== undefined && (
        <p class="note warn">
          <Prose text={queue.accessWarning} />
        </p>
      )}
      {isUnattended && <p class="note warn">This queue has no workers. Its jobs wait until you start one.</p>}
      {queue.unknown.map(({ counts, reason }) => (
        <p key={counts[0]} class="note warn">
          Unknown ({counts.join(', ')}): <Prose text={reason} />
        </p>
      ))}
    </>
  );
}

function Settings({ name }: { name: string }) {
  const { data } = useApi<QueueSettings>(['queues', name, 'settings'], { everyMs: settingsRefreshMs });
  if (data === null) return null;
  const { delivery, storage } = data;
  const { backoff, rateLimit } = delivery ?? {};
  const hidden = 'hidden without DESCRIBE_CONFIGS';
  const settings = {
    ...(delivery === null
      ? { 'Group settings': hidden }
      : {
          Attempts: count(delivery.attempts),
          Backoff: backoff ? [...new Set([backoff.firstMs, backoff.maxMs])].map(formatDuration).join(' to ') : 'none',
          'Rate limit': rateLimit ? `${count(rateLimit.max)} per ${formatDuration(rateLimit.perMs)}` : 'none',
          Lock: formatDuration(delivery.lockMs),
        }),
    ...(storage === null
      ? { 'Topic settings': hidden }
      : {
          'Id window': storage.idWindowMs > 0 ? formatDuration(storage.idWindowMs) : 'none',
          ...(storage.isUniqueUntilFinished && { 'Unique ids': 'until finished' }),
          Retention: storage.retentionMs < 0 ? 'for ever' : formatDuration(storage.retentionMs),
        }),
  };
  return (
    <dl class="queue-settings">
      {Object.entries(settings).map(([title, text]) => (
        <div key={title}>
          <dt>{title}</dt>
          <dd>{text}</dd>
        </div>
      ))}
    </dl>
  );
}

interface DialogProps {
  readonly name: string;
  readonly onClose: () => void;
}

function AddDialog({ name, onClose }: DialogProps) {
  const [value, setValue] = useDraft('queue.value', '');
  const [options, setOptions] = useDraft('queue.options', { jobId: '', key: '', delay: '' });
  const fieldOf = (option: keyof typeof options) => ({
    value: options[option],
    onText: (text: string) => setOptions({ ...options, [option]: text }),
  });
  async function add(): Promise<void> {
    const body = { value, ...Object.fromEntries(Object.entries(options).filter(([, text]) => text !== '')) };
    const { id, isDuplicate } = await call<AddedJob>(['queues', name, 'add'], { method: 'POST', body });
    if (isDuplicate) throw new Error(`An earlier job has taken the id ${id}, so nothing was added.`);
    announce(`Job ${id} was added.`);
  }
  return (
    <Dialog
      title="Add job"
      action="Add"
      unknownOutcome="The job may have been added."
      isReady={value !== ''}
      onConfirm={add}
      onClose={onClose}
    >
      <TextArea label="Data, as JSON" rows={6} value={value} onText={setValue} />
      <Field label="Id" placeholder="generated" {...fieldOf('jobId')} />
      <div class="pair">
        <Field label="Key" placeholder="none" {...fieldOf('key')} />
        <Field label="Delay" placeholder="none, or such as 10m" {...fieldOf('delay')} />
      </div>
    </Dialog>
  );
}

function PurgeDialog({ name, states, onClose }: DialogProps & { states: QueueDetail['alterableStates'] }) {
  const [typed, setTyped] = useState('');
  const [scope, setScope] = useState({ repeating: false, dead: false });
  async function purge(): Promise<void> {
    const removed = await call<Record<string, number>>(['queues', name, 'purge'], { method: 'POST', body: { name, ...scope } });
    const total = Object.values(removed).reduce((sum, one) => sum + one, 0);
    announce(`Removed ${plural(total, 'job')}.`);
  }
  return (
    <Dialog title="Purge queue" action="Purge" isDangerous isReady={typed === name} onConfirm={purge} onClose={onClose}>
      <p>All jobs that are waiting, in their backoff or delayed will be removed. Running jobs continue.</p>
      <div>
        {(['repeating', 'dead'] as const)
          .filter((state) => states?.includes(state) !== false)
          .map((state) => (
            <label key={state} class="check">
              <input type="checkbox" checked={scope[state]} onChange={() => setScope({ ...scope, [state]: !scope[state] })} />
              Also remove the {state} jobs
            </label>
          ))}
      </div>
      <Field label={`Type ${name} to purge it`} value={typed} onText={setTyped} />
    </Dialog>
  );
}
