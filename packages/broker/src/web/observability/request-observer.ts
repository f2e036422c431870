/**
 * Feeds completed and failed requests into the metrics, the log and the health report.
 */
import { apiDefinitions, ApiKey } from '@jackdaw/protocol';
import type { RequestObserver } from '../../api/dispatch/dispatcher.ts';
import type { BrokerMetrics } from './metrics.ts';
import type { BrokerLog } from './broker-log.ts';
import type { RecentRequests } from './recent-requests.ts';

export function requestObserver(
  log: BrokerLog,
  recent: RecentRequests,
  metrics: BrokerMetrics | null,
  outcomes: Pick<RequestObserver, 'onResponse'>,
): RequestObserver {
  return {
    onResponse: (request) => {
      const { apiKey, version, localMs, remoteMs, throttleMs, errorCode } = request;
      log.onResponse(request);
      outcomes.onResponse(request);
      recent.completed++;
      if (apiKey === ApiKey.Produce) recent.produce.observe(localMs + remoteMs);
      else if (apiKey === ApiKey.Fetch) recent.fetch.observe(localMs);
      metrics?.requests.observe({
        api: apiDefinitions.get(apiKey)?.name ?? String(apiKey),
        version,
        errorCode,
        localSeconds: localMs / 1_000,
        remoteSeconds: remoteMs / 1_000,
        throttleSeconds: throttleMs / 1_000,
      });
    },
    onError: (apiKey, error) => log.onRequestFailed(apiKey, error),
    onRejected: (connection, reason, header) => log.onRejected(connection, reason, header),
    onClosed: (connection, reason) => log.onClosed(connection, reason),
  };
}
