/**
 * Brings a cluster to the speed that it keeps. A JVM compiles what it runs for a long time: Kafka's brokers need three times the
 * CPU for their first GB as for their tenth. Users live with brokers that have been up for weeks, so nothing is compared before
 * both sides are steady; Jackdaw's brokers get the same treatment.
 */
import type { BenchCluster } from '../cluster/bench-cluster.ts';
import type { WarmUp } from '../report/bench-record.ts';
import { largeBatches } from '../rows/p01-p02-produce-1kib.ts';
import { freshTopic } from '../rows/topics.ts';
import { consume, produce } from '../tools/kafka-tools.ts';

export interface WarmUpPlan {
  readonly runRecords: number;
  /** So much is written at least. */
  readonly leastRuns: number;
  /** Who is not steady by then is measured all the same, and it is said. */
  readonly mostRuns: number;
  /** How often the records of the last run are read: the code that serves consumers is compiled apart from the rest. */
  readonly reads: number;
}

/** Runs of 1 GB. */
export const fullWarmUp: WarmUpPlan = { runRecords: 1_000_000, leastRuns: 6, mostRuns: 9, reads: 10 };
/** Without a peer, for a look at one's own last figures. */
export const shortWarmUp: WarmUpPlan = { runRecords: 22_500, leastRuns: 2, mostRuns: 2, reads: 0 };

const recordBytes = 1024;
const steadyRuns = 3;
const steadyWithin = 0.1;

/** Whether the last runs differ by no more than a tenth of the fastest one. */
export function isSteady(rates: readonly number[]): boolean {
  const last = rates.slice(-steadyRuns);
  const fastest = Math.max(...last);
  return last.length === steadyRuns && fastest - Math.min(...last) <= steadyWithin * fastest;
}

export async function warmUp(cluster: BenchCluster, plan: WarmUpPlan, progress: (text: string) => void): Promise<WarmUp> {
  const rates: number[] = [];
  const needsMore = (): boolean => rates.length < plan.leastRuns || (rates.length < plan.mostRuns && !isSteady(rates));
  while (needsMore()) {
    const title = `warming up, run ${rates.length + 1}`;
    const topic = await freshTopic(cluster, { name: 'warm', partitions: 6 });
    const load = { topic, records: plan.runRecords, recordBytes, properties: largeBatches };
    const { mbPerSecond } = await produce(cluster, load, (text) => progress(`${title}: ${text}`));
    rates.push(Math.round(mbPerSecond * 10) / 10);
    for (let read = 1; read <= plan.reads && !needsMore(); read++) {
      progress(`warming up, read ${read} of ${plan.reads}`);
      await consume(cluster, load);
    }
    await cluster.dropTopics();
  }
  return { gigabytes: (rates.length * plan.runRecords * recordBytes) / 1e9, mbPerSecond: rates, isSteady: isSteady(rates) };
}
