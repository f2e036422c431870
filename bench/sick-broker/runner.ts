/** Runs a list of faults on Jackdaw and on Kafka, for either report. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { errorMessageOf } from '@jackdaw/base';
import { electLeaders } from '@jackdaw/client';
import { makeDirectory } from '@jackdaw/harness';
import { FaultCluster } from '../../test/faults/cluster.ts';
import { whyNoNamespaces } from '../../test/faults/network/namespaces.ts';
import { whyNoLibraries } from '../../test/faults/preload/compile.ts';
import { buildMisbehaviour, underMisbehaviour } from '../../test/faults/preload/misbehave.ts';
import { jackdaw, jackdawSide } from '../../test/faults/sides/jackdaw.ts';
import { kafka } from '../../test/faults/sides/kafka.ts';
import type { Side, SideName } from '../../test/faults/sides/side.ts';
import { skippedCode } from '../run/skip.ts';
import type { Fault } from './faults.ts';

/** The command line's options. */
export type ReportOptions = Readonly<Partial<Record<'only' | 'sides' | 'clients' | 'checkout' | 'out', string>>>;

interface FaultShape extends Pick<Fault, 'name' | 'brokers' | 'prepare'> {
  /** Further broker settings. A fault that has them is not run on Kafka. */
  readonly jackdawSettings?: readonly string[];
}

export interface Result<F, M> {
  readonly side: SideName;
  readonly fault: F;
  /** Null if the fault could not be measured. */
  readonly measurement: M | null;
  readonly hasPassed: boolean;
}

interface Benchmark<F, M> {
  /** Broker settings, as "key=value". */
  readonly settings?: readonly string[];
  /** Must create a topic with the fault's name, and heal the fault. */
  readonly measure: (cluster: FaultCluster, fault: F) => Promise<M>;
  readonly hasPassed: (measurement: M, fault: F, side: SideName) => boolean;
  readonly formatProgress: (fault: F, measurement: M) => string;
  readonly formatPage: (results: readonly Result<F, M>[]) => string;
  /** Gets the page after each fault. */
  readonly outputFile: string;
}

/** Small internal topics shorten the setup. */
const commonSettings = ['offsets.topic.num.partitions=6', 'transaction.state.log.num.partitions=6'];

/** Resolves to whether every fault has passed. */
export async function runFaults<F extends FaultShape, M>(
  sides: readonly Side[],
  faults: readonly F[],
  benchmark: Benchmark<F, M>,
): Promise<boolean> {
  const { formatPage, outputFile } = benchmark;
  mkdirSync(dirname(outputFile), { recursive: true });
  const launch = underMisbehaviour.bind(undefined, buildMisbehaviour(makeDirectory('sick-broker')));
  const results: Result<F, M>[] = [];
  for (const side of sides) {
    let cluster: FaultCluster | undefined;
    const ownFaults = faults.filter(({ jackdawSettings }) => side !== kafka || jackdawSettings === undefined);
    for (const [i, fault] of ownFaults.entries()) {
      const settings = [...commonSettings, ...(benchmark.settings ?? []), ...(fault.jackdawSettings ?? [])];
      const print = (line: string): void =>
        console.log(`[${Math.round(process.uptime())} s] ${side.name}, ${fault.name}: ${line}`);
      let hasPassed = false;
      try {
        cluster ??= await FaultCluster.start({ side, launch, settings, brokers: fault.brokers ?? 3, network: 'namespaces' });
        const measurement = await benchmark.measure(cluster, fault);
        if (cluster.crashes.length > 0)
          throw new Error(cluster.crashes.map(({ name, reason }) => `${name} ended: ${reason}`).join());
        hasPassed = benchmark.hasPassed(measurement, fault, side.name);
        results.push({ side: side.name, fault, measurement, hasPassed });
        print(benchmark.formatProgress(fault, measurement));
      } catch (error) {
        results.push({ side: side.name, fault, measurement: null, hasPassed });
        print(`FAILED: ${errorMessageOf(error)}`);
      }
      writeFileSync(outputFile, formatPage(results));
      if (cluster === undefined) continue;
      const next = ownFaults[i + 1];
      // Kafka takes long to start and warm up. Jackdaw gets a new cluster, so that no fault finds a broker on probation.
      const isReusable =
        hasPassed && side === kafka && next !== undefined && next.brokers === fault.brokers && fault.prepare === undefined;
      if (isReusable && (await tryRestore(cluster, fault.name))) continue;
      await cluster.stopAll('SIGKILL');
      if (hasPassed) cluster.removeFiles();
      else print(`the brokers' files are in ${cluster.directory}`);
      cluster = undefined;
    }
  }
  console.log(`\n${formatPage(results)}\nwritten to ${outputFile}`);
  return results.every(({ hasPassed }) => hasPassed);
}

/** Waits for the victim to rejoin, and returns its leaderships, including those of coordinators. */
async function tryRestore(cluster: FaultCluster, topic: string): Promise<boolean> {
  try {
    await cluster.waitForIsrFull(topic, 30_000);
    await electLeaders(await cluster.client(), 'preferred', null);
    return true;
  } catch {
    return false;
  }
}

/** Applies `--sides` and `--checkout`, and exits as skipped if the faults cannot run on this machine. */
export function chooseSides(list: string | undefined, checkout: string | undefined): Side[] {
  const program = checkout === undefined ? undefined : resolve(checkout, 'packages/cli/bin/jackdaw.js');
  if (program !== undefined && !existsSync(program)) {
    console.error(`--checkout needs a built checkout of Jackdaw, but there is no ${program}`);
    process.exit(2);
  }
  const sides = choose('sides', list, [program === undefined ? jackdaw : jackdawSide(program), kafka]);
  const obstacle = [whyNoNamespaces(), whyNoLibraries(), ...sides.map((side) => side.whyNot())].find(
    (reason) => reason !== undefined,
  );
  if (obstacle === undefined) return sides;
  console.log(`SKIPPED: ${obstacle}`);
  return process.exit(skippedCode);
}

/** Returns the entries that an option's comma-separated list names, or all without a list. Exits if a name is unknown. */
export function choose<T extends { readonly name: string }>(option: string, list: string | undefined, all: readonly T[]): T[] {
  const known = all.map(({ name }) => name);
  const names = list?.split(',') ?? known;
  const unknown = names.find((name) => !known.includes(name));
  if (unknown === undefined) return all.filter(({ name }) => names.includes(name));
  console.error(`--${option} has no "${unknown}"; choose from ${known.join(', ')}`);
  return process.exit(2);
}
