/**
 * The `--brokers` option, and how many brokers a machine can run.
 */
import { UsageError } from '../failure.ts';
import { text } from '../input/options.ts';

export type RequestedBrokers = number | 'auto';

export interface MachineSize {
  readonly cores: number;
  /** The machine's memory, or the container's limit. */
  readonly memoryBytes: number;
}

export const maxBrokers = 64;
const mebibyte = 2 ** 20;
/** The memory for which a broker's default limits are designed. */
const recommendedBytes = 1_024 * mebibyte;
/** A broker uses about this much under load, before any slow client makes it buffer data. */
const minBytes = 256 * mebibyte;

const plain = text('brokers', 'Run this many broker processes as one unit; auto runs one for every two cores');
export const brokersOption = {
  ...plain,
  coerce: (value: unknown): RequestedBrokers | undefined => {
    const given = plain.coerce(value);
    if (given === undefined || given === 'auto') return given;
    const count = /^\d+$/.test(given) ? Number(given) : 0;
    if (count >= 1 && count <= maxBrokers) return count;
    throw new UsageError(`--brokers: "${given}" must be auto or a whole number from 1 to ${maxBrokers}`);
  },
};

/** Returns the count for `auto`. Half of the cores are left for the brokers' other threads and the kernel. */
export function automaticCount({ cores, memoryBytes }: MachineSize): number {
  return Math.max(1, Math.min(Math.floor(cores / 2), Math.floor(memoryBytes / recommendedBytes), maxBrokers));
}

/** Throws if the machine has too little memory for several brokers. Returns warnings if it is merely small for them. */
export function checkMachineSize(count: number, { cores, memoryBytes }: MachineSize): string[] {
  if (count === 1) return [];
  const share = `${count} brokers get ${Math.floor(memoryBytes / count / mebibyte)} MiB of memory each`;
  if (memoryBytes / count < minBytes) {
    const most = Math.max(1, Math.floor(memoryBytes / minBytes));
    throw new UsageError(
      `--brokers: ${share}, and a broker needs ${minBytes / mebibyte} MiB`,
      `add memory, or run at most ${most}`,
    );
  }
  return [
    ...(memoryBytes / count < recommendedBytes ? [`${share}; ${recommendedBytes / mebibyte} MiB is recommended`] : []),
    ...(count > cores ? [`${count} brokers share ${cores} core(s); more brokers than cores add no throughput`] : []),
  ];
}
