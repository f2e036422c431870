// The dialogs that copy a group's unread record to another topic, and that skip records in one partition.
import { useState } from 'preact/hooks';
import type {
  GroupDetail,
  LiveReport,
  ResendRequest,
  ResendResult,
  SkipRequest,
  SkipResult,
  UnreadPage,
} from '../../src/contract.ts';
import { count, plural, visibleLine } from '../format.ts';
import { preview } from '../messages/content.ts';
import { call } from '../state/api.ts';
import { Dialog } from './dialog.tsx';
import { Field } from './fields.tsx';
import { useLiveChoice } from './live-reset.tsx';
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
  readonly onDone: (outcome: string, live?: LiveReport) => void;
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
      unknownOutcome="The record may have been copied."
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
  const choice = useLiveChoice(group);
  const [first, last] = [records[0]?.offset ?? 0, records.at(-1)?.offset ?? 0];
  const aborted = records.filter(({ status }) => status === 'aborted').length;
  const isWaiting = group.offsets.some(
    (row) => row.topic === topic && row.partition === partition && row.warnings.includes('slow'),
  );
  async function skip(): Promise<void> {
    const body: SkipRequest = { topic, partition, topicId, first, last, ...choice.fields, ...(copyTo !== '' && { copyTo }) };
    const { skipped, copied, committed, live } = await call<SkipResult>(['groups', groupId, 'skip'], { method: 'POST', body });
    const copies = copyTo === '' ? '' : `, and copied ${count(copied)} to ${copyTo}`;
    const next = (live?.owners.length ?? 0) > 0 ? '' : ` Start the consumers: they continue at offset ${committed}.`;
    onDone(
      skipped === 0
        ? `The group was already past offset ${last}, so this request skipped and copied nothing.`
        : `Skipped ${plural(skipped, 'record')}${copies}.${next}`,
      live,
    );
  }
  return (
    <Dialog
      title={`Skip in ${visibleLine(topic)}-${partition}`}
      action={`${copyTo === '' ? 'Skip' : 'Copy and skip'} ${plural(records.length, 'record')}`}
      isDangerous
      isReady={!choice.isBlocked}
      unknownOutcome="The records may have been skipped."
      onConfirm={skip}
      onClose={onClose}
    >
      <p>
        <Name text={groupId} /> will continue at offset {last + 1}. The topic, its other partitions and other groups do not
        change.
      </p>
      {isWaiting && <WaitingNote />}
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
      {choice.controls}
      {choice.fields.live === true && (
        <p class="note warn">
          The member that owns this partition is evicted, and the group rebalances. It cannot commit until it rejoins. It may
          still process the records that it has already fetched, and those that it has not committed in other partitions are
          delivered again.
        </p>
      )}
      {group.members === 0 && (
        <p class="quiet">
          The group has no members. If a consumer assigns itself this partition without joining the group, stop it first, or its
          next commit may undo the skip.
        </p>
      )}
    </Dialog>
  );
}

export function WaitingNote() {
  return (
    <p class="note warn">
      This partition's consumer is working through other partitions, and has probably not reached these records. Skip one only if
      the consumer has logged an error for it.
    </p>
  );
}

const recordColumns: readonly Column<UnreadRecord>[] = [
  { id: 'offset', title: 'Offset', cell: ({ offset, status }) => (status === 'committed' ? offset : `${offset} (${status})`) },
  { id: 'value', title: 'Value', cell: ({ value }) => <span class="reason">{preview(value)}</span> },
];
