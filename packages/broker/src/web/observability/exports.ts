/** The public exports of the broker's logging, metrics and admin server, re-exported by `src/index.ts`. */

export { startAdminServer, type AdminServer, type AdminServerOptions, type HealthReport } from './admin-server.ts';
export { bindNearby } from './admin-port.ts';
export type { AdminEndpoints, HealthCheck, SharedAdminServer } from './shared-admin-server.ts';
export { latencyBucketsSeconds, LatencyHistogram } from '../../runtime/metrics/latency-histogram.ts';
export { clientText, createLogger, maxLoggedLength, type Logger, type LoggerOptions } from '../../runtime/logging/logger.ts';
export { BrokerMetrics, type FailoverKind, type MetricsOptions, type MetricSources } from './metrics.ts';
export { RequestMetrics, type ApiMetrics, type RequestObservation } from './request-metrics.ts';
export type { LineOutput } from '../../runtime/logging/line-output.ts';
export { standardError, standardOutput } from '../../runtime/logging/standard-streams.ts';
