/** Parses the soak test's command line, and derives the retention and the disk limit from the rate and the duration. */
import { parseArgs } from 'node:util';

export interface Plan {
  readonly maxBytes: number;
  readonly maxDurationMs: number;
  /** The time until the first of the two limits, if the cluster keeps up with the rate. */
  readonly expectedDurationMs: number;
  readonly bytesPerSecond: number;
  readonly faultIntervalMs: number;
  readonly seed: number;
  readonly out: string | undefined;
  /** How long the bulk topic keeps a record at the planned rate. The brokers' other intervals are fractions of it. */
  readonly retentionMs: number;
  /** The bytes that the bulk topic receives in `retentionMs`. */
  readonly retentionBytes: number;
  /** The limit for the logs of all replicas, the tier and the backup together. */
  readonly diskLimitBytes: number;
}

export const usage =
  'node dist/test/soak/main.js [--gigabytes 200] [--minutes 120] [--rate 28] [--fault-seconds 120] [--seed N] [--out DIR]';

/** No fault restarts this broker in the first half of the run, so that a leak can show. It also leads the backup. */
export const steadyBrokerId = 1;

const maxDiskBytes = 30e9;
/**
 * The disk limit as a multiple of `retentionBytes`. The tier needs about 1.1, the backup 1.6 and the three replicas 0.7. The rest
 * is for the deletions that a fault delays.
 */
const diskFactor = 5;
/** Room for the small topics, and for the extra copies that the backup makes of partitions with less than 4 MiB per point. */
const fixedDiskBytes = 500e6;
/** With less, a fault could delay a checker until retention overtakes it. */
const minRetentionMs = 30_000;
const maxRetentionMs = 200_000;
/** The highest rate at which `minRetentionMs` fits the disk limit. */
const maxRate = Math.floor((maxDiskBytes - fixedDiskBytes) / diskFactor / minRetentionMs / 1_000);

export function readPlan(args: readonly string[]): Plan {
  const { values } = parseArgs({
    args: [...args],
    options: {
      gigabytes: { type: 'string', default: '200' },
      minutes: { type: 'string', default: '120' },
      rate: { type: 'string', default: '28' },
      // Only about half of the faults restart a broker, and each quarter of the run needs three restart times.
      'fault-seconds': { type: 'string', default: '120' },
      seed: { type: 'string', default: String(Math.floor(Math.random() * 1_000_000)) },
      out: { type: 'string' },
    },
  });
  const numberOf = (name: Exclude<keyof typeof values, 'out'>, min: number, max: number): number => {
    const number = Number(values[name]);
    if (number >= min && number <= max) return number;
    throw new RangeError(`--${name} ${values[name]}: it must be a number from ${min} to ${max}`);
  };
  const maxBytes = numberOf('gigabytes', 0.001, 1_000_000) * 1e9;
  const maxDurationMs = numberOf('minutes', 0.1, 10_000) * 60_000;
  const bytesPerSecond = numberOf('rate', 0.5, maxRate) * 1e6;
  const bytesPerMs = bytesPerSecond / 1_000;
  const expectedDurationMs = Math.min(maxDurationMs, maxBytes / bytesPerMs);
  const fittingMs = (maxDiskBytes - fixedDiskBytes) / diskFactor / bytesPerMs;
  const retentionMs = Math.floor(Math.max(minRetentionMs, Math.min(maxRetentionMs, fittingMs, expectedDurationMs / 10)));
  const retentionBytes = Math.floor(retentionMs * bytesPerMs);
  return {
    maxBytes,
    maxDurationMs,
    expectedDurationMs,
    bytesPerSecond,
    faultIntervalMs: numberOf('fault-seconds', 1, 1_000_000) * 1_000,
    seed: Math.floor(numberOf('seed', 0, 2 ** 32 - 1)),
    out: values.out,
    retentionMs,
    retentionBytes,
    diskLimitBytes: diskFactor * retentionBytes + fixedDiskBytes,
  };
}

/** Returns a fraction of the retention time, as the value of a config. */
export function retentionShare({ retentionMs }: Plan, share: number): string {
  return String(Math.round(retentionMs * share));
}
