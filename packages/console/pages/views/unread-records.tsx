// The records that a group reads next in one partition. The user finds the one that blocks the consumer, and copies or skips it.
import { useEffect, useState } from 'preact/hooks';
import type { GroupDetail, LiveReport, TopicDetail, UnreadPage } from '../../src/contract.ts';
import { count, plural, visibleLine } from '../format.ts';
import { MessageList } from '../messages/message-list.tsx';
import { LiveOwners } from '../parts/live-reset.tsx';
import { CopyDialog, SkipDialog, WaitingNote, type Selection } from '../parts/skip-dialogs.tsx';
import { Command, Empty, Name } from '../parts/texts.tsx';
import { clusterCommand, quoted } from '../state/command.ts';
import { reloadAll, useApi } from '../state/query.ts';
import { linkTo, route } from '../state/route.ts';
import { session } from '../state/session.ts';

type UnreadRecord = UnreadPage['records'][number];

const refreshMs = 2000;
/**
 * The numbers of records that the user can choose to show. 500 is the default of max.poll.records, and the most that the server
 * returns.
 */
const limits = [10, 100, 500];

export function unreadLink(groupId: string, topic: string, partition: number): string {
  return linkTo(['groups', groupId, 'unread'], { topic, partition });
}

export function UnreadRecords({ id }: { id: string }) {
  const { query } = route.value;
  const [topic, partition] = [query.get('topic') ?? '', query.get('partition') ?? ''];
  const [step, setStep] = useState(0);
  const [dialog, setDialog] = useState<{ kind: 'copy' | 'skip'; selection: Selection } | null>(null);
  const [outcome, setOutcome] = useState<string | null>(null);
  const [live, setLive] = useState<LiveReport | undefined>();
  const { data: group, status } = useApi<GroupDetail>(['groups', id], { everyMs: refreshMs });
  const { data: detail } = useApi<TopicDetail>(['topics', topic], { everyMs: refreshMs });
  // The records are not polled, so that they stay in place while the user reads them, unless their topic or its ACLs change.
  const unread = useApi<UnreadPage>(['groups', id, 'unread'], {
    query: { topic, partition, limit: limits[step] },
    everyMs: null,
    keepsPrevious: true,
    version: `${detail?.id} ${detail?.rights.join()}`,
  });
  const page = status === 'gone' || status === 'forbidden' ? null : unread.data;
  const current = group?.offsets.find((row) => row.topic === topic && String(row.partition) === partition);
  const isWaiting = current?.warnings.includes('slow') === true;
  const [hasMoved, setHasMoved] = useState(false);
  useEffect(() => setHasMoved(false), [page]);
  useEffect(() => {
    if (page !== null && current !== undefined && unread.status === 'current') setHasMoved(current.committed !== page.committed);
  }, [group]);
  const isReadOnly = session.value?.isReadOnly !== false;
  const maySkip = !isReadOnly && group?.rights.includes('read') === true;
  function open(kind: 'copy' | 'skip', selection: Selection): void {
    setOutcome(null);
    setLive(undefined);
    setDialog({ kind, selection });
  }
  function actionsOf({ offset }: Pick<UnreadRecord, 'offset'>) {
    if (page === null || isReadOnly) return null;
    const records = page.records.filter((record) => record.offset <= offset);
    const selection = { groupId: id, topic, partition: Number(partition), topicId: page.topicId, records };
    return (
      <>
        <button type="button" class="small" onClick={() => open('copy', selection)}>
          Copy to a topic
        </button>
        {maySkip && (
          <button type="button" class={isWaiting ? 'small' : 'small primary'} onClick={() => open('skip', selection)}>
            {records.length === 1 ? 'Skip this record' : `Skip this and ${count(records.length - 1)} before it`}
          </button>
        )}
      </>
    );
  }
  return (
    <>
      <header class="head">
        <h1>
          <a href={linkTo(['groups'])}>Groups</a> <span class="quiet">/</span>{' '}
          <a href={linkTo(['groups', id])}>
            <Name text={id} />
          </a>{' '}
          <span class="quiet">/</span> <Name text={`${topic}-${partition}`} />
        </h1>
        <p class="summary">
          {group !== null && <span>{plural(group.members, 'member')}</span>}
          {page !== null && <span>committed offset {page.committed ?? 'none'}</span>}
          {page !== null && <span>end offset {page.end}</span>}
        </p>
        <div class="buttons">
          <button type="button" onClick={reloadAll}>
            Refresh
          </button>
        </div>
      </header>
      {outcome !== null && (!hasMoved || live !== undefined) && (
        <p class="note good" role="status">
          {visibleLine(outcome)}
        </p>
      )}
      <LiveOwners report={live} />
      {hasMoved && (
        <p class="note warn" role="status">
          The group's offset has moved to {current?.committed ?? 'none'} since these records were loaded. Refresh to see its next
          record.
        </p>
      )}
      {page?.notes.map((note) => (
        <p key={note} class="note warn">
          {visibleLine(note)}
        </p>
      ))}
      {page?.records.length === 0 && page.notes.length === 0 && <Empty>The group has read all records of this partition.</Empty>}
      {page !== null && page.records[0] !== undefined && (
        <>
          {isReadOnly && (
            <div>
              <p>This console is read-only. To copy or skip a record, start with this preview:</p>
              <Command
                text={clusterCommand(`group skip ${quoted(`--group=${id}`)} ${quoted(`--topic=${topic}:${partition}`)}`)}
              />
            </div>
          )}
          {!isReadOnly && group !== null && !maySkip && <p class="note">Skipping needs the READ operation on this group.</p>}
          {isWaiting && <WaitingNote />}
          <h2>Next records</h2>
          <p class="quiet">
            Before you skip a record, find its error in the consumer's log. Consumers commit a batch at a time, so the record that
            fails may be a later one, and a consumer that is slow to finish its batch looks stuck too.
          </p>
          <MessageList key={page.records[0].offset} topic={topic} messages={page.records} isFirstOpen actionsOf={actionsOf} />
          {page.hasMore && <More shown={page.records.length} step={step} onStep={setStep} />}
        </>
      )}
      {dialog?.kind === 'copy' && <CopyDialog selection={dialog.selection} onDone={setOutcome} onClose={() => setDialog(null)} />}
      {dialog?.kind === 'skip' && group !== null && (
        <SkipDialog
          selection={dialog.selection}
          group={group}
          onDone={(text, report) => {
            setOutcome(text);
            setLive(report);
          }}
          onClose={() => setDialog(null)}
        />
      )}
    </>
  );
}

function More({ shown, step, onStep }: { shown: number; step: number; onStep: (step: number) => void }) {
  const next = limits[step + 1];
  // Offer no more records at the largest count, or if the server's size limit has already cut the list below the smallest count.
  if (next === undefined || shown < (limits[0] ?? 0)) {
    return <p class="quiet">Showing {plural(shown, 'record')}, the most that one skip can cover.</p>;
  }
  return (
    <p>
      <button type="button" onClick={() => onStep(step + 1)}>
        Show up to {next} records
      </button>
    </p>
  );
}
