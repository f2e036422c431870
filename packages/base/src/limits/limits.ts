/**
 * The pools and ceilings of one broker: their current values, their ledgers and their usage.
 *
 * A pool's default is what it may use while the others are idle. Together, the pools borrow from a total that fits the broker's
 * memory, and those on the JavaScript heap also from one that fits the heap. An operator who sets a pool's key gets that size
 * whatever the total.
 */
import { expectDefined } from '../assert.ts';
import type { Clock } from '../clock.ts';
import { Ledger } from '../resources/ledger.ts';
import { formatAmount, mebibyte, type CeilingLimit, type PoolLimit, type SettingReader } from './limit.ts';
import { MemoryTotal, type TotalMember } from './memory-total.ts';
import { adjustableNames, limitTable, type AdjustableName, type CeilingName, type PoolName } from './table.ts';

export interface LimitsOptions {
  readonly clock: Clock;
  /** The memory that the broker may use. The default is 1 GiB. */
  readonly memoryBytes?: number | undefined;
  /** The limit of the JavaScript heap. */
  readonly heapBytes?: number | undefined;
  readonly setting?: SettingReader;
}

export interface LimitUsage {
  readonly name: AdjustableName;
  readonly key: string;
  /** For a ceiling, the largest amount that was requested recently. */
  readonly used: number;
  /** For a pool, this is below its configured size while other pools use the memory. */
  readonly limit: number;
}

interface State {
  readonly row: PoolLimit | CeilingLimit;
  readonly totals: readonly TotalMember[];
  value: number;
  isConfigured: boolean;
  ledger: Ledger | null;
  measure: (() => number) | null;
  peak: number;
  peakMs: number;
}

/** The fraction of the memory, and of the heap, that pools may fill. The rest is for the process, replicas and garbage. */
const pooledShare = 5 / 8;
const defaultGuaranteedShare = 1 / 64;
/** How long a ceiling remembers the largest request. */
const peakWindowMs = 10 * 60_000;

export class Limits {
  readonly memoryBytes: number;
  /**
   * The memory size from which the default limits of heap objects are derived. Those defaults assume that the JavaScript heap may
   * take half of this size.
   */
  readonly memoryForHeapBytes: number;
  /** The memory that all pools share. */
  readonly totalBytes: number;
  readonly #options: LimitsOptions;
  readonly #total: MemoryTotal;
  readonly #states = new Map<AdjustableName, State>();

  constructor(options: LimitsOptions) {
    this.#options = options;
    this.memoryBytes = options.memoryBytes ?? 1024 * mebibyte;
    this.memoryForHeapBytes = Math.min(this.memoryBytes, 2 * (options.heapBytes ?? Infinity));
    const all = new MemoryTotal(this.memoryBytes * pooledShare);
    const heap = new MemoryTotal(Math.min(options.heapBytes ?? Infinity, this.memoryBytes) * pooledShare);
    this.#total = all;
    this.totalBytes = all.bytes;
    for (const name of adjustableNames) {
      const row: PoolLimit | CeilingLimit = limitTable[name];
      const totals =
        row.kind === 'pool' && row.memory !== undefined
          ? (row.memory === 'heap' ? [all, heap] : [all]).map((total) =>
              total.join(row.guaranteedShare ?? defaultGuaranteedShare),
            )
          : [];
      this.#states.set(name, { row, totals, value: 0, isConfigured: false, ledger: null, measure: null, peak: 0, peakMs: 0 });
    }
    this.refresh();
  }

  /** Reads the broker's configs again. Call it when they have changed. */
  refresh(): void {
    const { setting = () => null } = this.#options;
    for (const state of this.#states.values()) {
      const { row } = state;
      const isInBuffers = row.kind === 'pool' && row.memory === 'buffers';
      const memoryBytes = isInBuffers ? this.memoryBytes : this.memoryForHeapBytes;
      const configured = setting(row.key);
      const defaultValue = typeof row.value === 'number' ? row.value : row.value(memoryBytes);
      const value = configured ?? defaultValue;
      state.value = Math.floor(row.adjust?.(value, setting, defaultValue, memoryBytes) ?? value);
      state.isConfigured = configured !== null;
    }
  }

  /** The configured or default value. Read it each time, because it can change. */
  valueOf(name: AdjustableName): number {
    return this.#stateOf(name).value;
  }

  /** Returns the size of each memory pool that an operator has set, by key. These pools ignore the shared total. */
  configuredPools(): Map<string, number> {
    const pools = [...this.#states.values()].filter(({ isConfigured, totals }) => isConfigured && totals.length > 0);
    return new Map(pools.map(({ row, value }) => [row.key, value]));
  }

  /** Returns the pool's one ledger. */
  ledgerOf(name: PoolName): Ledger {
    const state = this.#stateOf(name);
    state.ledger ??= new Ledger({
      amount: () => capacityOf(state),
      onUsed: (used) => {
        for (const total of state.totals) total.setUsed(used);
      },
    });
    return state.ledger;
  }

  /** Adds a cache that bounds itself, and returns the function that reports its size. The pools cannot borrow what it holds. */
  addCache(): (heldBytes: number) => void {
    const member = this.#total.join(0);
    return (heldBytes) => member.setUsed(heldBytes);
  }

  /**
   * Registers `measure` as the source of a limit's usage in `usage()`. For limits whose usage is tracked elsewhere or computed on
   * demand.
   */
  measureWith(name: AdjustableName, measure: () => number): void {
    this.#stateOf(name).measure = measure;
  }

  /** Whether one request or object of this size is within the ceiling. Records the size for `usage`. */
  admits(name: CeilingName, amount: number): boolean {
    const state = this.#stateOf(name);
    // Update the recorded peak only for a new peak or a large amount. Small amounts are common, and not worth reading the clock
    // for.
    if (amount > state.peak || amount > state.value / 16) {
      const nowMs = this.#options.clock.monotonicMs();
      if (amount >= state.peak || nowMs - state.peakMs >= peakWindowMs) [state.peak, state.peakMs] = [amount, nowMs];
    }
    return amount <= state.value;
  }

  /** Returns the sentence for an error: the limit, the usage or the rejected `amount`, and the key that raises the limit. */
  explain(name: AdjustableName, amount?: number): string {
    const { row, ledger, value } = this.#stateOf(name);
    const limit = ledger?.capacity ?? value;
    const used = amount ?? this.#usedOf(name);
    const cause = limit < value ? " while other pools use the rest of the broker's memory" : '';
    // Print exact byte counts, because the usage and the limit could look equal after rounding.
    const exact = (count: number): string => (row.unit === 'bytes' ? `${count} bytes` : formatAmount(count, row.unit));
    return `${capitalized(row.what)}: ${exact(used)}, and the limit is ${exact(limit)}${cause}. Raise ${row.key} to allow more.`;
  }

  usage(): LimitUsage[] {
    return [...this.#states].map(([name, state]) => {
      const used = this.#usedOf(name);
      return { name, key: state.row.key, used, limit: capacityOf(state) };
    });
  }

  #usedOf(name: AdjustableName): number {
    const state = this.#stateOf(name);
    if (this.#options.clock.monotonicMs() - state.peakMs >= peakWindowMs) state.peak = 0;
    return state.measure?.() ?? state.ledger?.used ?? state.peak;
  }

  #stateOf(name: AdjustableName): State {
    return expectDefined(this.#states.get(name), 'every pool and ceiling has a state');
  }
}

function capacityOf({ value, isConfigured, totals }: State): number {
  let capacity = value;
  if (!isConfigured) for (const total of totals) capacity = Math.min(capacity, total.availableBytes());
  return capacity;
}

function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
