/** The report of the acknowledged records that leader changes lose or duplicate although no broker dies. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SideName } from '../../../test/faults/sides/side.ts';
import { currentRelease } from '../../report/releases.ts';
import { skipIfMissing } from '../../run/skip.ts';
import { choose, chooseSides, runFaults, type ReportOptions } from '../runner.ts';
import { faults, type Fault } from './faults.ts';
import { measure, type WriterResult } from './measure.ts';
import { formatPage, formatProgress } from './page.ts';
import { installDrivers } from './writers.ts';

/** Resolves to whether every fault was measured, and Jackdaw met its goal. */
export async function reportLostWrites({ only, sides, checkout, out }: ReportOptions): Promise<boolean> {
  const chosenFaults = choose('only', only, faults);
  const chosenSides = chooseSides(sides, checkout);
  const release = checkout === undefined ? currentRelease : releaseOf(checkout);
  const drivers = await skipIfMissing(installDrivers);
  return runFaults(chosenSides, chosenFaults, {
    // By default Jackdaw treats acks=1 like acks=all, which would leave the handover untested. Kafka ignores this key.
    settings: ['jackdaw.acks1.mode=leader'],
    measure: (cluster, fault) => measure(cluster, fault, drivers),
    hasPassed,
    formatProgress: (_fault, writers) => formatProgress(writers),
    formatPage: (results) => formatPage(results, release),
    outputFile: out ?? 'tmp/lost-writes.md',
  });
}

/** Kafka is only the reference, and has no goals. */
function hasPassed(writers: readonly WriterResult[], fault: Fault, side: SideName): boolean {
  const { allowedLossSeconds = 0, isPlanned = false, mayRepeatKafkajsSends = false } = fault;
  const meetsGoal = ({ client, lostSeconds, duplicates }: WriterResult): boolean =>
    lostSeconds <= allowedLossSeconds && (duplicates === 0 || !isPlanned || (mayRepeatKafkajsSends && client === 'kafkajs'));
  return side === 'kafka' || writers.every(meetsGoal);
}

function releaseOf(checkout: string): string {
  return (JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as { version: string }).version;
}
