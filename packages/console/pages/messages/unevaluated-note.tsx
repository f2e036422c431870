// The warning about records that a search has left out because its expression has no result for them.
import type { Unevaluated } from '../../src/contract.ts';
import { plural, visibleLine } from '../format.ts';
import { RecordLink } from './record-link.tsx';

export function UnevaluatedNote({ topic, unevaluated }: { topic: string; unevaluated: Unevaluated | undefined }) {
  if (unevaluated === undefined) return null;
  const { count, first } = unevaluated;
  const link = <RecordLink topic={topic} record={first} />;
  return (
    <p class="note warn">
      Left out {plural(count, 'record')} for which the expression has no result. In {link}, {visibleLine(first.reason)}. Test for
      an optional field first, as in <code>has(json.coupon) && …</code>
    </p>
  );
}
