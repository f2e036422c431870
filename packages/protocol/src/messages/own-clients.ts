/**
 * DescribeClients, which is Jackdaw-specific: the clients that are connected to one broker, and the telemetry that they have
 * pushed to it.
 *
 * Connections carry no instance id, so a *client* is all connections with the same client id, user, address and software. An
 * *instance* is one producer, consumer or admin client that has asked this broker for its telemetry subscription.
 */
import { api } from '../api.ts';
import type { Body } from '../schema.ts';
import { array, boolean, float64, int16, int32, int64, int8, message, nullable, string, uuid } from '../schema.ts';

const key = 20_040;

/**
 * The states of a client's telemetry, in wire order. If a client's instances or brokers disagree, the state that comes later in
 * this list is reported.
 */
export const telemetryStates = [
  'none',
  'not-offered',
  'not-subscribed',
  'excluded',
  'waiting',
  'reporting',
  'over-limit',
  'rejected',
] as const;
export type TelemetryState = (typeof telemetryStates)[number];

/** The kinds of a series, in wire order. A `delta` is the increase since the previous push. */
export const seriesKinds = ['gauge', 'delta', 'cumulative'] as const;
export type SeriesKind = (typeof seriesKinds)[number];

const prefixed = (names: readonly string[]): readonly string[] => names.map((name) => `org.apache.kafka.${name}`);

/** The client metrics from which the broker computes an instance's latency, retries and errors. */
export const summaryMetrics = {
  /** Prefixes that are followed by `avg` and `max`. The first one for which the client reports a value is used. */
  latency: prefixed([
    'producer.request.latency.',
    'producer.node.request.latency.',
    'consumer.fetch.manager.fetch.latency.',
    'consumer.share.fetch.manager.fetch.latency.',
    'consumer.node.request.latency.',
    'admin.client.node.request.latency.',
  ]),
  retries: prefixed(['producer.record.retry.total']),
  /** Failed rebalances are not included, because a healthy Java consumer reports one when it first joins its group. */
  errors: prefixed(['producer.record.error.total', 'consumer.share.fetch.manager.acknowledgements.error.total']),
};

export const describeClientsRequest = message(
  { name: 'DescribeClientsRequest', key, versions: [0, 0], flexibleFrom: 0 },
  {
    /** Each filter that is set must match exactly. */
    clientId: nullable(string),
    principal: nullable(string),
    address: nullable(string),
    includeSeries: boolean,
  },
);
export type DescribeClientsRequest = Body<typeof describeClientsRequest>;

const labels = array({ name: string, value: string });

export const describeClientsResponse = message(
  { name: 'DescribeClientsResponse', key, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    hasSubscriptions: boolean,
    /** True if the requester may see only its own clients. */
    isOwnOnly: boolean,
    /** The connections whose clients did not fit in the response. */
    omittedConnections: int32,
    clients: array({
      clientId: string,
      principal: string,
      address: string,
      softwareName: nullable(string),
      softwareVersion: nullable(string),
      connections: int32,
      /** The number of requests that this client's connections have sent. */
      requests: int64,
      /** An index into `telemetryStates`, for a client without instances. */
      state: int8,
      instances: array({
        instanceId: uuid,
        state: int8,
        /** The error of the last push. */
        pushErrorCode: int16,
        pushIntervalMs: int32,
        /** The time since the instance's last telemetry request to this broker. */
        idleMs: float64,
        /** The time since the last accepted push. Here and below, NaN means unknown. */
        pushAgeMs: float64,
        latencyAvgMs: float64,
        latencyMaxMs: float64,
        /** The sums of the deltas that this broker has received. */
        retries: float64,
        errors: float64,
        /**
         * The attributes with which the client describes itself, such as its group id. This and `series` are empty unless the
         * request sets `includeSeries`.
         */
        attributes: labels,
        series: array({ name: string, labels, kind: int8, value: float64 }),
        /** The series of the last push that `series` lacks because of a limit. */
        omittedSeries: int32,
      }),
    }),
  },
);
export type DescribeClientsResponse = Body<typeof describeClientsResponse>;

export const describeClientsApi = api({ name: 'DescribeClients', key }, [describeClientsRequest, describeClientsResponse]);
