/**
 * Defines a row of the fault table: a fault with its description and code, the expected behavior, and the metrics to measure.
 *
 * `prepare` sets up what the cluster needs at startup, such as a preloaded library or a small disk, and returns the code that
 * injects and heals the fault. The history checker runs for every row, so a row checks only what is specific to it, and throws
 * to fail the cycle. table.ts lists the rows, run-row.ts runs one for several cycles, and schedule.ts mixes them.
 */
import type { Prng } from '@jackdaw/base';
import type { ClusterOptions } from './cluster.ts';
import type { FaultRun } from './fault-run.ts';
import type { SideName } from './sides/side.ts';

export type Family = 'process' | 'network' | 'disk' | 'resource' | 'clock';

export interface FaultRow {
  /** The hyphenated name that `--only` takes. */
  readonly name: string;
  readonly family: Family;
  /** A one-line description of the fault. */
  readonly fault: string;
  /** A one-line description of the expected behavior. */
  readonly expected: string;
  /** The invariants that the row tests, such as "B1" or "F13". */
  readonly statements: readonly string[];
  /** The number of cycles, unless `--cycles` overrides it. */
  readonly cycles: number;
  /** The broker implementations that the row supports. Defaults to all. */
  readonly sides?: readonly SideName[];
  readonly limits?: readonly Limit[];
  /** Returns the reason to skip the row on this machine, or undefined if it can run. */
  readonly whyNot?: (options: RowOptions) => string | undefined;
  readonly prepare: (options: RowOptions) => PreparedRow | Promise<PreparedRow>;
}

export interface RowOptions {
  readonly side: SideName;
  readonly brokers: number;
  readonly seed: number;
  /** Returns the value of a `--with name=value` option, or `otherwise` if it was not given. */
  readonly text: (name: string, otherwise: string) => string;
}

export interface PreparedRow {
  /**
   * Cluster options. `settings` are added to those from the command line. In a schedule, the rows' `launch` wrappers are
   * chained.
   */
  readonly cluster?: Pick<ClusterOptions, 'settings' | 'login' | 'launch' | 'network' | 'topicConfigs' | 'placeData'>;
  /** Injects the fault, and returns a handle for healing it. */
  readonly inject: (run: FaultRun, prng: Prng) => Promise<ActiveFaultHandle>;
  /** The range from which the fault's duration is drawn. Defaults to 0. Cannot be combined with `whileStruck`. */
  readonly holdMs?: readonly [number, number];
  /** Runs checks while the fault is active, instead of waiting for `holdMs`. Throws if one fails. */
  readonly whileActive?: (run: FaultRun, struck: ActiveFaultHandle) => Promise<Metrics | undefined>;
  /** Runs row-specific checks once the fault is healed, the ISR is full and the load is steady. Throws if one fails. */
  readonly afterwards?: (run: FaultRun, struck: ActiveFaultHandle) => Promise<Metrics | undefined>;
  /** How long the ISR may take to become full after healing. Defaults to 60,000 ms. */
  readonly recoveryMs?: number;
  /** A schedule has at most one active fault per scope. A row without a scope is never scheduled. */
  readonly scope?: 'brokers' | 'network' | 'files' | 'clients';
  /** Undoes `prepare` after the cluster has stopped, even if the run failed. */
  readonly tearDown?: () => void | Promise<void>;
}

/** An active fault. */
export interface ActiveFaultHandle {
  /** A description for the progress output, such as "broker 2, leader of faults-3". */
  readonly text: string;
  /** The brokers that cannot serve while the fault is active. */
  readonly victims: readonly number[];
  readonly heal: () => Promise<void>;
}

/** Measurements by name. Names that end in Ms are in milliseconds. Every row reports `gapMs`, `fullMs` and `failed`. */
export type Metrics = Readonly<Record<string, number>>;

/** An upper bound on a statistic of one metric over all cycles. */
export interface Limit {
  readonly figure: string;
  readonly of: 'p50' | 'p99' | 'max';
  readonly atMost: number;
}
