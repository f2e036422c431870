/** Tests how the interface benchmark's report shows ratios, goals and sides that could not be measured. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatReport, type RowResult } from './report.ts';
import { wallGoal, type Goal } from './row.ts';
import type { Outcome } from './run-row.ts';

function measured(...seconds: number[]): Outcome {
  const usage = { clientCpuSeconds: 1.5, clientPeakMb: null, serverCpuSeconds: 0.5, serverPeakMb: 120 };
  return { kind: 'measured', rounds: seconds.map((wallSeconds) => ({ ...usage, wallSeconds })) };
}

/** Returns the report, and the row's cells in its two tables. */
function reportOf(goal: Goal, checkouts: Outcome[], peer: Outcome): { text: string; ratios: string[]; usage: string[] } {
  const shape = { recordBytes: 300, partitions: 6, volume: 1 };
  const result: RowResult = { row: { name: 'copy', peerTitle: 'kcat', goal }, shape, checkouts, peer };
  const text = formatReport('', ['Jackdaw', '0.8.0'], [result]);
  const [ratios = [], usage = []] = text
    .split('\n')
    .filter((line) => line.startsWith('| copy'))
    .map((line) =>
      line
        .slice(1, -1)
        .split('|')
        .map((cell) => cell.trim()),
    );
  return { text, ratios, usage };
}

test('the ratio is that of the medians, and the goal applies to the first checkout', () => {
  const { ratios, usage } = reportOf(wallGoal(1.5), [measured(2, 3, 4), measured(8)], measured(2));
  assert.deepEqual(ratios, ['copy', 'kcat', '3.00 ± 33 %', '8.00', '2.00', '1.50', '4.00', '≤ 1.5', 'yes']);
  assert.deepEqual([usage[1], usage[4]], ['1.50 + 0.500', '– + 120']);
  assert.equal(reportOf(wallGoal(1), [measured(3), measured(1)], measured(2)).ratios.at(-1), '**no**');
});

test("a goal for the broker's CPU time ignores the wall time", () => {
  const { ratios } = reportOf({ metric: 'serverCpuSeconds', ratio: 1 }, [measured(9), measured(9)], measured(1));
  assert.deepEqual(ratios.slice(-4), ['1.00', '1.00', '≤ 1', 'yes']);
});

test('a missing peer and a lacking feature are named, and give no ratio', () => {
  const lacking: Outcome = { kind: 'lacking', reason: 'there is no topic copy' };
  const { text, ratios } = reportOf(wallGoal(1), [measured(3), lacking], { kind: 'missing', reason: 'kcat is not installed' });
  assert.deepEqual(ratios.slice(2), ['3.00', 'not in this release', 'not installed', '–', '–', '≤ 1', 'unknown']);
  assert.match(text, /^- copy, 0\.8\.0: there is no topic copy\n- copy, kcat: kcat is not installed$/m);
});
