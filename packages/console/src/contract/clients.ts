/** Connected clients and their telemetry. A null statistic means that the client has not reported it. */
import type { Page } from './envelopes.ts';

/** Whether a client pushes telemetry and, if not, why. docs/operate/monitoring.md explains the states. */
export type TelemetryState =
  | 'none'
  | 'not-offered'
  | 'not-subscribed'
  | 'excluded'
  | 'waiting'
  | 'reporting'
  | 'over-limit'
  | 'rejected';

export interface ClientStatistics {
  readonly telemetry: TelemetryState;
  readonly latencyAvgMs: number | null;
  readonly latencyMaxMs: number | null;
  readonly retries: number | null;
  readonly errors: number | null;
}

/** All connections with the same client id, user, address and software. */
export interface ClientRow extends ClientStatistics {
  readonly clientId: string;
  readonly user: string;
  readonly address: string;
  readonly software: string | null;
  readonly version: string | null;
  readonly brokers: readonly number[];
  readonly connections: number;
  readonly requests: number;
}

export interface ClientInstanceDetail extends ClientStatistics {
  readonly instanceId: string;
  readonly pushError: string | null;
  readonly brokerId: number;
  readonly pushIntervalMs: number;
  readonly pushAgeMs: number | null;
  readonly attributes: Readonly<Record<string, string>>;
  readonly series: readonly {
    readonly name: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly kind: 'gauge' | 'delta' | 'cumulative';
    readonly value: number | null;
  }[];
  readonly omittedSeries: number;
}

/** The reasons why clients or their metrics may be missing from a response. */
export interface ClientCoverage {
  readonly hasSubscriptions: boolean;
  /** True if the user may see only its own clients. */
  readonly isOwnOnly: boolean;
  readonly unreachableBrokers: readonly number[];
  readonly omittedConnections: number;
}

export interface ClientPage extends Page<ClientRow>, ClientCoverage {}

export interface ClientDetails extends ClientCoverage {
  readonly clients: readonly (ClientRow & { readonly instances: readonly ClientInstanceDetail[] })[];
}
