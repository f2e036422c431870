/**
 * GetTelemetrySubscriptions (api key 71): a client asks which of its metrics to push, and how often (KIP-714). Version 0,
 * flexible.
 */
import { api } from '../api.ts';
import type { Body } from '../schema.ts';
import { array, boolean, int16, int32, int8, message, string, uuid } from '../schema.ts';

export const getTelemetrySubscriptionsRequest = message(
  { name: 'GetTelemetrySubscriptionsRequest', key: 71, versions: [0, 0], flexibleFrom: 0 },
  {
    /** Zero in the first request, whose response assigns an id. */
    clientInstanceId: uuid,
  },
);

export const getTelemetrySubscriptionsResponse = message(
  { name: 'GetTelemetrySubscriptionsResponse', key: 71, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    clientInstanceId: uuid,
    subscriptionId: int32,
    /** In the broker's order of preference. */
    acceptedCompressionTypes: array(int8),
    pushIntervalMs: int32,
    telemetryMaxBytes: int32,
    deltaTemporality: boolean,
    /** Prefixes of metric names. A single `*` requests all metrics, and an empty list none. */
    requestedMetrics: array(string),
  },
);
export type GetTelemetrySubscriptionsResponse = Body<typeof getTelemetrySubscriptionsResponse>;

export const getTelemetrySubscriptionsApi = api({ name: 'GetTelemetrySubscriptions', key: 71 }, [
  getTelemetrySubscriptionsRequest,
  getTelemetrySubscriptionsResponse,
]);
