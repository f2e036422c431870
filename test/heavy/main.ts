/**
 * Runs heavy but legitimate workloads against Jackdaw and against Apache Kafka, and fails if Jackdaw does not serve one of them.
 *
 *     node dist/test/heavy/main.js [--only NAME,NAME] [--part 2/4] [--sides jackdaw,kafka] [--list]
 *
 * Workloads check results, not speed. Kafka's side shows that they are fair: one that both sides fail must be corrected.
 * Exit codes: 0 passed, 1 failed, 2 wrong arguments, 77 skipped (it needs Linux, a JDK and Kafka's jars).
 */
import { parseArgs } from 'node:util';
import { partOf } from '@jackdaw/harness';
import { connectLibraries } from '../clients/matrix/clients/java.ts';
import { installJava } from '../peer/java.ts';
import { MissingProgramError } from '../peer/missing-program.ts';
import { HeavyBroker, sides, type Side } from './broker.ts';
import { compileJavaWorkloads } from './java-clients.ts';
import type { Setup } from './setups.ts';
import { workloads, type Workload } from './table.ts';

interface Result {
  readonly isServed: boolean;
  readonly seconds: number;
}

const text = { type: 'string' } as const;
const { values } = parseArgs({ options: { only: text, part: text, sides: text, list: { type: 'boolean' } } });
const chosen = partOf(
  choose(values.only, workloads, ({ name }) => name),
  values.part,
);
const chosenSides = choose(values.sides, sides, (side) => side);
const nameWidth = Math.max(...workloads.map(({ name }) => name.length)) + 2;
const results: Record<Side, Map<Workload, Result>> = { jackdaw: new Map(), kafka: new Map() };

if (values.list === true) {
  for (const { name, summary } of chosen) console.log(name.padEnd(nameWidth) + summary);
} else {
  await install();
  for (const side of chosenSides) {
    for (const setup of new Set(chosen.map((workload) => workload.setup))) await runSetup(side, setup);
  }
  printTable();
  const failed = chosen.filter((workload) => hasFailed(chosenSides[0] ?? 'jackdaw', workload));
  for (const workload of failed) {
    const reason = hasFailed('kafka', workload) ? 'Kafka does not serve it, so it checks nothing' : 'Jackdaw does not serve it';
    console.log(`FAILED: ${workload.name}: ${reason}`);
  }
  process.exit(failed.length > 0 ? 1 : 0);
}

function choose<Item>(list: string | undefined, items: readonly Item[], nameOf: (item: Item) => string): Item[] {
  const known = items.map(nameOf);
  const names = list?.split(',') ?? known;
  const unknown = names.find((name) => !known.includes(name));
  if (unknown === undefined) return items.filter((item) => names.includes(nameOf(item)));
  console.error(`'${unknown}' is not one of ${known.join(', ')}`);
  return process.exit(2);
}

async function install(): Promise<void> {
  try {
    if (process.platform !== 'linux') throw new MissingProgramError('the brokers are measured through /proc', 'use Linux');
    installJava();
    await compileJavaWorkloads();
    if (chosen.some(({ name }) => name === 'mirror-maker')) await connectLibraries();
  } catch (error) {
    if (!(error instanceof MissingProgramError)) throw error;
    console.error(`SKIPPED: ${error.message}`);
    process.exit(77);
  }
}

/** Runs the chosen workloads that share a broker. After a failure, the rest get a new broker, so that they are judged alone. */
async function runSetup(side: Side, setup: Setup): Promise<void> {
  let broker: HeavyBroker | undefined;
  for (const workload of chosen.filter((candidate) => candidate.setup === setup)) {
    let beganMs = performance.now();
    let outcome: string;
    let isServed = false;
    try {
      if (broker === undefined) {
        broker = await HeavyBroker.start(side, setup);
        await setup.prepare?.(broker);
        console.log(`${side}: started with ${broker.memoryLimit}, in ${secondsSince(beganMs)} s`);
        beganMs = performance.now();
      }
      await workload.run(broker);
      broker.closeConnections();
      outcome = `ok, peak RSS so far ${Math.round(broker.peakRssBytes / 2 ** 20)} MiB`;
      isServed = true;
    } catch (error) {
      outcome = `FAILED: ${(await broker?.describeFailure(error)) ?? String(error)}`;
      await broker?.stop();
      broker = undefined;
    }
    results[side].set(workload, { isServed, seconds: secondsSince(beganMs) });
    console.log(`${side}: ${workload.name} (${secondsSince(beganMs)} s) ${outcome}`);
  }
  await broker?.stop();
}

function hasFailed(side: Side, workload: Workload): boolean {
  return results[side].get(workload)?.isServed === false;
}

function printTable(): void {
  const printRow = (name: string, cells: readonly string[], summary: string): void =>
    console.log(name.padEnd(nameWidth) + cells.map((cell) => cell.padEnd(15)).join('') + summary);
  console.log();
  printRow('workload', chosenSides, 'what it does');
  for (const workload of chosen) {
    const cellOf = (side: Side) => `${hasFailed(side, workload) ? 'FAILED' : 'ok'} ${results[side].get(workload)?.seconds} s`;
    printRow(workload.name, chosenSides.map(cellOf), workload.summary);
  }
}

function secondsSince(beganMs: number): number {
  return Math.round((performance.now() - beganMs) / 1000);
}
