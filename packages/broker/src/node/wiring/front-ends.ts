/** Creates the parts that clients and operators reach: the dispatcher, the metrics, the console and the API port. */
import { audited } from '../../api/dispatch/audited-handler.ts';
import type { BrokerServices } from '../../api/dispatch/broker-services.ts';
import { Dispatcher } from '../../api/dispatch/dispatcher.ts';
import { handlers } from '../../api/dispatch/handlers.ts';
import { heldWhileLoading } from '../../api/dispatch/held-handler.ts';
import type { Maintenance } from '../../core/storage/maintenance.ts';
import type { FeatureHost } from '../../features/host/feature-host.ts';
import { WebCore } from '../../web/api-port/web-core.ts';
import { ConsoleCore } from '../../web/console/console-core.ts';
import { BrokerMetrics } from '../../web/observability/metrics.ts';
import { requestObserver } from '../../web/observability/request-observer.ts';
import type { HealthMonitor } from '../health/health-monitor.ts';
import type { RequestOutcomes } from '../health/request-outcomes.ts';
import { metricSources } from '../metrics/metric-sources.ts';
import type { ReplicaCore } from '../replica-core.ts';
import type { Cycles, OpenNode } from './dependencies.ts';

export interface FrontEnds {
  readonly dispatcher: Dispatcher;
  /** Null if the admin server is disabled. */
  readonly metrics: BrokerMetrics | null;
  readonly console: ConsoleCore;
  /** Null if the API port is disabled. */
  readonly web: WebCore | null;
}

interface FrontEndDependencies {
  readonly services: BrokerServices;
  readonly features: FeatureHost;
  readonly replica: ReplicaCore;
  readonly maintenance: Maintenance;
  readonly monitor: HealthMonitor;
  readonly outcomes: RequestOutcomes;
}

type MetricCycles = Pick<Cycles, 'dispatcher' | 'web'>;

export function createFrontEnds(node: OpenNode, dependencies: FrontEndDependencies, cycles: MetricCycles): FrontEnds {
  const { environment, core } = node;
  const { config, platform, requests, security, log } = environment;
  const { listeners } = node.ports;
  const { services, monitor, outcomes } = dependencies;
  const metrics = config.admin === null ? null : createMetrics(node, dependencies, cycles);
  const observer = requestObserver(log, requests, metrics, outcomes);
  const dispatcher = new Dispatcher(services, handlers.map(audited).map(heldWhileLoading), observer);
  const consoleCore = new ConsoleCore({
    services,
    core,
    platform,
    listeners,
    handler: dispatcher,
    health: monitor,
    requests,
    log,
    isClientAsked: security.adminTls?.requiresClientCertificate === true,
  });
  const web =
    config.api === null
      ? null
      : new WebCore({ services, metadata: core.metadata, platform, listeners, console: consoleCore, log, tls: security.apiTls });
  return { dispatcher, metrics, console: consoleCore, web };
}

function createMetrics(
  { environment, core, ports }: OpenNode,
  { services, features, replica, maintenance, monitor }: FrontEndDependencies,
  { dispatcher, web }: MetricCycles,
): BrokerMetrics {
  const { options, platform, disks, health, security } = environment;
  return new BrokerMetrics({
    sources: metricSources({
      disks,
      services,
      features,
      monitor,
      cleaner: maintenance.cleaner,
      core,
      replica,
      health,
      dispatcher,
      listeners: () => ports.listeners.named,
      certificates: () => security.certificates(),
      web: () => web()?.stats() ?? null,
    }),
    includeProcess: options.includeProcessMetrics ?? true,
    platform,
  });
}
