/**
 * Measures how long one sick broker holds up writes and applications, on Jackdaw and on Kafka with their default timeouts.
 *
 *   node dist/bench/sick-broker/main.js [--only silent,hung-disk] [--sides jackdaw] [--clients java,librdkafka|none] [--out FILE]
 *     [--checkout DIR]    runs the Jackdaw brokers of another built checkout
 *
 * It prints each result at once, and keeps two Markdown tables in FILE up to date. It needs root, `ip`, `iptables`, `tc` and
 * a C compiler, and for the clients a JDK, Python and Go. Exits with 1 if a record was lost or a fault could not be measured, and
 * with 77 if it cannot run on this machine.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { parseArgs } from 'node:util';
import { skipIfMissing } from '../run/skip.ts';
import { libraries, type Driver } from './client-loads.ts';
import { faults, type Fault } from './faults.ts';
import { measure } from './measure.ts';
import { choose, chooseSides, runFaults } from './runner.ts';
import { formatProgress, formatTables } from './tables.ts';

const text = { type: 'string' } as const;
const { values } = parseArgs({ options: { only: text, sides: text, clients: text, checkout: text, out: text } });
const outputFile = values.out ?? 'tmp/sick-broker.md';
const chosenFaults = choose('only', values.only, faults);
const chosenLibraries = values.clients === 'none' ? [] : choose('clients', values.clients, libraries);
const sides = chooseSides(values.sides, values.checkout);
const drivers = chosenFaults.some(({ clients }) => clients !== undefined) ? await skipIfMissing(installDrivers) : [];
mkdirSync(dirname(outputFile), { recursive: true });
const results = await runFaults(sides, chosenFaults, {
  measure: (cluster, fault) => measure(cluster, fault, driversFor(fault)),
  hasPassed: ({ lost }) => lost === 0,
  formatProgress,
  save: (soFar) => writeFileSync(outputFile, formatTables(soFar)),
});
console.log(`\n${formatTables(results)}\nwritten to ${outputFile}`);
process.exit(results.every(({ hasPassed }) => hasPassed) ? 0 : 1);

async function installDrivers(): Promise<Driver[]> {
  const installed: Driver[] = [];
  for (const { name, install, tuning } of chosenLibraries) {
    const command = await install();
    installed.push({ name, command, settings: [] });
    if (tuning.length > 0) installed.push({ name, command, settings: tuning });
  }
  return installed;
}

function driversFor({ clients }: Fault): Driver[] {
  return drivers.filter(({ settings }) => clients === (settings.length === 0 ? 'default' : 'tuned'));
}
