/**
 * Counts the acknowledged records that leader changes lose or duplicate although no broker dies, on Jackdaw and on Kafka.
 *
 *   node dist/bench/lost-writes/main.js [--only broken-link,restarts] [--sides jackdaw] [--checkout DIR] [--out FILE]
 *
 * `--checkout` runs the Jackdaw brokers of another built checkout. The program prints each result at once, and keeps a Markdown
 * page in FILE up to date. It needs root, `ip`, `iptables`, a C compiler, a JDK and Python. Exits with 1 if Jackdaw misses a
 * fault's goal or a fault could not be measured, and with 77 if it cannot run on this machine.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import type { SideName } from '../../test/faults/sides/side.ts';
import { faults, type Fault } from './faults.ts';
import { measure, type WriterResult } from './measure.ts';
import { formatPage, formatProgress } from './page.ts';
import { installDrivers } from './writers.ts';
import { currentRelease } from '../report/releases.ts';
import { skipIfMissing } from '../run/skip.ts';
import { choose, chooseSides, runFaults } from '../sick-broker/runner.ts';

const text = { type: 'string' } as const;
const { values } = parseArgs({ options: { only: text, sides: text, checkout: text, out: text } });
const outputFile = values.out ?? 'tmp/lost-writes.md';
const chosenFaults = choose('only', values.only, faults);
const sides = chooseSides(values.sides, values.checkout);
const release = values.checkout === undefined ? currentRelease : releaseOf(values.checkout);
const drivers = await skipIfMissing(installDrivers);
mkdirSync(dirname(outputFile), { recursive: true });
const results = await runFaults(sides, chosenFaults, {
  // By default Jackdaw treats acks=1 like acks=all, which would leave the handover untested. Kafka ignores this key.
  settings: ['jackdaw.acks1.mode=leader'],
  measure: (cluster, fault) => measure(cluster, fault, drivers),
  hasPassed,
  formatProgress: (_fault, writers) => formatProgress(writers),
  save: (soFar) => writeFileSync(outputFile, formatPage(soFar, release)),
});
console.log(`\n${formatPage(results, release)}\nwritten to ${outputFile}`);
process.exit(results.every((result) => result.hasPassed) ? 0 : 1);

/** Kafka is only the reference, and has no goals. */
function hasPassed(writers: readonly WriterResult[], { allowedLossSeconds = 0, isPlanned }: Fault, side: SideName): boolean {
  const meetsGoal = ({ lostSeconds, duplicates }: WriterResult): boolean =>
    lostSeconds <= allowedLossSeconds && (isPlanned !== true || duplicates === 0);
  return side === 'kafka' || writers.every(meetsGoal);
}

function releaseOf(checkout: string): string {
  return (JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as { version: string }).version;
}
