/**
 * Divides the `telemetry` memory pool into separate parts. Stored series then cannot use up the memory for new client instances,
 * and instances cannot use up the memory for pushes.
 */
import { Ledger, maxOf, Quota, type Limits } from '@jackdaw/base';

export interface TelemetryMemory {
  readonly instances: Quota;
  readonly series: Quota;
  readonly queuedPushes: Quota;
  /** Counts the pairs of user and client id in /metrics. They take little memory, but each adds series to Prometheus. */
  readonly exportedClients: Quota;
}

const poolBytesPerExportedClient = 40 * 1024;

export function telemetryMemoryOf(limits: Limits): TelemetryMemory {
  const pool = limits.ledgerOf('telemetry');
  const shares = { instances: 2 / 5, series: 1 / 5, queuedPushes: 2 / 5 };
  const partOf = (name: keyof typeof shares): Quota =>
    new Quota(new Ledger({ amount: () => Math.floor(pool.capacity * shares[name]), onUsed: (used) => pool.set(name, used) }));
  // The pool counts as full when one of its parts is.
  limits.measureWith('telemetry', () =>
    Math.round(maxOf(Object.entries(shares).map(([name, share]) => pool.usedBy(name) / share))),
  );
  return {
    instances: partOf('instances'),
    series: partOf('series'),
    queuedPushes: partOf('queuedPushes'),
    exportedClients: new Quota(
      new Ledger({ amount: () => Math.floor(limits.valueOf('telemetry') / poolBytesPerExportedClient) }),
    ),
  };
}
