/**
 * Checks that default settings lose no acknowledged record. Three brokers have only their ids and addresses, the topics have no
 * replication factor or configs, and each client library writes with its default producer.
 *
 * Exits with 1 if a record is lost, and with 77 if the machine has no C compiler for the power cut.
 */
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { Prng } from '@jackdaw/base';
import { createTopics, listOffsets } from '@jackdaw/client';
import { makeDirectory, until } from '@jackdaw/harness';
import type { Command } from '../../clients/matrix/client.ts';
import { readRange } from '../../soak/workloads/workload.ts';
import { FaultCluster } from '../cluster.ts';
import { buildShim, cutPowerOf, underShim } from '../power-cut/shim.ts';
import { whyNoLibraries } from '../preload/compile.ts';
import { jackdaw, jackdawSide } from '../sides/jackdaw.ts';
import { producerKinds, RunningProducer, runtimes, type ProducerKind } from './producers.ts';

const usage = `node dist/test/faults/defaults/main.js [options]
  --runtimes NAME,…  only the libraries of these kinds: ${runtimes.join(', ')}
  --only NAME,…      only these libraries: ${producerKinds.map(({ name }) => name).join(', ')}
  --checkout PATH    tests another checkout of Jackdaw, which must be built
  --set KEY=VALUE    a broker config, to see what it changes; may be repeated
  --seed NUMBER      selects the order of the kills, the lost disk, and what the power cut discards
  --install          only installs the libraries`;

const partitions = 6;
const sendIntervalMs = 20;
/** After each fault, every producer must have this many more records acknowledged. That is more than it can have pending. */
const progressRecords = 150;
const progressTimeoutMs = 120_000;

const text = { type: 'string' } as const;
const flag = { type: 'boolean', default: false } as const;
const { values: options } = parseArgs({
  options: {
    help: flag,
    install: flag,
    runtimes: text,
    only: text,
    checkout: text,
    seed: text,
    set: { ...text, multiple: true },
  },
});

interface Fault {
  readonly title: string;
  readonly inject: () => Promise<void>;
}

if (options.help) console.log(usage);
process.exit(options.help ? 0 : await main());

async function main(): Promise<number> {
  const obstacle = whyNoLibraries();
  if (obstacle !== undefined) {
    console.log(`SKIPPED: ${obstacle}`);
    return 77;
  }
  const installed = new Map<ProducerKind, Command>();
  for (const kind of chooseKinds()) installed.set(kind, await kind.install());
  if (options.install) return 0;

  const shim = { library: buildShim(makeDirectory('powerfail')), isLying: false };
  const cluster = await FaultCluster.start({
    side: options.checkout === undefined ? jackdaw : jackdawSide(resolve(options.checkout, 'packages/cli/bin/jackdaw.js')),
    settings: options.set ?? [],
    launch: (broker, command) => underShim(shim, broker, command),
  });
  let hasPassed = false;
  try {
    hasPassed = await runFaults(cluster, installed);
  } finally {
    await cluster.stopAll('SIGKILL');
    if (hasPassed) cluster.removeFiles();
    console.log(hasPassed ? 'PASS' : `FAIL: the files of the brokers and producers are in ${cluster.directory}`);
  }
  return hasPassed ? 0 : 1;
}

function chooseKinds(): readonly ProducerKind[] {
  const names = producerKinds.map(({ name }) => name);
  const chosenRuntimes = listOf('--runtimes', options.runtimes, runtimes);
  const chosenNames = listOf('--only', options.only, names);
  const chosen = producerKinds.filter(({ name, runtime }) => chosenNames.includes(name) && chosenRuntimes.includes(runtime));
  if (chosen.length === 0) throw new RangeError('no library matches both --only and --runtimes');
  return chosen;
}

function listOf(option: string, value: string | undefined, all: readonly string[]): readonly string[] {
  const chosen = value?.split(',') ?? all;
  const unknown = chosen.find((name) => !all.includes(name));
  if (unknown !== undefined) throw new RangeError(`${option} ${unknown}: it must be one of ${all.join(', ')}`);
  return chosen;
}

/** Returns false if a producer that is not exempt has lost a record. */
async function runFaults(cluster: FaultCluster, installed: ReadonlyMap<ProducerKind, Command>): Promise<boolean> {
  const topics = Array.from(installed.keys(), ({ name }) => ({ name, partitions }));
  for (const { error } of await createTopics(await cluster.client(), topics)) if (error !== undefined) throw error;
  const producers: RunningProducer[] = [];
  const timer = setInterval(() => producers.forEach((producer) => producer.sendNext()), sendIntervalMs);
  const lost = new Set<string>();
  let hasPassed = true;
  try {
    for (const { name } of topics) await cluster.waitForIsrFull(name);
    for (const [kind, command] of installed) {
      producers.push(new RunningProducer(kind, command, cluster.bootstrap.join(), cluster.directory));
    }
    await awaitProgress(producers);
    for (const { title, inject } of faultsOf(cluster, new Prng(Number(options.seed ?? 1)))) {
      console.log(`[${Math.round(process.uptime())} s] ${title}`);
      await inject();
      for (const nodeId of cluster.nodeIds) cluster.start(nodeId);
      for (const { name } of topics) await cluster.waitForIsrFull(name);
      // The records that follow these push the high watermark past them, even if they were acknowledged before replication.
      const checked = new Map(producers.map((producer) => [producer.kind, [...producer.acknowledged]]));
      await awaitProgress(producers);
      for (const [{ name, exemption }, ids] of checked) {
        const stored = await readIds(cluster, name);
        const missing = ids.filter((id) => !stored.has(id) && !lost.has(`${name} ${id}`));
        if (missing.length === 0) continue;
        for (const id of missing) lost.add(`${name} ${id}`);
        hasPassed &&= exemption !== null;
        const verdict = exemption === null ? `such as ${missing[0]}` : `which is allowed: ${exemption}`;
        console.log(`  ${name} lost ${missing.length} acknowledged records, ${verdict}`);
      }
    }
  } finally {
    clearInterval(timer);
    for (const producer of producers) producer.stop();
  }
  for (const { kind, acknowledged, failedSends, restarts } of producers) {
    console.log(`${kind.name}: ${acknowledged.length} acknowledged, ${failedSends} reported as failed, ${restarts} restarts`);
  }
  return hasPassed;
}

function faultsOf(cluster: FaultCluster, prng: Prng): Fault[] {
  const order = prng.shuffled(cluster.nodeIds);
  const [wiped = 1] = order;
  const cutPower = async (): Promise<void> => {
    await cluster.kill(...cluster.nodeIds);
    for (const broker of cluster.brokers) cutPowerOf(broker, prng);
  };
  const loseDisk = async (): Promise<void> => {
    await cluster.kill(wiped);
    // This empties the shim's record of unsynced writes, which a later power cut must not apply to the new disk.
    cutPowerOf(cluster.layoutOf(wiped), prng);
    cluster.wipe(wiped);
  };
  return [
    // A broker that returns does not lead at once, so the disk is lost first, while every broker leads partitions.
    { title: `broker ${wiped} loses its disk`, inject: loseDisk },
    ...order.toReversed().map((nodeId) => ({ title: `broker ${nodeId} is killed`, inject: () => cluster.kill(nodeId) })),
    { title: 'the power of all brokers is cut', inject: cutPower },
  ];
}

async function awaitProgress(producers: readonly RunningProducer[]): Promise<void> {
  const targets = producers.map((producer) => ({ producer, count: producer.acknowledged.length + progressRecords }));
  const waiting = (): string[] =>
    targets.filter(({ producer, count }) => producer.acknowledged.length < count).map(({ producer }) => producer.kind.name);
  const limits = { timeoutMs: progressTimeoutMs, intervalMs: 100, lastSeen: () => `no progress from ${waiting().join(', ')}` };
  await until('every producer writes', () => waiting().length === 0, limits);
}

async function readIds(cluster: FaultCluster, topic: string): Promise<Set<string>> {
  const client = await cluster.client();
  const queries = Array.from({ length: partitions }, (_, partition) => ({ topic, partition, at: 'latest' as const }));
  const ids = new Set<string>();
  const ends = await listOffsets(client, queries);
  await Promise.all(
    ends.map(({ offset: end }, partition) =>
      readRange(client, { topic, partition, start: 0, end }, ({ value }) => ids.add(Buffer.from(value ?? []).toString())),
    ),
  );
  return ids;
}
