/** The metrics of the Kafka listeners, their authentication and their requests in progress, and of the API port. */
import type { BrokerServices } from '../../api/dispatch/broker-services.ts';
import type { Dispatcher } from '../../api/dispatch/dispatcher.ts';
import type { Listener } from '../../core/net/listener.ts';
import type { CertificateStats } from '../../core/security/broker-security.ts';
import { counter, gauge, type Family, type Sample } from '../../runtime/metrics/family.ts';
import type { WebStats } from '../../web/api-port/web-core.ts';

export interface NetworkParts {
  readonly services: BrokerServices;
  readonly dispatcher: () => Pick<Dispatcher, 'openRequests' | 'waitingRequests'>;
  readonly listeners: () => readonly { readonly name: string; readonly listener: Listener }[];
  readonly certificates: () => readonly CertificateStats[];
  /** Null if the API port is disabled. */
  readonly web: () => WebStats | null;
}

const socket = 'kafka_server_socket_server_metrics_';

export function networkFamilies({ services, dispatcher, listeners, certificates, web }: NetworkParts): Family[] {
  /** A listener without a value has no series. A listener without authentication has no guard. */
  const perListener = (read: (listener: Listener) => number | undefined) => (): Sample[] =>
    listeners().flatMap(({ name, listener }) => {
      const value = read(listener);
      return value === undefined ? [] : [{ labels: { listener: name }, value }];
    });
  const http = web();
  return [
    gauge('kafka_network_requestchannel_requestqueuesize', 'Requests in progress', () => dispatcher().openRequests),
    gauge('jackdaw_waiting_requests', 'Requests waiting for replicas, records, a group or the controller', () =>
      dispatcher().waitingRequests.map(({ request, count }) => ({ labels: { request }, value: count })),
    ),
    gauge('jackdaw_waiting_requests_age_seconds', 'Age of the oldest waiting request, in seconds', () =>
      dispatcher().waitingRequests.map(({ request, ageMs }) => ({ labels: { request }, value: ageMs / 1_000 })),
    ),
    counter('jackdaw_client_workarounds_total', 'Times that a workaround for a client library has acted', () =>
      Array.from(services.workarounds.switches.counts, ([workaround, value]) => ({ labels: { workaround }, value })),
    ),
    gauge(
      `${socket}connection_count`,
      'Open connections',
      perListener(({ connectionCount }) => connectionCount),
    ),
    counter(
      `${socket}connection_creation_total`,
      'Connections that were opened',
      perListener(({ connectionsCreated }) => connectionsCreated),
    ),
    counter(
      `${socket}incoming_byte_total`,
      'Bytes that clients have sent',
      perListener(({ bytes }) => bytes.incoming),
    ),
    counter(
      `${socket}outgoing_byte_total`,
      'Bytes that were sent to clients',
      perListener(({ bytes }) => bytes.outgoing),
    ),
    counter(
      `${socket}successful_authentication_total`,
      'Successful authentications',
      perListener(({ guard }) => guard?.counts.accepted),
    ),
    counter(
      `${socket}failed_authentication_total`,
      'Failed authentications, including TLS handshakes',
      perListener(({ guard }) => guard?.counts.rejected),
    ),
    counter(
      `${socket}successful_reauthentication_total`,
      'Successful re-authentications',
      perListener(({ guard }) => guard?.counts.acceptedAgain),
    ),
    counter(
      `${socket}failed_reauthentication_total`,
      'Failed re-authentications',
      perListener(({ guard }) => guard?.counts.refusedAgain),
    ),
    counter(
      `${socket}expired_connections_killed_total`,
      'Connections closed because their SASL session had expired',
      perListener(({ guard }) => guard?.counts.expired),
    ),
    counter('jackdaw_access_denied_total', 'Operations denied by the authorizer', () => services.access.denials),
    gauge('jackdaw_certificate_expiry_timestamp_seconds', "Earliest expiry time of a listener's certificates", () =>
      certificates().map(({ listener, expiresMs }) => ({ labels: { listener }, value: Math.round(expiresMs / 1_000) })),
    ),
    counter('jackdaw_http_requests_total', 'Completed requests on the API port', () =>
      (http?.requests ?? []).map(({ application, status, count }) => ({ labels: { application, status }, value: count })),
    ),
    gauge('jackdaw_gateway_event_streams', 'Open event streams', () => http?.eventStreams ?? null),
    gauge('jackdaw_gateway_consumers', 'Consumers that were created over HTTP', () => http?.consumers ?? null),
  ];
}
