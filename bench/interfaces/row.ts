/** A row of the interface benchmark: one piece of work, done by Jackdaw and by a peer. */
import type { Checkout } from './checkout.ts';
import type { Input } from './orders.ts';
import type { SingleBroker } from './single-broker.ts';
import type { Usage } from './usage.ts';

export interface Row {
  /** The name in `--only` and in the report. */
  readonly name: string;
  readonly jackdaw: Contender;
  readonly peer: Contender;
  readonly peerTitle: string;
  readonly goal?: Goal;
  /** The warm-up rounds that the row needs in every section of a run, because it starts its own servers. */
  readonly warmUps?: number;
}

/** The highest acceptable ratio of Jackdaw's value to the peer's. */
export interface Goal {
  readonly metric: 'wallSeconds' | 'serverCpuSeconds';
  readonly ratio: number;
}

export function wallGoal(ratio: number): Goal {
  return { metric: 'wallSeconds', ratio };
}

/** Prepares one side of a row. Throws a `MissingProgramError` or a `MissingFeatureError` if that side cannot run. */
export type Contender = (stage: Stage) => Trial | Promise<Trial>;

/**
 * Does the work once, and throws if the result is wrong. A trial always checks the number of records. In a warm-up round, whose
 * time does not count, `shouldDigest` asks it to check their contents too.
 */
export type Trial = (shouldDigest: boolean) => Promise<Usage>;

export interface Stage {
  /** The checkout under test. A peer gets the checkout that contains this program. */
  readonly checkout: Checkout;
  /** The checkout's broker with default settings, which all rows share. */
  readonly broker: SingleBroker;
  /** The URL of that broker's schema registry and HTTP gateway. */
  readonly apiUrl: string;
  readonly input: Input;
  /** An empty directory for this side of the row. */
  readonly directory: string;
  /** Disposed of after the row's last round. */
  readonly resources: AsyncDisposableStack;
}

/** An earlier release lacks the interface that a row measures. */
export class MissingFeatureError extends Error {
  override readonly name = 'MissingFeatureError';
}
