/**
 * Reads and writes the JSON plan format of kafka-reassign-partitions: `{"version":1,"partitions":[…]}`.
 */
import type { TopicPartition } from '@jackdaw/client';
import { UsageError } from '../failure.ts';

export interface PlannedPartition extends TopicPartition {
  readonly replicas: readonly number[];
  /** The log directory of each replica, or `any`. Absent if the plan names none. */
  readonly logDirs?: readonly string[];
}

export const anyLogDir = 'any';

const example = '{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[4,5,6]}]}';

/** Parses a plan. Throws a UsageError that identifies the invalid entry. */
export function parsePlan(text: string): PlannedPartition[] {
  const plan = parseJson(text);
  if (!isRecord(plan)) throw new UsageError('the plan is not a JSON object', example);
  const { version = 1, partitions } = plan;
  if (version !== 1) throw new UsageError(`the plan has version ${JSON.stringify(version)}; only version 1 is supported`);
  if (!Array.isArray(partitions) || partitions.length === 0) throw new UsageError('the plan has no partitions', example);
  const planned = partitions.map(parseEntry);
  const names = planned.map(({ topic, partition }) => `${topic}-${partition}`);
  const repeated = names.find((name, i) => names.indexOf(name) !== i);
  if (repeated !== undefined) throw new UsageError(`the plan lists ${repeated} twice`);
  return planned;
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new UsageError(`the plan is not valid JSON: ${error instanceof Error ? error.message : String(error)}`, example);
  }
}

function parseEntry(entry: unknown, at: number): PlannedPartition {
  const fail = (what: string): never => {
    throw new UsageError(`partitions[${at}] of the plan: ${what}`, example);
  };
  if (!isRecord(entry)) return fail('must be an object');
  const { topic, partition, replicas, log_dirs: logDirs } = entry;
  if (typeof topic !== 'string' || topic === '') return fail('topic is missing');
  if (!isId(partition)) return fail('partition must be a non-negative integer');
  if (!Array.isArray(replicas) || replicas.length === 0 || !replicas.every(isId))
    return fail('replicas must be a list of broker ids');
  if (new Set(replicas).size !== replicas.length) return fail('replicas contains a duplicate broker id');
  if (logDirs === undefined || logDirs === null) return { topic, partition, replicas };
  if (!Array.isArray(logDirs) || !logDirs.every((path) => typeof path === 'string'))
    return fail('log_dirs must be a list of paths');
  if (logDirs.every((path) => path === anyLogDir)) return { topic, partition, replicas };
  if (logDirs.length !== replicas.length) return fail('log_dirs must have one entry for each replica');
  return { topic, partition, replicas, logDirs };
}

export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function isId(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}

/** Serializes a plan in the format that kafka-reassign-partitions reads. */
export function planText(partitions: readonly PlannedPartition[]): string {
  const entries = partitions.map(({ topic, partition, replicas }) => {
    return { topic, partition, replicas, log_dirs: replicas.map(() => anyLogDir) };
  });
  return JSON.stringify({ version: 1, partitions: entries });
}
