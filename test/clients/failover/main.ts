/**
 * Measures what happens to whole applications when a broker fails, and writes docs/reference/client-failover.md.
 *
 *   npm run clients:failover -- --save
 *   npm run clients:failover -- --only kafkajs --faults kill-coordinator
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { cpus, totalmem } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { FaultCluster } from '../../faults/cluster.ts';
import { jackdawSide } from '../../faults/sides/jackdaw.ts';
import { kafka } from '../../faults/sides/kafka.ts';
import type { Side } from '../../faults/sides/side.ts';
import { kafkaVersion } from '../../peer/java.ts';
import type { Command } from '../matrix/client.ts';
import { root } from '../matrix/results.ts';
import { libraries, type Library } from './libraries.ts';
import { faults, Measurement, type Fault, type Observation } from './measurement.ts';
import { pageOf, tableOf } from './page.ts';
import { readRuns, saveRun, talliesOf } from './results.ts';

const usage = `npm run clients:failover -- [options]
  --kafka            measures Apache Kafka instead of this checkout
  --checkout PATH    measures another checkout of Jackdaw, which must be built
  --name TEXT        the system's name in the results; by default "Jackdaw" and the checkout's version
  --save             adds the run to results.json, which keeps three for each system, and writes the page
  --page             only writes the page from results.json
  --install          only installs the libraries
  --only NAME,…      these libraries: ${libraries.map(({ name }) => name).join(', ')}
  --at-once N        the number of libraries that share a cluster; by default 6, which leaves two cores half idle
  --faults NAME,…    these faults, in this order: ${faults.join(', ')}
  --set KEY=VALUE    a broker config; may be repeated
  --keep             keeps the logs of the brokers and the applications`;

const resultsFile = `${root}test/clients/failover/results.json`;
const pageFile = `${root}docs/reference/client-failover.md`;

const { values: options } = parseArgs({
  options: {
    help: { type: 'boolean', default: false },
    kafka: { type: 'boolean', default: false },
    checkout: { type: 'string', default: root },
    name: { type: 'string' },
    save: { type: 'boolean', default: false },
    page: { type: 'boolean', default: false },
    install: { type: 'boolean', default: false },
    only: { type: 'string' },
    'at-once': { type: 'string', default: '6' },
    faults: { type: 'string' },
    set: { type: 'string', multiple: true, default: [] },
    keep: { type: 'boolean', default: false },
  },
});

if (options.help) console.log(usage);
else if (options.page) writeFileSync(pageFile, pageOf(readRuns(resultsFile)));
else await main();
process.exit();

async function main(): Promise<void> {
  if (options.save && (options.only !== undefined || options.faults !== undefined || options.set.length > 0))
    throw new RangeError('--save records a whole run with default settings, so it excludes --only, --faults and --set');
  const atOnce = Number(options['at-once']);
  if (!Number.isInteger(atOnce) || atOnce < 1) throw new RangeError(`--at-once ${options['at-once']}: it must be 1 or more`);
  const chosenFaults = choose('--faults', options.faults, faults, (fault) => fault);
  const installed = new Map<Library, Command>();
  for (const library of choose('--only', options.only, libraries, ({ name }) => name))
    installed.set(library, await library.install());
  const side = options.kafka ? kafka : jackdawSide(resolve(options.checkout, 'packages/cli/bin/jackdaw.js'));
  const obstacle = side.whyNot();
  if (obstacle !== undefined) throw new Error(obstacle);
  if (options.install) return;

  const observations: Observation[] = [];
  const cpuBefore = cpuTimes();
  for (let start = 0; start < installed.size; start += atOnce)
    observations.push(...(await measure(side, new Map([...installed].slice(start, start + atOnce)), chosenFaults)));
  const cpuAfter = cpuTimes();
  const idlePercent = Math.round((100 * (cpuAfter.idle - cpuBefore.idle)) / (cpuAfter.all - cpuBefore.all));
  const machine = `${cpus().length} cores (${cpus()[0]?.model.trim()}) with ${Math.round(totalmem() / 2 ** 30)} GiB`;
  const tallies = talliesOf(observations);
  const titles = Object.fromEntries(libraries.filter(({ name }) => name in tallies).map(({ name, title }) => [name, title]));
  const run = { system: options.name ?? systemName(), machine, atOnce, idlePercent, titles, tallies };
  console.log(`${tableOf([run])}\n\nThe CPU was ${idlePercent} % idle.`);
  if (!options.save) return;
  saveRun(resultsFile, run);
  writeFileSync(pageFile, pageOf(readRuns(resultsFile)));
}

async function measure(
  side: Side,
  installed: ReadonlyMap<Library, Command>,
  chosenFaults: readonly Fault[],
): Promise<Observation[]> {
  const cluster = await FaultCluster.start({ side, settings: options.set });
  console.log(`${[...installed.keys()].map(({ name }) => name).join(', ')}: the logs are in ${cluster.directory}`);
  const measurement = new Measurement(cluster);
  const observations: Observation[] = [];
  try {
    await measurement.start(installed);
    for (const fault of chosenFaults) {
      console.log(`${new Date().toISOString()} ${fault}`);
      const observed = await measurement.inject(fault);
      for (const one of observed.filter(isNotable)) console.log(`  ${JSON.stringify(one)}`);
      observations.push(...observed);
    }
  } finally {
    measurement.stop();
    await cluster.stopAll('SIGKILL');
  }
  if (!options.keep) cluster.removeFiles();
  return observations;
}

function cpuTimes(): { idle: number; all: number } {
  const times = cpus().map((cpu) => cpu.times);
  return {
    idle: times.reduce((sum, { idle }) => sum + idle, 0),
    all: times.reduce((sum, { user, nice, sys, irq, idle }) => sum + user + nice + sys + irq + idle, 0),
  };
}

function systemName(): string {
  if (options.kafka) return `Kafka ${kafkaVersion}`;
  return `Jackdaw ${(JSON.parse(readFileSync(join(options.checkout, 'package.json'), 'utf8')) as { version: string }).version}`;
}

function isNotable({ state, pauseMs, skipped, lost, failedSends }: Observation): boolean {
  return state !== 'recovered' || pauseMs > 5_000 || skipped + lost + failedSends > 0;
}

function choose<T>(flag: string, list: string | undefined, all: readonly T[], nameOf: (one: T) => string): readonly T[] {
  if (list === undefined) return all;
  return list.split(',').map((name) => {
    const found = all.find((one) => nameOf(one) === name);
    if (found === undefined) throw new RangeError(`${flag} ${name}: it must be one of ${all.map(nameOf).join(', ')}`);
    return found;
  });
}
