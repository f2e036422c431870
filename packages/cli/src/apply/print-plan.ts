/** Prints a plan like a diff, and reports its problems and results. */
import { failureLines, type Failure } from '../failure.ts';
import type { Output } from '../output/output.ts';
import type { Paint } from '../output/style.ts';
import type { Step } from './plan.ts';
import { locationText, type Problem } from './problems.ts';
import type { StepResult } from './run-plan.ts';

const marks = { create: ['good', '+'], update: ['accent', '~'], delete: ['bad', '-'] } as const;

/** Whether the output is text for people. The other formats print one document at the end. */
export function isText(out: Output): boolean {
  return out.isHumanReadable || out.format === 'kafka';
}

export function printPlan(out: Output, steps: readonly Step[]): void {
  for (const step of steps) for (const line of stepLines(step, out.paint)) out.line(line);
  const counts = Object.keys(marks).map((action) => `${steps.filter((step) => step.action === action).length} to ${action}`);
  const marked = steps.filter(({ consequences }) => consequences.length > 0).length;
  const risks = marked === 0 ? '' : ` ${marked} step(s) marked with ! need a confirmation.`;
  out.line(steps.length === 0 ? 'No changes.' : `Plan: ${counts.join(', ')}.${risks}`);
}

function stepLines(step: Step, paint: Paint): string[] {
  const [tone, mark] = marks[step.action];
  return [
    paint(tone, `${mark} ${titleOf(step)}`),
    ...step.changes.flatMap(({ key, before, after }) => [
      ...(before === null ? [] : [paint('bad', `-     ${key}: ${before}`)]),
      ...(after === null ? [] : [paint('good', `+     ${key}: ${after}`)]),
    ]),
    ...step.consequences.map((consequence) => paint('warn', `!     ${consequence}`)),
  ];
}

export function titleOf({ kind, name }: Step): string {
  return `${kind} ${name}`;
}

export function printResults(out: Output, results: readonly StepResult[]): void {
  const done = results.filter(({ status }) => status === 'done').length;
  if (done === results.length) return out.line(`Applied ${done} step(s).`);
  for (const { step, status } of results) {
    const keys = step.action === 'update' ? ` (${step.changes.map(({ key }) => key).join(', ')})` : '';
    out.line(`${out.paint(status === 'done' ? 'good' : 'warn', status.padEnd(7))} ${step.action} ${titleOf(step)}${keys}`);
  }
  out.line(`Applied ${done} of ${results.length} step(s). Run the command again to finish.`);
}

export interface Report {
  readonly results: readonly StepResult[];
  readonly warnings: readonly string[];
  readonly problems: readonly Problem[];
}

/** Prints the document of the machine-readable formats. */
export async function printDocument(out: Output, { results, warnings, problems }: Report): Promise<void> {
  if (isText(out) || (out.format === 'name' && results.length === 0)) return;
  const steps = results.map(({ step: { action, kind, name, changes, consequences, at }, status, failure }) => ({
    action,
    kind,
    name,
    changes,
    consequences,
    file: at?.file ?? null,
    line: at?.line ?? null,
    status,
    ...(failure !== undefined && { error: failure.code, message: failure.message }),
  }));
  const errors = problems.map(({ at, code, message, hint = null }) => ({
    file: at?.file ?? null,
    line: at?.line ?? null,
    error: code,
    message,
    hint,
  }));
  await out.sheet({
    data: { steps, warnings, errors },
    name: results.map(({ step }) => titleOf(step)).join('\n'),
    lines: () => [],
  });
}

/** Prints the problems in the order of their lines. */
export function printProblems(out: Output, problems: readonly Problem[]): void {
  const sorted = problems.toSorted(
    (a, b) => (a.at?.file ?? '').localeCompare(b.at?.file ?? '') || (a.at?.line ?? 0) - (b.at?.line ?? 0),
  );
  for (const problem of sorted) printFailure(out, problem, problem.at === null ? '' : `${locationText(problem.at)}: `);
}

export function printFailure(out: Output, failure: Failure, prefix: string): void {
  // The usual hint names an option of `topic create`.
  const hint = failure.code === 'TOPIC_ALREADY_EXISTS' ? 'it was created in the meantime; run the command again' : failure.hint;
  out.errorLines(failureLines({ ...failure, message: prefix + failure.message, hint }));
}
