// The dialog for a preferred leader election, and the summary of its result.
import type { ElectionResult } from '../../src/contract.ts';
import { plural, visibleLine } from '../format.ts';
import { call } from '../state/api.ts';
import { useDraft } from '../state/draft.ts';
import { Dialog } from './dialog.tsx';
import { Field } from './fields.tsx';

interface ElectionProps {
  readonly onResult: (result: ElectionResult) => void;
}

export function ElectLeaders({ onResult }: ElectionProps) {
  const [isOpen, setIsOpen] = useDraft('election.isOpen', false);
  return (
    <>
      <button type="button" onClick={() => setIsOpen(true)}>
        Elect preferred leaders
      </button>
      {isOpen && <ElectionDialog onResult={onResult} onClose={() => setIsOpen(false)} />}
    </>
  );
}

function ElectionDialog({ onResult, onClose }: ElectionProps & { onClose: () => void }) {
  const [topic, setTopic] = useDraft('election.topic', '');
  const body = topic === '' ? {} : { topic };
  return (
    <Dialog
      title="Elect preferred leaders"
      action="Elect"
      onClose={onClose}
      onConfirm={async () => onResult(await call<ElectionResult>(['elections'], { method: 'POST', body }))}
    >
      <p>The first replica of each partition becomes its leader, if it is in sync.</p>
      <Field label="Topic" value={topic} onText={setTopic} placeholder="all topics" />
    </Dialog>
  );
}

export function ElectionSummary({ result: { elected, failed } }: { result: ElectionResult }) {
  const [first] = failed;
  if (first === undefined && elected.length === 0) return <p role="status">The preferred replicas already lead.</p>;
  return (
    <p role="status" class={first === undefined ? '' : 'note warn'}>
      Elected the preferred leader of {plural(elected.length, 'partition')}.
      {first !== undefined &&
        visibleLine(` The election failed for ${plural(failed.length, 'partition')}, such as ${first.name}: ${first.message}`)}
    </p>
  );
}
