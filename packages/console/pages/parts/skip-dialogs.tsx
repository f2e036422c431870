// The dialogs that copy a group's unread record to another topic, and that skip records in one partition.
import { useState } from 'preact/hooks';
import type { GroupDetail, ResendRequest, ResendResult, SkipRequest, SkipResult, UnreadPage } from '../../src/contract.ts';
import { count, plural, visibleLine } from '../format.ts';
import { preview } from '../messages/content.ts';
import { call } from '../state/api.ts';
import { Dialog } from './dialog.tsx';
import { Field } from './fields.tsx';
import { Table, type Column } from './table.tsx';
import { Name } from './texts.tsx';

type UnreadRecord = UnreadPage['records'][number];

/** The record that the user chose to copy or skip, with the page's state at that moment. */
export interface Selection {
  readonly groupId: string;
  readonly topic: string;
  readonly partition: number;
  readonly topicId: string;
  /** The records from the group's next unread record up to and including the chosen one. */
  readonly records: readonly UnreadRecord[];
}

interface DialogProps {
  readonly selection: Selection;
  readonly onDone: (outcome: string) => void;
  readonly onClose: () => void;
}

const copyHint = 'An existing topic. A copy has the same key, value and headers, and the current time.';

export function CopyDialog({ selection: { topic, partition, records }, onDone, onClose }: DialogProps) {
  const [typed, setTyped] = useState('');
  const to = typed.trim();
  const offset = records.at(-1)?.offset ?? 0;
  async function copy(): Promise<void> {
    const body: ResendRequest = { to, ranges: [{ partition, from: offset, to: offset + 1 }] };
    const { sent, problems } = await call<ResendResult>(['topics', topic, 'resend'], { method: 'POST', body });
    if (sent === 0) throw new Error(problems[0]?.reason ?? 'The record no longer exists.');
    onDone(`Copied offset ${offset} to ${to}. The group's offset is unchanged.`);
  }
  return (
    <Dialog
      title={`Copy offset ${offset} of ${visibleLine(topic)}-${partition}`}
      action="Copy"
      isReady={to !== '' && to !== topic}
      onConfirm={copy}
      onClose={onClose}
    >
      <Field
        label="To topic"
        value={typed}
        onText={setTyped}
        hint={to === topic ? 'Choose another topic: the group would read the copy too.' : copyHint}
      />
    </Dialog>
  );
}

export function SkipDialog({ selection, group, onDone, onClose }: DialogProps & { group: GroupDetail }) {
  const { groupId, topic, partition, topicId, records } = selection;
  const [typed, setTyped] = useState('');
  const copyTo = typed.trim();
  const [first, last] = [records[0]?.offset ?? 0, records.at(-1)?.offset ?? 0];
  const aborted = records.filter(({ status }) => status === 'aborted').length;
  async function skip(): Promise<void> {
    const body: SkipRequest = { topic, partition, topicId, first, last, ...(copyTo !== '' && { copyTo }) };
    const { skipped, copied, committed } = await call<SkipResult>(['groups', groupId, 'skip'], { method: 'POST', body });
    const copies = copyTo === '' ? '' : `, and copied ${count(copied)} to ${copyTo}`;
    onDone(
      skipped === 0
        ? `The group was already past offset ${last}, so this request skipped and copied nothing.`
        : `Skipped ${plural(skipped, 'record')}${copies}. Start the consumers: they continue at offset ${committed}.`,
    );
  }
  return (
    <Dialog
      title={`Skip in ${visibleLine(topic)}-${partition}`}
      action={`${copyTo === '' ? 'Skip' : 'Copy and skip'} ${plural(records.length, 'record')}`}
      isDangerous
      isReady={group.members === 0}
      onConfirm={skip}
      onClose={onClose}
    >
      <p>
        <Name text={groupId} /> will continue at offset {last + 1}. The topic, its other partitions and other groups do not
        change.
      </p>
      <div class="preview">
        <Table label="Records to skip" columns={recordColumns} rows={records} keyOf={({ offset }) => offset} />
      </div>
      {records.length > 1 && (
        <p class="note warn">
          This also skips {plural(records.length - 1, 'record')} before offset {last}, which the consumers may not have processed.
        </p>
      )}
      <Field label="Copy to topic first (optional)" value={typed} onText={setTyped} hint={copyHint} />
      {copyTo !== '' && aborted > 0 && <p class="note warn">{plural(aborted, 'aborted record')} will not be copied.</p>}
      <ActiveMembers group={group} />
      {group.members === 0 && (
        <p class="quiet">Consumers that assign partitions themselves are not listed as members. Stop those too.</p>
      )}
    </Dialog>
  );
}

const recordColumns: readonly Column<UnreadRecord>[] = [
  { id: 'offset', title: 'Offset', cell: ({ offset, status }) => (status === 'committed' ? offset : `${offset} (${status})`) },
  { id: 'value', title: 'Value', cell: ({ value }) => <span class="reason">{preview(value)}</span> },
];

const maxNamedMembers = 3;

/**
 * Tells the user to stop the group's members before skipping. While a group has members, its coordinator rejects offset commits
 * from non-members.
 */
export function ActiveMembers({ group: { members, memberList } }: { group: GroupDetail }) {
  if (members === 0) return null;
  const names = memberList.slice(0, maxNamedMembers).map(({ clientId, host }) => `${clientId} at ${host}`);
  return (
    <p class="note warn" role="status">
      To skip, first stop the group's {plural(members, 'member')} ({visibleLine(names.join(', '))}
      {members > names.length && ', …'}), and whatever restarts {members === 1 ? 'it' : 'them'}, such as a Kubernetes Deployment.
      A member that crashed stays until its session times out, after 45 s by default. This message then disappears.
    </p>
  );
}
