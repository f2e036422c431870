/**
 * Runs Kafka's real tools against Kafka and our `kafka-*` scripts against Jackdaw, and compares their output and exit codes.
 *
 *     node dist/test/peer/scripts/main.js [WORD…]      only the scenarios whose name contains one of the words
 *     … --record FILE                                  also save Kafka's side; other scenarios in the file are kept
 *     … --replay FILE                                  read Kafka's side from the file, and start no JVM
 *
 * Exits with 0 if all outputs match, with 1 if they do not, and with 77 if skipped.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { MissingProgramError } from '../missing-program.ts';
import type { RunningSide } from '../responses/clusters.ts';
import { report } from './report.ts';
import { runOnJackdaw, runOnKafka, type Records } from './run-scenarios.ts';
import { scenarios } from './scenario-table.ts';

const skippedCode = 77;

const { values: options, positionals: words } = parseArgs({
  options: { record: { type: 'string' }, replay: { type: 'string' } },
  allowPositionals: true,
});
const running: RunningSide[] = [];
const stopAll = (): Promise<unknown> => Promise.all(running.splice(0).map(({ stop }) => stop()));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => void stopAll().finally(() => process.exit(1)));

try {
  process.exitCode = await run();
} catch (error) {
  if (!(error instanceof MissingProgramError)) throw error;
  console.error(`SKIPPED: ${error.message}; ${error.hint}`);
  process.exitCode = skippedCode;
} finally {
  await stopAll();
}

async function run(): Promise<number> {
  const selected = scenarios.filter(({ name }) => words.length === 0 || words.some((word) => name.includes(word)));
  if (selected.length === 0) {
    console.error(
      `no scenario's name contains ${words.join(' or ')}. The names:\n${scenarios.map(({ name }) => name).join('\n')}`,
    );
    return 1;
  }
  const kafka = options.replay === undefined ? await runOnKafka(selected, running) : readRecords(options.replay);
  if (options.record !== undefined) {
    const earlier = existsSync(options.record) ? readRecords(options.record) : {};
    writeFileSync(options.record, JSON.stringify({ ...earlier, ...kafka }, null, 2));
  }
  return report(kafka, await runOnJackdaw(selected, running)) === 0 ? 0 : 1;
}

function readRecords(file: string): Records {
  return JSON.parse(readFileSync(file, 'utf8')) as Records;
}
