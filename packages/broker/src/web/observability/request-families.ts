/**
 * Metric families for requests: counts and latency quantiles by API, named as by the JMX exporter.
 */
import { errorName } from '@jackdaw/protocol';
import type { DurationCounts } from './duration-counts.ts';
import type { Family, Sample } from '../../runtime/metrics/family.ts';
import type { ApiMetrics } from './request-metrics.ts';

const quantiles = [0.5, 0.75, 0.95, 0.98, 0.99, 0.999];
const timings: readonly (readonly [name: string, help: string, read: (api: ApiMetrics) => DurationCounts])[] = [
  ['totaltimems', 'Milliseconds from the request to its response', (api) => api.total],
  ['localtimems', 'Milliseconds in the handler', (api) => api.local],
  ['remotetimems', 'Milliseconds spent waiting for replicas, data or a group', (api) => api.remote],
  ['throttletimems', 'Milliseconds for which clients were throttled by their quotas', (api) => api.throttle],
];

export function requestFamilies(apis: readonly ApiMetrics[]): Family[] {
  const prefix = 'kafka_network_requestmetrics_';
  return [
    {
      name: `${prefix}requests_total`,
      help: 'Requests by API and version',
      type: 'counter',
      samples: () =>
        apis.flatMap(({ api, requests }) =>
          [...requests].map(([version, value]) => ({ labels: { request: api, version }, value })),
        ),
    },
    {
      name: `${prefix}errors_total`,
      help: 'Responses by API and request-level error, as a code and as a name',
      type: 'counter',
      samples: () =>
        apis.flatMap(({ api, errors }) =>
          [...errors].map(([error, value]) => ({ labels: { request: api, error, error_name: errorName(error) }, value })),
        ),
    },
    ...timings.flatMap(([name, help, read]): Family[] => [
      {
        name: `${prefix}${name}`,
        help,
        type: 'gauge',
        samples: () => apis.flatMap((api) => quantileSamples(api.api, read(api))),
      },
      {
        name: `${prefix}${name}_count`,
        help: `${help}: number of samples`,
        type: 'counter',
        samples: () => apis.map((api) => ({ labels: { request: api.api }, value: api.sinceStart.count })),
      },
    ]),
  ];
}

function quantileSamples(request: string, durations: DurationCounts): Sample[] {
  return quantiles.map((quantile) => ({ labels: { request, quantile }, value: durations.quantileMs(quantile) }));
}
