/**
 * The stored result of a benchmark run: all measurements, the machine and the options. It is written as JSON. results.md, the
 * charts and the comparison with the previous run are generated from it.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { SideId } from '../cluster/side.ts';
import { BenchError, messageOf } from '../run/bench-error.ts';
import type { MetricSpec } from '../run/workload.ts';
import type { Machine } from './machine.ts';

export interface SideInfo {
  readonly id: SideId;
  readonly title: string;
  readonly isPeer: boolean;
  readonly syncs: string;
}

export interface MeasuredFigure extends MetricSpec {
  /** One value per round, keyed by side. Sides that were not measured are absent. */
  readonly values: Partial<Record<SideId, readonly number[]>>;
  /** Default Jackdaw's value divided by the first baseline's, for each round that has both. Absent in older results. */
  readonly roundRatios?: readonly number[];
}

export interface MicroResult {
  readonly name: string;
  readonly unit: string;
  /** The duration of one call. */
  readonly nanoseconds: number;
  /** The duration of one call of the baseline, which does only the unavoidable work. */
  readonly limitNanoseconds: number;
  /** A short description of the baseline. */
  readonly limit: string;
  /** The number of bytes processed per call, or 0 if throughput is not meaningful. */
  readonly bytes: number;
}

export interface Failure {
  readonly side: SideId;
  readonly round: number;
  readonly work: string;
  readonly message: string;
}

/** The load that a side's cluster received before measurements began. */
export interface WarmUp {
  /** The data that was written. */
  readonly gigabytes: number;
  /** The brokers' CPU time in each warm-up run. Absent in results of 0.5.0, whose warm-up was judged by throughput. */
  readonly cpuSecondsPerGb?: { readonly produce: readonly number[]; readonly consume: readonly number[] };
  /** Whether the CPU time per GB had levelled off. */
  readonly isSteady: boolean;
}

export interface BenchRecord {
  readonly schema: 1;
  /** An ISO 8601 timestamp in UTC. */
  readonly startedAt: string;
  readonly finishedAt: string;
  readonly command: string;
  /** The release of Jackdaw that was measured. A build between two releases counts as the later one. */
  readonly release: string;
  readonly commit: string;
  /** Whether the working tree had uncommitted changes. */
  readonly isDirty: boolean;
  readonly machine: Machine;
  readonly scale: number;
  readonly rounds: number;
  readonly sides: readonly SideInfo[];
  readonly works: readonly { readonly name: string; readonly title: string }[];
  readonly figures: readonly MeasuredFigure[];
  readonly micro: readonly MicroResult[];
  /** The cores used by other processes, sampled before each side's turn in each round. An idle machine shows a few hundredths. */
  readonly otherBusyCores: readonly number[];
  readonly failures: readonly Failure[];
  /** Empty if every workload started its own clusters. */
  readonly warmUps: Partial<Record<SideId, WarmUp>>;
}

export function writeRecord(path: string, record: BenchRecord): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `${JSON.stringify(record, null, 1)}\n`);
}

/** Throws a BenchError if the file is not a benchmark result. */
export function readRecord(path: string): BenchRecord {
  let record: BenchRecord | null;
  try {
    record = JSON.parse(readFileSync(path, 'utf8')) as BenchRecord | null;
  } catch (error) {
    throw new BenchError(`cannot read ${path}: ${messageOf(error)}`, '', { cause: error });
  }
  if (record?.schema !== 1) throw new BenchError(`${path} is not a benchmark result`);
  return record;
}

/** Reads all benchmark results in a directory, newest first. */
export function readRecords(directory: string): BenchRecord[] {
  if (!existsSync(directory)) return [];
  return readdirSync(directory)
    .filter((name) => name.endsWith('.json'))
    .map((name) => JSON.parse(readFileSync(join(directory, name), 'utf8')) as BenchRecord)
    .filter(({ schema }) => schema === 1)
    .toSorted((a, b) => (a.startedAt < b.startedAt ? 1 : -1));
}
