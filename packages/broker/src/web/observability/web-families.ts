/**
 * Metric families for the API port: its requests and the HTTP gateway. A broker without that port exports none of them.
 */
import type { CountedSources } from './metric-sources.ts';
import type { Family } from '../../runtime/metrics/family.ts';

export function webFamilies(sources: CountedSources): Family[] {
  const web = sources.web();
  const requests = web?.requests ?? [];
  return [
    {
      name: 'jackdaw_http_requests_total',
      help: 'Completed requests on the API port',
      type: 'counter',
      samples: () => requests.map(({ application, status, count }) => ({ labels: { application, status }, value: count })),
    },
    single('jackdaw_gateway_event_streams', 'Open event streams', web?.eventStreams),
    single('jackdaw_gateway_consumers', 'Consumers that were created over HTTP', web?.consumers),
  ];
}

/** Builds a single-series gauge, which is omitted if the value is undefined. */
function single(name: string, help: string, value: number | undefined): Family {
  return { name, help, type: 'gauge', samples: () => (value === undefined ? [] : [{ labels: {}, value }]) };
}
