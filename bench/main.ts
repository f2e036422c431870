/**
 * The benchmark's entry point. Runs rows P1 to P27 of docs/internals/benchmarks.md against each side in turn, with the same
 * clients, and writes a results table and the underlying JSON. See `npm run bench -- --help` for usage.
 */
import { join } from 'node:path';
import { HopelessError, WaitTimeoutError } from '@jackdaw/harness';
import { installJava } from '../test/peer/java.ts';
import { MissingProgramError } from '../test/peer/missing-program.ts';
import { runMicros } from './micro/run-micros.ts';
import { readRecord, readRecords, writeRecord, type BenchRecord } from './report/bench-record.ts';
import { headlineReport } from './report/headline.ts';
import { profileSummaries } from './report/profile-summary.ts';
import { entry, resultsDirectory, writeResultsPage } from './report/results-page.ts';
import { rowIds, works, worksFor } from './rows/table.ts';
import { BenchError } from './run/bench-error.ts';
import { readCommandLine, usage, type Request } from './run/command-line.ts';
import { comparisonWithLast } from './run/last-record.ts';
import { Progress } from './run/progress.ts';
import { runRounds } from './run/rounds.ts';
import { skipIfMissing, skippedCode } from './run/skip.ts';
import { shortWarmUp } from './run/warm-up.ts';
import type { Workload } from './run/workload.ts';

/** The workload scale for `--quick`, which shortens P1 to about ten seconds. */
const quickScale = 0.15;

try {
  process.exitCode = await skipIfMissing(() => main(readCommandLine(process.argv.slice(2))));
} catch (error) {
  const hasHint = error instanceof BenchError;
  if (!(hasHint || error instanceof WaitTimeoutError || error instanceof HopelessError)) throw error;
  console.error(`error: ${error.message}${hasHint && error.hint !== '' ? `\nhint: ${error.hint}` : ''}`);
  process.exitCode = 2;
}

async function main(request: Request): Promise<number> {
  if (request.mode === 'help') console.log(usage);
  else if (request.mode === 'list') console.log(rowList());
  else if (request.mode === 'report') console.log(writeResultsPage().join('\n'));
  else if (request.mode === 'quick') return await quick(request);
  else if (request.from !== undefined) console.log(headlineReport(readRecord(request.from)));
  else return await run(request);
  return 0;
}

async function run(request: Request): Promise<number> {
  const progress = new Progress();
  const chosen = request.works.filter(({ name, whyNot }) => {
    const reason = whyNot?.();
    if (reason !== undefined) progress.line(`SKIPPED: ${name}: ${reason}`);
    return reason === undefined;
  });
  if (chosen.length === 0 && !request.hasMicro) return skippedCode;
  if (chosen.length > 0) {
    installJava();
    for (const side of request.sides) await side.install();
  }
  progress.line(`The results so far are saved in ${request.out}`);
  const micro = request.hasMicro ? await runMicros(progress) : [];
  const { sides, rounds, scale, profileDirectory, command } = request;
  const record = await runRounds({
    sides,
    works: chosen,
    rounds,
    scale,
    profileDirectory,
    command,
    micro,
    progress,
    warmUp: request.warmUp,
    onProgress: (soFar) => writeRecord(request.out, soFar),
  });
  console.log(entry(record));
  if (request.mode === 'headline') console.log(headlineReport(record));
  if (profileDirectory !== undefined) console.log(profileSummaries(profileDirectory));
  keep(request, record);
  return record.failures.length === 0 ? 0 : 1;
}

/** Runs a short benchmark for CI, without Kafka. Slow results do not fail the run. */
async function quick(request: Request): Promise<number> {
  const progress = new Progress();
  const micro = await runMicros(progress);
  const chosen = quickWorks(progress);
  const sides = request.sides.filter(({ id }) => id === 'jackdaw');
  const shape = { sides, works: chosen, rounds: 1, scale: quickScale, profileDirectory: undefined, warmUp: shortWarmUp };
  const record = await runRounds({ ...shape, command: request.command, micro, progress, onProgress: () => {} });
  console.log(entry(record));
  console.log(comparisonWithLast(record, readRecords(resultsDirectory)));
  keep(request, record);
  return record.failures.length === 0 ? 0 : 1;
}

function quickWorks(progress: Progress): Workload[] {
  try {
    installJava();
    return works.filter(({ name }) => name === 'produce-1kib');
  } catch (error) {
    if (!(error instanceof BenchError || error instanceof MissingProgramError)) throw error;
    progress.line(`SKIPPED: P1: ${error.message}`);
    return [];
  }
}

function keep(request: Request, record: BenchRecord): void {
  writeRecord(request.out, record);
  console.log(`JSON: ${request.out}`);
  if (!request.isRecorded) return;
  const name = `${record.startedAt.slice(0, 16).replace(':', '')}-${record.commit}.json`;
  writeRecord(join(resultsDirectory, name), record);
  console.log(`written: ${[join(resultsDirectory, name), ...writeResultsPage()].join(', ')}`);
}

function rowList(): string {
  return rowIds.map((row) => [`${row}:`, ...worksFor(row).map(({ name, title }) => `  ${name}: ${title}`)].join('\n')).join('\n');
}
