/** Collects a run's samples and faults, and appends each to a CSV file at once, so that an interrupted run keeps them. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Resources } from './brokers.ts';
import type { Fault } from './fault-injector.ts';
import type { DiskUse } from './run-directory.ts';

export interface Sample {
  /** The time since the load began. */
  readonly atMs: number;
  readonly writtenBytes: number;
  /** In the order of the node ids. Undefined for a broker that is down or paused. */
  readonly brokers: readonly (Resources | undefined)[];
  /** The bulk topic's produce latency since the previous sample. NaN if nothing was acknowledged. */
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly disk: DiskUse;
}

export interface RecoveredFault extends Fault {
  readonly atMs: number;
  /** The time from the fault until the ISRs were full and every checker had caught up. */
  readonly recoveryMs: number;
}

export interface History {
  readonly samples: readonly Sample[];
  readonly faults: readonly RecoveredFault[];
}

const brokerColumns = [1, 2, 3].flatMap((id) => [`rss_bytes_${id}`, `heap_bytes_${id}`, `descriptors_${id}`]);
const sampleColumns = ['at_ms', 'written_bytes', ...brokerColumns, 'p50_ms', 'p99_ms', 'log_bytes', 'tier_bytes', 'backup_bytes'];
const faultColumns = ['at_ms', 'fault', 'broker', 'restart_ms', 'recovery_ms'];

export class Measurements implements History {
  readonly samples: Sample[] = [];
  readonly faults: RecoveredFault[] = [];
  readonly #sampleFile: string;
  readonly #faultFile: string;

  constructor(directory: string) {
    this.#sampleFile = join(directory, 'samples.csv');
    this.#faultFile = join(directory, 'faults.csv');
    appendRow(this.#sampleFile, sampleColumns);
    appendRow(this.#faultFile, faultColumns);
  }

  addSample(sample: Sample): void {
    this.samples.push(sample);
    const { atMs, writtenBytes, brokers, p50Ms, p99Ms, disk } = sample;
    const resources = brokers.flatMap((broker) => [broker?.rssBytes, broker?.heapBytes, broker?.descriptors]);
    const sizes = [disk.logBytes, disk.tierBytes, disk.backupBytes];
    appendRow(this.#sampleFile, [atMs, writtenBytes, ...resources, p50Ms, p99Ms, ...sizes]);
  }

  addFault(fault: RecoveredFault): void {
    this.faults.push(fault);
    const { atMs, kind, nodeIds, restartsMs, recoveryMs } = fault;
    for (const [i, nodeId] of nodeIds.entries()) appendRow(this.#faultFile, [atMs, kind, nodeId, restartsMs[i], recoveryMs]);
  }
}

function appendRow(file: string, cells: readonly (string | number | undefined)[]): void {
  const texts = cells.map((cell) => (typeof cell !== 'number' ? cell : Number.isNaN(cell) ? '' : Math.round(cell * 10) / 10));
  appendFileSync(file, `${texts.join(',')}\n`);
}
