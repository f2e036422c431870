/**
 * Checks a history for violations of a replicated log's guarantees. A pure function, in the style of jepsen.tests.kafka.
 *
 * It first indexes the sends, the reads and the value at each offset, and then runs one small function per rule. Offsets and
 * values that clients observed are taken as facts. A send with an unknown outcome may or may not be in the log. Rules about
 * ordering use an event's index in the history as its time.
 */
import { endRules } from './checker-ends.ts';
import { groupRules } from './checker-groups.ts';
import { indexHistory, type HistoryIndex } from './checker-index.ts';
import { pollRules } from './checker-polls.ts';
import { sendRules } from './checker-sends.ts';
import { settingRules } from './checker-settings.ts';
import { transactionRules } from './checker-transactions.ts';
import type { History } from './history.ts';
import type { Report, Violation, ViolationKind } from './violation.ts';

export interface Verdict {
  readonly violations: readonly Violation[];
  readonly counts: Counts;
}

export interface Counts {
  readonly sent: number;
  readonly acknowledged: number;
  /** The number of sends whose outcome the client does not know. */
  readonly unknown: number;
  /** The number of distinct values that any consumer has read. */
  readonly read: number;
  /** The number of values that a non-idempotent producer wrote at more than one offset. Such duplicates are allowed. */
  readonly repeated: number;
}

/** The kinds of violation that data loss cannot explain. They are reported even in runs that allow data loss. */
const inventions: ReadonlySet<ViolationKind> = new Set([
  'phantom-read',
  'aborted-read',
  'lost-setting',
  'producer-id-repeated',
  'unexpected-answer',
]);

export function checkHistory(history: History): Verdict {
  const violations: Violation[] = [];
  const report: Report = (kind, detail) => {
    if (kind === 'epoch-end' && history.hasRepairedEpochs === true) return;
    if (history.isLossy !== true || inventions.has(kind)) violations.push({ kind, detail });
  };
  const index = indexHistory(history, report);
  for (const rule of [...sendRules, ...pollRules, ...endRules, ...groupRules, ...transactionRules, ...settingRules])
    rule(index, report);
  return { violations, counts: countsOf(index) };
}

function countsOf({ sends, offsetsByValue }: HistoryIndex): Counts {
  const all = [...sends.values()];
  const isRepeated = (offsets: ReadonlySet<number>, value: string): boolean =>
    offsets.size > 1 && sends.get(value)?.isIdempotent === false;
  return {
    sent: all.length,
    acknowledged: all.filter((send) => send.outcome === 'ok').length,
    unknown: all.filter((send) => send.outcome === 'info' || send.outcome === 'open').length,
    read: offsetsByValue.size,
    repeated: [...offsetsByValue].filter(([value, offsets]) => isRepeated(offsets, value)).length,
  };
}

/** Formats a summary: the number of violations of each kind, with a few examples. */
export function describeVerdict({ violations }: Verdict, examples = 5): string[] {
  const byKind = new Map<ViolationKind, Violation[]>();
  for (const violation of violations) {
    const list = byKind.get(violation.kind);
    if (list === undefined) byKind.set(violation.kind, [violation]);
    else list.push(violation);
  }
  return [...byKind].flatMap(([kind, list]) => [
    `${kind}: ${list.length}`,
    ...list.slice(0, examples).map((violation) => `  ${violation.detail}`),
  ]);
}
