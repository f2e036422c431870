/**
 * The client for row P15: runs a transactional Java producer that commits at a fixed interval, and reports its commit latency.
 */
import { fileURLToPath } from 'node:url';
import type { BenchCluster } from '../cluster/bench-cluster.ts';
import { BenchError } from '../run/bench-error.ts';
import { runTool } from './java-tool.ts';

const source = fileURLToPath(new URL('../../../bench/tools/TransactionalLoad.java', import.meta.url));
/** The time allowed for the tool in addition to the duration of the load. */
const toolTimeoutMs = 120_000;

export interface TransactionalLoad {
  readonly topic: string;
  readonly commitEveryMs: number;
  readonly recordBytes: number;
  /** The target rate in records per second. Unlimited if omitted. */
  readonly rate?: number;
  readonly seconds: number;
  readonly warmupSeconds: number;
}

export interface TransactionalSummary {
  readonly recordsPerSecond: number;
  readonly commits: number;
  /** The median latency of `commitTransaction`. */
  readonly p50Ms: number;
  readonly p99Ms: number;
}

export async function produceInTransactions(cluster: BenchCluster, load: TransactionalLoad): Promise<TransactionalSummary> {
  const { topic, commitEveryMs, recordBytes, rate = 0, seconds, warmupSeconds } = load;
  const args = [cluster.bootstrap, topic, ...[commitEveryMs, recordBytes, rate, seconds, warmupSeconds].map(String)];
  const timeoutMs = toolTimeoutMs + 1_000 * (seconds + warmupSeconds);
  return readTransactionalSummary(await runTool({ className: source, args, timeoutMs }));
}

export function readTransactionalSummary(output: string): TransactionalSummary {
  const found = /([\d.]+) records\/s, (\d+) commits, p50 ([\d.]+) ms, p99 ([\d.]+) ms/.exec(output);
  if (found === null) throw new BenchError(`the transactional producer printed no summary: ${output.slice(-500)}`);
  const [recordsPerSecond = 0, commits = 0, p50Ms = 0, p99Ms = 0] = found.slice(1).map(Number);
  return { recordsPerSecond, commits, p50Ms, p99Ms };
}
