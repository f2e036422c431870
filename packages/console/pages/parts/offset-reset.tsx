// The dialog for resetting a group's offsets. The user must preview the change for each partition before confirming it.
import type { GroupDetail, OffsetChange, OffsetReset, OffsetResetResult } from '../../src/contract.ts';
import { count, plural, visibleLine } from '../format.ts';
import { call } from '../state/api.ts';
import { clusterCommand, quoted } from '../state/command.ts';
import { useDraft } from '../state/draft.ts';
import { usePreview } from '../state/preview.ts';
import { Dialog, PreviewButton } from './dialog.tsx';
import { Field, Select } from './fields.tsx';
import { LiveEffects, useLiveChoice } from './live-reset.tsx';
import { Table, type Column } from './table.tsx';
import { Command } from './texts.tsx';

const strategies = [
  { value: 'start', text: 'Earliest offset' },
  { value: 'end', text: 'Latest offset (skip all records)' },
  { value: 'time', text: 'Timestamp' },
  { value: 'age', text: 'Time ago' },
  { value: 'offset', text: 'Specific offset' },
  { value: 'shift', text: 'Shift by' },
];

interface ResetProps {
  readonly group: GroupDetail;
  readonly onClose: () => void;
  readonly onReset: (result: OffsetResetResult) => void;
}

export function OffsetResetDialog({ group, onClose, onReset }: ResetProps) {
  const [strategy, setStrategy] = useDraft('reset.strategy', 'start');
  const [detail, setDetail] = useDraft('reset.detail', '');
  const topics = [...new Set(group.offsets.map((one) => one.topic))];
  const [chosenTopic, setTopic] = useDraft('reset.chosenTopic', '');
  const [partition, setPartition] = useDraft('reset.partition', '');
  const live = useLiveChoice(group);
  const to = targetOf(strategy, detail);
  // The topic whose partitions the dialog offers. If the group has only one topic, the user need not choose it first.
  const partitionsTopic = topics.length === 1 ? (topics[0] ?? '') : chosenTopic;
  const partitions = group.offsets.filter((one) => one.topic === partitionsTopic).map((one) => String(one.partition));
  const topic = partition === '' ? chosenTopic : partitionsTopic;
  const target: OffsetReset = {
    ...live.fields,
    to: to ?? '',
    ...(topic !== '' && { topic }),
    ...(partition !== '' && { partitions: [Number(partition)] }),
  };
  const send = (body: object, dryRun: boolean) =>
    call<OffsetResetResult>(['groups', group.id, 'offsets'], { method: 'POST', body, query: { dryRun } });
  const preview = usePreview(target, (body) => send(body, true));
  const changes = preview.result?.changes ?? null;
  return (
    <Dialog
      title={`Reset offsets of ${visibleLine(group.id)}`}
      action={changes === null ? 'Reset' : `Reset ${plural(changes.length, 'offset')}`}
      isDangerous
      isReady={changes !== null && changes.length > 0}
      onClose={onClose}
      onConfirm={() =>
        send({ ...live.fields, offsets: offsetsOf(changes ?? []), topicIds: preview.result?.topicIds }, false).then(onReset)
      }
    >
      <div class="pair">
        <Select
          label="Reset to"
          value={strategy}
          choices={strategies}
          onText={(next) => {
            setStrategy(next);
            setDetail('');
          }}
        />
        <Detail way={strategy} value={detail} onText={setDetail} />
      </div>
      <div class="pair">
        <Select
          label="Topic"
          value={chosenTopic}
          choices={[{ value: '', text: `All (${topics.length})` }, ...topics.map((name) => ({ value: name, text: name }))]}
          onText={(name) => {
            setTopic(name);
            setPartition('');
          }}
        />
        {partitions.length > 0 && (
          <Select
            label="Partition"
            value={partition}
            choices={[{ value: '', text: 'All' }, ...partitions.map((value) => ({ value, text: value }))]}
            onText={setPartition}
          />
        )}
      </div>
      {live.controls}
      <PreviewButton preview={preview} isReady={to !== null} />
      {changes !== null && <Preview changes={changes} />}
      {changes !== null && <LiveEffects report={preview.result?.live} />}
      {changes !== null && preview.result?.live === undefined && <UndoOffer groupId={group.id} changes={changes} />}
    </Dialog>
  );
}

/** Offers the offsets from before a reset as a file for `--from-file`. */
export function UndoOffer({ groupId, changes, live }: { groupId: string } & Pick<OffsetResetResult, 'changes' | 'live'>) {
  const lines = changes.flatMap(({ topic, partition, before }) => (before === null ? [] : `${topic},${partition},${before}\n`));
  if (lines.length === 0) return null;
  const flags = live === undefined ? '--execute' : '--live --execute';
  return (
    <div class="note">
      <p>
        To undo the reset,{' '}
        <a href={`data:text/csv,${encodeURIComponent(lines.join(''))}`} download="old-offsets.csv">
          download the old offsets
        </a>{' '}
        and run:
      </p>
      <Command text={clusterCommand(`group reset-offsets ${quoted(groupId)} --from-file old-offsets.csv ${flags}`)} />
    </div>
  );
}

/**
 * Returns the previewed offsets by topic and partition. The confirmation sends these absolute offsets, because a shift or a time
 * could give a different result if the request is retried.
 */
function offsetsOf(changes: readonly OffsetChange[]): Record<string, Record<number, number>> {
  const byTopic = new Map<string, Record<number, number>>();
  for (const { topic, partition, after } of changes) {
    const offsets = byTopic.get(topic) ?? {};
    offsets[partition] = after;
    byTopic.set(topic, offsets);
  }
  return Object.fromEntries(byTopic);
}

function Preview({ changes }: { changes: readonly OffsetChange[] }) {
  return (
    <div class="preview">
      <Table
        label="Offset changes"
        columns={changeColumns}
        rows={changes}
        keyOf={(one) => `${one.topic}-${one.partition}`}
        empty="Nothing would change."
      />
    </div>
  );
}

function Detail({ way: strategy, value, onText }: { way: string; value: string; onText: (text: string) => void }) {
  if (strategy === 'time') return <Field label="Time" type="datetime-local" value={value} onText={onText} />;
  if (strategy === 'age') return <Field label="Duration" value={value} onText={onText} placeholder="1h or 2d" />;
  if (strategy === 'offset') return <Field label="Offset" inputMode="numeric" value={value} onText={onText} />;
  if (strategy === 'shift') return <Field label="Records" value={value} onText={onText} placeholder="-100 or +100" />;
  return null;
}

/** Returns the reset target in the API's format, or null if the input is incomplete. */
function targetOf(strategy: string, detail: string): string | null {
  if (strategy === 'start' || strategy === 'end') return strategy;
  if (strategy === 'time') return Number.isFinite(Date.parse(detail)) ? `@${Date.parse(detail)}` : null;
  if (strategy === 'age') return detail === '' ? null : `@-${detail.replace(/^-/, '')}`;
  if (strategy === 'offset') return /^\d+$/.test(detail) ? detail : null;
  if (!/^[+-]?\d+$/.test(detail)) return null;
  return /^[+-]/.test(detail) ? detail : `+${detail}`;
}

const changeColumns: readonly Column<OffsetChange>[] = [
  { id: 'partition', title: 'Partition', cell: ({ topic, partition }) => visibleLine(`${topic}-${partition}`) },
  { id: 'before', title: 'Current offset', isNumber: true, cell: ({ before }) => (before === null ? '–' : count(before)) },
  { id: 'after', title: 'New offset', isNumber: true, cell: ({ after }) => count(after) },
  {
    id: 'difference',
    title: 'Records',
    isNumber: true,
    cell: ({ before, after }) => {
      if (before === null || before === after) return <span class="quiet">–</span>;
      return after > before ? `${count(after - before)} skipped` : `${count(before - after)} replayed`;
    },
  },
];
