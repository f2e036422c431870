/**
 * Collects the broker's metric families for one scrape. Each family is declared once, with its name, help, labels and reader: in
 * this folder, or in a feature's `metrics` hook. Families that Kafka also has are named as by the JMX exporter, so that
 * queries for Kafka need few changes.
 *
 * Components keep plain numbers and know nothing about Prometheus, so nothing here runs on the request path. Counters never
 * decrease while the broker runs.
 */
import type { Limits } from '@jackdaw/base';
import type { LogCleaner } from '../../core/storage/log-cleaner.ts';
import type { FeatureHost } from '../../features/host/feature-host.ts';
import { gauge, type Family } from '../../runtime/metrics/family.ts';
import type { DiskMonitor } from '../../runtime/platform/disk-monitor.ts';
import type { Health } from '../../web/observability/health.ts';
import type { MetricSources } from '../../web/observability/metrics.ts';
import type { ReplicaCore } from '../replica-core.ts';
import { cleanerFamilies } from './cleaner-families.ts';
import { groupFamilies, transactionFamilies } from './coordinator-families.ts';
import { diskFamilies } from './disk-families.ts';
import { failureRiskFamily, healthFamily, prepareHealthFamily, type HealthParts } from './health-families.ts';
import { networkFamilies, type NetworkParts } from './network-families.ts';
import { partitionFamilies } from './partition-families.ts';
import { controllerFamilies, raftFamilies } from './quorum-families.ts';
import { replicaFamilies, topicFamilies } from './replica-families.ts';

export interface MetricParts extends NetworkParts, HealthParts {
  readonly features: FeatureHost;
  readonly replica: ReplicaCore;
  readonly health: Health;
  readonly disks: DiskMonitor;
  readonly cleaner: LogCleaner;
}

export function metricSources(parts: MetricParts): MetricSources {
  const { services, features, core, replica } = parts;
  return {
    denials: () => services.access.denials,
    prepare: () => prepareHealthFamily(parts),
    *collect() {
      yield { bounded: yield* replicaFamilies(services, replica) };
      yield { bounded: diskFamilies(parts.disks, services.logManager.failed) };
      yield { bounded: cleanerFamilies(parts.cleaner, services.logManager) };
      yield { bounded: yield* controllerFamilies(core) };
      yield { bounded: [yield* healthFamily(parts), failureRiskFamily(parts)] };
      yield { bounded: raftFamilies(core) };
      yield { bounded: groupFamilies(services, replica.coordinators) };
      yield { bounded: transactionFamilies(services, replica.coordinators) };
      yield { bounded: networkFamilies(parts) };
      yield { bounded: [stateFamily(parts), ...limitFamilies(services.limits)] };
      yield* features.metrics();
      yield { streamed: yield* topicFamilies(services) };
      yield* partitionFamilies(services);
    },
  };
}

/** Kafka's `BrokerState` numbers. */
const brokerStates = { starting: 1, running: 3, pendingControlledShutdown: 6, shuttingDown: 7 } as const;

function stateFamily({ services, health }: MetricParts): Family {
  return gauge('kafka_server_brokerstate', "This broker's state as Kafka's BrokerState code; 3 is running", () => {
    if (services.lifecycle.phase === 'shuttingDown') return brokerStates.pendingControlledShutdown;
    if (services.lifecycle.phase === 'stopped') return brokerStates.shuttingDown;
    return health.started().isOk ? brokerStates.running : brokerStates.starting;
  });
}

function limitFamilies(limits: Limits): Family[] {
  const usage = limits.usage();
  return [
    gauge('jackdaw_limit_used', 'Use of a limit; for a size, the largest of the last ten minutes', () =>
      usage.map(({ key, used }) => ({ labels: { key }, value: used })),
    ),
    gauge('jackdaw_limit_max', 'Value of a limit that applies now', () =>
      usage.map(({ key, limit }) => ({ labels: { key }, value: limit })),
    ),
    gauge('jackdaw_memory_limit_bytes', 'Memory from which the defaults of the limits follow', () => limits.memoryBytes),
  ];
}
