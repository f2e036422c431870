/**
 * Metric families for the API port: its requests, the schema registry and the HTTP gateway. A broker without that port exports
 * none of them, unless it leads `_schemas` and registers schemas on behalf of other brokers.
 */
import type { CountedSources } from './metric-sources.ts';
import type { Family } from './family.ts';

export function webFamilies(sources: CountedSources): Family[] {
  const web = sources.web();
  const registry = sources.registry();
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
    single('jackdaw_registry_registrations_total', 'New schema versions that this broker has committed', registry?.registrations),
    single('jackdaw_registry_subjects', 'Subjects, including soft-deleted ones', registry?.subjects),
    single('jackdaw_registry_schemas', 'Distinct schemas across all subjects', registry?.schemas),
  ];
}

/** Builds a single-series family, which is omitted if the value is undefined. */
function single(name: string, help: string, value: number | undefined): Family {
  const type = name.endsWith('_total') ? 'counter' : 'gauge';
  return { name, help, type, samples: () => (value === undefined ? [] : [{ labels: {}, value }]) };
}
