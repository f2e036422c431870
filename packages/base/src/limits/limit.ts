/**
 * The rows of the table of limits (`table.ts`). Each limit is one of four kinds:
 *
 * - `pool`: a total that the users of a broker share. It has a ledger.
 * - `ceiling`: the largest size of one request or object.
 * - `kafka`: one of Kafka's configs, with Kafka's meaning. The config tables have its default.
 * - `fixed`: a bound that no real workload comes near.
 *
 * A key changes a pool or a ceiling without a restart, a metric shows its use, and `cluster health` warns when it is nearly full.
 */

export const kibibyte = 1024;
export const mebibyte = 1024 * kibibyte;

export type LimitUnit = 'bytes' | 'ms' | 'characters' | 'levels' | 'count';

interface Row {
  /** What is limited, as a noun phrase for the manual, errors and warnings. */
  readonly what: string;
  readonly unit: LimitUnit;
  /** What a client sees beyond the limit, in Markdown. */
  readonly exceeded: string;
  /** Whether the manual lists the limit among those that an ordinary deployment can meet. */
  readonly isCommon?: true;
}

/** Returns the value of a broker config, or null if it is unset or negative. */
export type SettingReader = (key: string) => number | null;

interface AdjustableRow extends Row {
  /** The broker config that replaces the default. If no config table declares it, it is declared from this row. */
  readonly key: string;
  /** The default, or how it follows from the broker's memory. */
  readonly value: number | ((memoryBytes: number) => number);
  /** The lowest value that can be set at runtime, if a lower one could block the request that raises the limit again. */
  readonly dynamicMin?: number;
  /** Adjusts the limit's configured or default value, where it depends on other broker configs. */
  readonly adjust?: (value: number, setting: SettingReader, defaultValue: number, memoryBytes: number) => number;
}

export interface PoolLimit extends AdjustableRow {
  readonly kind: 'pool';
  /** Where the pool's bytes are: on the JavaScript heap, or in buffers and typed arrays. Absent if the pool counts things. */
  readonly memory?: 'heap' | 'buffers';
  /** The fraction of the broker's total that other pools cannot borrow from this one. */
  readonly guaranteedShare?: number;
}

export interface CeilingLimit extends AdjustableRow {
  readonly kind: 'ceiling';
}

export interface KafkaLimit extends Row {
  readonly kind: 'kafka';
  /** A topic config or a broker config. */
  readonly key: string;
}

export interface FixedLimit extends Row {
  readonly kind: 'fixed';
  readonly value: number;
}

export type Limit = PoolLimit | CeilingLimit | KafkaLimit | FixedLimit;

/** The type of an adjustable row keeps its key, which becomes one of the names that `ConfigView.number` accepts. */
type Keyed<Key extends string> = { readonly key: Key };

export const pool = <Key extends string>(row: Omit<PoolLimit, 'kind'> & Keyed<Key>): PoolLimit & Keyed<Key> => ({
  kind: 'pool',
  ...row,
});
export const ceiling = <Key extends string>(row: Omit<CeilingLimit, 'kind'> & Keyed<Key>): CeilingLimit & Keyed<Key> => ({
  kind: 'ceiling',
  ...row,
});
export const kafka = (row: Omit<KafkaLimit, 'kind'>): KafkaLimit => ({ kind: 'kafka', ...row });
export const fixed = (row: Omit<FixedLimit, 'kind'>): FixedLimit => ({ kind: 'fixed', ...row });

/**
 * The broker's memory, minus what the process itself needs if the broker has less than 4 GiB. Some default limits are fractions
 * of this amount.
 */
export function divisibleMemory(memoryBytes: number): number {
  return memoryBytes >= 4096 * mebibyte ? memoryBytes : Math.max(memoryBytes / 2, memoryBytes - 512 * mebibyte);
}

/**
 * Sizes a cache or a buffer that only makes work faster. A broker with 1 GiB or more gets `fullBytes`, and a smaller one gets
 * proportionally less, down to a quarter.
 */
export function scaledToMemory(fullBytes: number, memoryBytes: number): number {
  return Math.floor(fullBytes * Math.min(1, Math.max(1 / 4, memoryBytes / (1024 * mebibyte))));
}

const scales: Partial<Record<LimitUnit, readonly (readonly [size: number, name: string])[]>> = {
  bytes: [
    [1024 * mebibyte, 'GiB'],
    [mebibyte, 'MiB'],
    [kibibyte, 'KiB'],
  ],
  ms: [
    [86_400_000, 'days'],
    [3_600_000, 'h'],
    [60_000, 'min'],
    [1_000, 's'],
  ],
};

/** Formats an amount for people, such as "64 MiB", "102.4 MiB" or "10,000". */
export function formatAmount(amount: number, unit: LimitUnit): string {
  const [size, name] = scales[unit]?.find(([scale]) => amount >= (unit === 'ms' ? 2 : 1) * scale) ?? [1, unit];
  const [whole = '', fraction] = String(Math.round((10 * amount) / size) / 10).split('.');
  let digits = whole;
  for (let end = whole.length - 3; end > 0; end -= 3) digits = `${digits.slice(0, end)},${digits.slice(end)}`;
  return `${digits}${fraction === undefined ? '' : `.${fraction}`}${unit === 'count' ? '' : ` ${name}`}`;
}
