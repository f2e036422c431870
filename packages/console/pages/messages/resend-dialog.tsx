// The dialog that resends one message or a search result: choose a topic, preview, send, and read the report.
import { useEffect, useRef, useState } from 'preact/hooks';
import type { MessageQuery, OffsetSpan, ResendProblem } from '../../src/contract.ts';
import { count, plural, visibleLine } from '../format.ts';
import { Modal } from '../parts/dialog.tsx';
import { Field } from '../parts/fields.tsx';
import { ActionButton } from '../parts/form.tsx';
import { Name, Problem } from '../parts/texts.tsx';
import { useAction } from '../state/action.ts';
import { session } from '../state/session.ts';
import { keyOfMessage } from './content.ts';
import { FilterWarningsNote } from './filter-warnings-note.tsx';
import { RecordLink } from './record-link.tsx';
import { previewResend, runResend, withFailuresRetried, type Plan, type Report, type Resend } from './resend.ts';
import { UnevaluatedNote } from './unevaluated-note.tsx';

interface ResendProps {
  readonly topic: string;
  readonly query: MessageQuery;
  /** If set, only these offsets are sent. */
  readonly ranges?: readonly OffsetSpan[];
}

/**
 * The button that opens the resend dialog. `isHidden`, which is set when a new search starts, hides only the button: a dialog
 * that is already open stays open.
 */
export function ResendButton({ title, isHidden = false, ...props }: ResendProps & { title: string; isHidden?: boolean }) {
  const [isOpen, setIsOpen] = useState(false);
  if (session.value?.isReadOnly !== false) return null;
  return (
    <>
      {!isHidden && (
        <button type="button" class="small" onClick={() => setIsOpen(true)}>
          {title}
        </button>
      )}
      {isOpen && <ResendDialog key={JSON.stringify(props.query)} {...props} onClose={() => setIsOpen(false)} />}
    </>
  );
}

function ResendDialog({ topic, query, ranges, onClose }: ResendProps & { onClose: () => void }) {
  const aborter = useRef(new AbortController());
  const action = useAction({ title: 'Resend' });
  const { isBusy, error } = action;
  const [choice, setChoice] = useState({ to: topic, keepPartitions: false, keepTimestamps: false });
  const [found, setFound] = useState(0);
  const [plan, setPlan] = useState<Plan | null>(null);
  const [report, setReport] = useState<Report | null>(null);
  useEffect(() => () => aborter.current.abort(), []);
  function change(changes: Partial<typeof choice>): void {
    setChoice({ ...choice, ...changes });
    setPlan(null);
  }
  async function proceed(previous: Report | null): Promise<void> {
    aborter.current = new AbortController();
    const request = { ...choice, to: choice.to.trim(), ...(ranges !== undefined && { ranges }) };
    const resend: Resend = { topic, query, request, signal: aborter.current.signal };
    if (plan === null) {
      setFound(0);
      setPlan(await previewResend(resend, setFound));
      return;
    }
    const start = { sent: 0, problems: [], parts: plan.parts, ...previous, error: undefined };
    setReport(start);
    await runResend(resend, plan, start, setReport);
  }
  const isSending = isBusy && report !== null;
  const isReady = choice.to.trim() !== '' && plan?.count !== 0 && report?.parts.length !== 0;
  const stop = (): void => aborter.current.abort();
  const nextStep = plan === null ? 'Preview' : report === null ? `Resend ${plural(plan.count, 'record')}` : 'Send the rest';
  return (
    <Modal
      title={ranges === undefined ? 'Resend all messages of this search' : 'Resend this message'}
      class="resend"
      action={action}
      isReady={isReady}
      onSubmit={() => proceed(report)}
      onClose={onClose}
      onInterrupt={isSending ? stop : onClose}
    >
      <fieldset disabled={isBusy || report !== null}>
        <Field label="To topic" value={choice.to} onText={(to) => change({ to })} />
        {options.map(([name, label]) => (
          <label key={name} class="check">
            <input type="checkbox" checked={choice[name]} onChange={(event) => change({ [name]: event.currentTarget.checked })} />
            {label}
          </label>
        ))}
      </fieldset>
      {isBusy && plan === null && <p role="status">Searching… {count(found)} found</p>}
      {plan !== null && report === null && <Preview topic={topic} query={query} to={choice.to.trim()} plan={plan} />}
      {plan !== null && report !== null && <Outcome topic={topic} plan={plan} report={report} isSending={isSending} />}
      {error !== null && <Problem text={error} />}
      <div class="actions">
        <button type="button" onClick={isSending ? stop : onClose}>
          {isSending ? 'Stop' : report === null ? 'Cancel' : 'Close'}
        </button>
        {report !== null && report.problems.length > 0 && (
          <ActionButton
            title={report.parts.length === 0 ? 'Retry one by one' : 'Retry one by one, then continue'}
            onRun={() => proceed(withFailuresRetried(report))}
          />
        )}
        {report?.parts.length !== 0 && (
          <button type="submit" class="primary" disabled={isBusy || !isReady}>
            {nextStep}
          </button>
        )}
      </div>
    </Modal>
  );
}

const options = [
  ['keepPartitions', 'Keep partitions, instead of partitioning by key'],
  ['keepTimestamps', 'Keep timestamps, instead of using the current time'],
] as const;

const maxListedPartitions = 10;

function Preview({ topic, query, to, plan }: { topic: string; query: MessageQuery; to: string; plan: Plan }) {
  const spans = new Map<number, readonly [first: number, last: number]>();
  for (const span of plan.parts.flat()) spans.set(span.partition, [spans.get(span.partition)?.[0] ?? span.from, span.to - 1]);
  const listed = [...spans]
    .toSorted(([a], [b]) => a - b)
    .slice(0, maxListedPartitions)
    .map(([partition, [first, last]]) => `${partition}:${first}${last === first ? '' : `-${last}`}`);
  return (
    <>
      <p role="status">
        {plural(plan.count, 'record')} will be sent to <Name text={to} />, with the same keys, values and headers.
      </p>
      {listed.length > 0 && (
        <p class="quiet">
          Found at {listed.join(', ')}
          {spans.size > listed.length && ', …'}
        </p>
      )}
      {to === topic && plan.count > 0 && <p class="note warn">Every consumer of this topic receives them again.</p>}
      {plan.warning !== undefined && <p class="note warn">Warning: {plan.warning}.</p>}
      <FilterWarningsNote topic={topic} query={query} />
      <UnevaluatedNote topic={topic} unevaluated={plan.unevaluated} />
      <Problems topic={topic} problems={plan.problems} outcome="cannot be sent" />
    </>
  );
}

function Outcome({ topic, plan, report, isSending }: { topic: string; plan: Plan; report: Report; isSending: boolean }) {
  const { sent, problems, parts, error } = report;
  const rest = plan.count - sent - problems.length;
  const fate = parts.length > 0 ? 'not sent yet' : 'no longer found in the topic';
  return (
    <>
      <p role="status">
        Sent {count(sent)} of {plural(plan.count, 'record')}
        {isSending ? '…' : rest > 0 ? `; ${count(rest)} ${fate}.` : '.'}
      </p>
      <Problems topic={topic} problems={problems} outcome="failed" />
      <Problems topic={topic} problems={plan.problems} outcome="left out" />
      {error !== undefined && <Problem text={error} />}
    </>
  );
}

function Problems({ topic, problems, outcome }: { topic: string; problems: readonly ResendProblem[]; outcome: string }) {
  if (problems.length === 0) return null;
  const byReason = new Map<string, ResendProblem[]>();
  for (const problem of problems) {
    const reason = `${problem.reason}${problem.mayBeWritten ? ' (may have been written)' : ''}`;
    const group = byReason.get(reason) ?? [];
    group.push(problem);
    byReason.set(reason, group);
  }
  return (
    <>
      <p class="note warn">
        {plural(problems.length, 'record')} {outcome}:
      </p>
      <ul class="preview">
        {Array.from(byReason, ([reason, group]) => (
          <li key={reason}>
            <p>{visibleLine(reason)}</p>
            {group.map((problem) => (
              <span key={keyOfMessage(problem)}>
                <RecordLink topic={topic} record={problem} />{' '}
              </span>
            ))}
          </li>
        ))}
      </ul>
    </>
  );
}
