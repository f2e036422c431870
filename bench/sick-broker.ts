/**
 * Measures how long one sick broker holds up writes and applications, on Jackdaw and on Kafka with their default timeouts.
 *
 *   node dist/bench/sick-broker.js [--only silent,hung-disk] [--sides jackdaw] [--clients java,librdkafka|none] [--out FILE]
 *
 * It prints each result at once, and keeps two Markdown tables in FILE up to date. It needs root, `ip`, `iptables`, `tc` and
 * a C compiler, and for the clients a JDK, Python and Go. Exits with 1 if a record was lost or a fault could not be measured, and
 * with 77 if it cannot run on this machine.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { parseArgs } from 'node:util';
import { errorMessageOf } from '@jackdaw/base';
import { electLeaders } from '@jackdaw/client';
import { makeDirectory } from '@jackdaw/harness';
import { FaultCluster } from '../test/faults/cluster.ts';
import { whyNoNamespaces } from '../test/faults/network/namespaces.ts';
import { whyNoLibraries } from '../test/faults/preload/compile.ts';
import { buildMisbehaviour, underMisbehaviour } from '../test/faults/preload/misbehave.ts';
import { jackdaw } from '../test/faults/sides/jackdaw.ts';
import { kafka } from '../test/faults/sides/kafka.ts';
import type { Side } from '../test/faults/sides/side.ts';
import { skipIfMissing, skippedCode } from './run/skip.ts';
import { libraries, type Driver } from './sick-broker/client-loads.ts';
import { faults, type Fault } from './sick-broker/faults.ts';
import { measure } from './sick-broker/measure.ts';
import { formatProgress, formatTables, type Result } from './sick-broker/tables.ts';

/** Small internal topics shorten the setup. */
const brokerSettings = ['offsets.topic.num.partitions=6', 'transaction.state.log.num.partitions=6'];
const text = { type: 'string' } as const;
const { values } = parseArgs({ options: { only: text, sides: text, clients: text, out: text } });
const outputFile = values.out ?? 'tmp/sick-broker.md';
const chosenFaults = choose('only', faults);
const sides = choose('sides', [jackdaw, kafka]);
const chosenLibraries = values.clients === 'none' ? [] : choose('clients', libraries);
const obstacle = [whyNoNamespaces(), whyNoLibraries(), ...sides.map((side) => side.whyNot())].find(
  (reason) => reason !== undefined,
);
if (obstacle !== undefined) {
  console.log(`SKIPPED: ${obstacle}`);
  process.exit(skippedCode);
}

const launch = underMisbehaviour.bind(undefined, buildMisbehaviour(makeDirectory('sick-broker')));
const drivers = chosenFaults.some(({ clients }) => clients !== undefined) ? await skipIfMissing(installDrivers) : [];
const results: Result[] = [];
mkdirSync(dirname(outputFile), { recursive: true });
for (const side of sides) await runSide(side);
console.log(`\n${formatTables(results)}\nwritten to ${outputFile}`);
process.exit(results.every(({ measurement }) => measurement?.lost === 0) ? 0 : 1);

async function runSide(side: Side): Promise<void> {
  let cluster: FaultCluster | undefined;
  for (const [i, fault] of chosenFaults.entries()) {
    const print = (line: string): void => console.log(`[${Math.round(process.uptime())} s] ${side.name}, ${fault.name}: ${line}`);
    try {
      cluster ??= await FaultCluster.start({
        side,
        launch,
        settings: brokerSettings,
        brokers: fault.brokers ?? 3,
        network: 'namespaces',
      });
      const measurement = await measure(cluster, fault, driversFor(fault));
      if (cluster.crashes.length > 0)
        throw new Error(cluster.crashes.map(({ name, reason }) => `${name} ended: ${reason}`).join());
      results.push({ side: side.name, fault, measurement });
      print(formatProgress(fault, measurement));
    } catch (error) {
      results.push({ side: side.name, fault, measurement: null });
      print(`FAILED: ${errorMessageOf(error)}`);
    }
    writeFileSync(outputFile, formatTables(results));
    if (cluster === undefined) continue;
    const hasPassed = results.at(-1)?.measurement?.lost === 0;
    const next = chosenFaults[i + 1];
    // Kafka takes long to start and warm up. Jackdaw gets a new cluster, so that no fault finds a broker on probation.
    const isReusable =
      hasPassed && side === kafka && next !== undefined && next.brokers === fault.brokers && fault.prepare === undefined;
    if (isReusable && (await tryRestore(cluster, fault))) continue;
    await cluster.stopAll('SIGKILL');
    if (hasPassed) cluster.removeFiles();
    else print(`the brokers' files are in ${cluster.directory}`);
    cluster = undefined;
  }
}

/** Waits for the victim to rejoin, and returns its leaderships, including those of coordinators. */
async function tryRestore(cluster: FaultCluster, fault: Fault): Promise<boolean> {
  try {
    await cluster.waitForIsrFull(fault.name, 30_000);
    await electLeaders(await cluster.client(), 'preferred', null);
    return true;
  } catch {
    return false;
  }
}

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

function choose<T extends { readonly name: string }>(option: 'only' | 'sides' | 'clients', all: readonly T[]): T[] {
  const known = all.map(({ name }) => name);
  const names = values[option]?.split(',') ?? known;
  const unknown = names.find((name) => !known.includes(name));
  if (unknown === undefined) return all.filter(({ name }) => names.includes(name));
  console.error(`--${option} has no "${unknown}"; choose from ${known.join(', ')}`);
  return process.exit(2);
}
