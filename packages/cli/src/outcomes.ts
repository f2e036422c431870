/**
 * Prints the per-resource results of a batch operation and derives the exit code.
 *
 * The code is 0 if all succeeded, 1 if all failed and 4 for a mix, so that scripts can detect a partial failure.
 */
import type { Outcome } from '@jackdaw/client';
import { describeFailure, exitCodes, failureLines, type ExitCode } from './failure.ts';
import type { Listing, Output } from './output/output.ts';

export interface OutcomeTexts {
  /** The status shown for a success, such as "created" or "deleted". */
  readonly done: string | ((name: string) => string);
  /** Returns more fields for the machine-readable formats. */
  readonly details?: (name: string) => object;
  /** Formats the `-o kafka` line for a success. If omitted, nothing is printed. */
  readonly kafkaDone?: (name: string) => string;
  /** Formats the `-o kafka` line for a failure. */
  readonly kafkaFailed?: (name: string, message: string) => string;
}

export async function printOutcomes(out: Output, outcomes: readonly Outcome[], texts: OutcomeTexts): Promise<ExitCode> {
  await printDone(out, outcomes, {
    rows: outcomes,
    columns: [
      { header: 'NAME', value: (row) => row.name },
      {
        header: 'STATUS',
        value: ({ name }) => (typeof texts.done === 'string' ? texts.done : texts.done(name)),
        tone: () => 'good',
      },
    ],
    name: (row) => row.name,
    data: ({ name, error }) => ({
      name,
      ok: error === undefined,
      ...texts.details?.(name),
      ...(error === undefined ? {} : { error: error.codeName, message: error.message }),
    }),
    kafka: () => outcomes.flatMap((row) => kafkaLines(row, texts)),
  });
  return exitCodeOfOutcomes(outcomes);
}

/**
 * Prints the successes as a table and the failures below it. Machine-readable formats list both. The listing must have one row
 * per outcome, in the same order.
 */
export async function printDone<Row>(out: Output, outcomes: readonly Outcome[], listing: Listing<Row>): Promise<void> {
  const rows = out.isHumanReadable ? listing.rows.filter((_row, i) => outcomes[i]?.error === undefined) : listing.rows;
  if (rows.length > 0 || !out.isHumanReadable) await out.listing({ ...listing, rows });
  reportFailures(out, outcomes);
}

/** Prints an error line for each failed resource, followed by the distinct hints. */
export function reportFailures(out: Output, outcomes: readonly Outcome[]): void {
  const lines = outcomes.flatMap(({ name, error }) => {
    if (error === undefined) return [];
    const failure = describeFailure(error);
    return failureLines({
      ...failure,
      message: failure.message.includes(name) ? failure.message : `${name}: ${failure.message}`,
    });
  });
  const isHint = (line: string): boolean => line.startsWith('hint:');
  out.errorLines([...lines.filter((line) => !isHint(line)), ...new Set(lines.filter(isHint))]);
}

export function exitCodeOfOutcomes(outcomes: readonly Outcome[]): ExitCode {
  const failures = outcomes.filter((outcome) => outcome.error !== undefined).length;
  if (failures === 0) return exitCodes.done;
  return failures === outcomes.length ? exitCodes.failed : exitCodes.partial;
}

function kafkaLines(
  row: { readonly name: string; readonly error: { readonly message: string } | undefined },
  texts: OutcomeTexts,
): string[] {
  if (row.error !== undefined) return texts.kafkaFailed === undefined ? [] : [texts.kafkaFailed(row.name, row.error.message)];
  return texts.kafkaDone === undefined ? [] : [texts.kafkaDone(row.name)];
}
