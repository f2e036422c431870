/** The report of how long one sick broker holds up writes and applications. */
import { skipIfMissing } from '../run/skip.ts';
import { libraries, type Driver } from './client-loads.ts';
import { faults, type Fault } from './faults.ts';
import { measure } from './measure.ts';
import { choose, chooseSides, runFaults, type ReportOptions } from './runner.ts';
import { formatProgress, formatTables } from './tables.ts';

/** Resolves to whether every fault was measured and lost no record. */
export async function reportStalls({ only, sides, clients, checkout, out }: ReportOptions): Promise<boolean> {
  const chosenFaults = choose('only', only, faults);
  const chosenLibraries = clients === 'none' ? [] : choose('clients', clients, libraries);
  const chosenSides = chooseSides(sides, checkout);
  const needsDrivers = chosenFaults.some((fault) => fault.clients !== undefined);
  const drivers = needsDrivers ? await skipIfMissing(() => installDrivers(chosenLibraries)) : [];
  return runFaults(chosenSides, chosenFaults, {
    measure: (cluster, fault) => measure(cluster, fault, driversFor(fault, drivers)),
    hasPassed: ({ lost }) => lost === 0,
    formatProgress,
    formatPage: formatTables,
    outputFile: out ?? 'tmp/sick-broker.md',
  });
}

async function installDrivers(chosen: typeof libraries): Promise<Driver[]> {
  const installed: Driver[] = [];
  for (const { name, install, tuning } of chosen) {
    const command = await install();
    installed.push({ name, command, settings: [] });
    if (tuning.length > 0) installed.push({ name, command, settings: tuning });
  }
  return installed;
}

function driversFor({ clients }: Fault, drivers: readonly Driver[]): Driver[] {
  return drivers.filter(({ settings }) => clients === (settings.length === 0 ? 'default' : 'tuned'));
}
