// The dialog for emptying or trimming a topic. The user must preview the deletion and type the topic's name.
import { useState } from 'preact/hooks';
import type { TrimmedPartition, TrimRequest } from '../../src/contract.ts';
import { count, plural, visibleLine } from '../format.ts';
import { call } from '../state/api.ts';
import { useDraft } from '../state/draft.ts';
import { usePreview } from '../state/preview.ts';
import { Dialog, PreviewButton } from './dialog.tsx';
import { Field, Select } from './fields.tsx';
import { Table, type Column } from './table.tsx';

interface TrimProps {
  readonly topic: string;
}

interface TrimResult {
  readonly partitions: readonly TrimmedPartition[];
  readonly hasDelay: boolean;
  readonly topicId: string;
}

export function TrimTopic(props: TrimProps) {
  const [isOpen, setIsOpen] = useDraft('trim.isOpen', false);
  return (
    <>
      <button type="button" class="danger-quiet" onClick={() => setIsOpen(true)}>
        Delete records
      </button>
      {isOpen && <TrimDialog {...props} onClose={() => setIsOpen(false)} />}
    </>
  );
}

const boundaries = [
  { value: 'age', text: 'Older than' },
  { value: 'time', text: 'Before a time' },
  { value: 'offset', text: 'Before an offset' },
  { value: 'end', text: 'All (empty the topic)' },
];

const columns: readonly Column<TrimmedPartition>[] = [
  { id: 'partition', title: 'Partition', cell: ({ partition }) => partition },
  { id: 'start', title: 'New start offset', isNumber: true, cell: ({ newStartOffset }) => count(newStartOffset) },
  { id: 'deleted', title: 'Deleted', isNumber: true, cell: (row) => count(deletedIn(row)) },
];

function TrimDialog({ topic, onClose }: TrimProps & { onClose: () => void }) {
  const [boundary, setBoundary] = useDraft('trim.boundary', 'age');
  const [detail, setDetail] = useDraft('trim.detail', '');
  const [partition, setPartition] = useDraft('trim.partition', '');
  const [typed, setTyped] = useState('');
  const before = beforeOf(boundary, detail.trim());
  const body: TrimRequest = { name: topic, before: before ?? '', ...(partition !== '' && { partitions: [Number(partition)] }) };
  const send = (sent: object, dryRun: boolean) =>
    call<TrimResult>(['topics', topic, 'trim'], { method: 'POST', body: sent, query: { dryRun } });
  const preview = usePreview(body, (sent) => send(sent, true));
  const rows = preview.result?.partitions ?? null;
  const total = rows?.reduce((sum, row) => sum + deletedIn(row), 0) ?? 0;
  function deletePreviewed(): Promise<unknown> {
    const offsets = (rows ?? []).filter((row) => deletedIn(row) > 0).map((row) => [row.partition, row.newStartOffset] as const);
    return send({ name: topic, topicId: preview.result?.topicId, offsets: Object.fromEntries(offsets) }, false);
  }
  return (
    <Dialog
      title={`Delete records of ${visibleLine(topic)}`}
      action="Delete"
      isDangerous
      isReady={total > 0 && typed === topic}
      onClose={onClose}
      onConfirm={deletePreviewed}
    >
      <div class="pair">
        <Select
          label="Records"
          value={boundary}
          choices={boundaries}
          onText={(value) => {
            setBoundary(value);
            setDetail('');
          }}
        />
        {boundary === 'age' && <Field label="Age" value={detail} onText={setDetail} placeholder="1h or 2d" />}
        {boundary === 'time' && <Field label="Time" type="datetime-local" value={detail} onText={setDetail} />}
        {boundary === 'offset' && <Field label="Offset" inputMode="numeric" value={detail} onText={setDetail} />}
      </div>
      <Field label="Partition" inputMode="numeric" value={partition} onText={setPartition} placeholder="all" />
      <PreviewButton preview={preview} isReady={before !== null && /^\d*$/.test(partition)} />
      {rows !== null && (
        <div class="preview">
          <Table
            label="Records to delete"
            columns={columns}
            rows={rows.filter((row) => deletedIn(row) > 0)}
            keyOf={(row) => row.partition}
            empty="There is nothing to delete."
          />
        </div>
      )}
      {rows !== null && preview.result?.hasDelay === true && (
        <p class="note">This topic has a delivery delay. Records that are not due yet are hidden, and are not deleted.</p>
      )}
      {total > 0 && (
        <>
          <p class="note warn">About {plural(total, 'record')} will be permanently deleted.</p>
          <Field label="Type the topic's name to confirm" value={typed} onText={setTyped} />
        </>
      )}
    </Dialog>
  );
}

function deletedIn({ startOffset, newStartOffset }: TrimmedPartition): number {
  return newStartOffset - startOffset;
}

/** Returns the boundary in the API's format, or null if the input is incomplete. */
function beforeOf(boundary: string, detail: string): string | null {
  if (boundary === 'end') return 'end';
  if (boundary === 'time') return Number.isFinite(Date.parse(detail)) ? `@${Date.parse(detail)}` : null;
  if (boundary === 'offset') return /^\d+$/.test(detail) ? detail : null;
  return detail === '' ? null : `@-${detail.replace(/^-/, '')}`;
}
