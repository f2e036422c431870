/**
 * GetTelemetrySubscriptions v0: returns the metrics that a client should push, and assigns its instance id (KIP-714).
 */
import { apis, isError, zeroUuid, type ErrorCode, type GetTelemetrySubscriptionsResponse } from '@jackdaw/protocol';
import { defineHandler } from './dispatch/handler.ts';

export const getTelemetrySubscriptionsHandler = defineHandler({
  api: apis.getTelemetrySubscriptions,
  access: ({ allowAll }) => allowAll('a client learns only its own subscription'),
  handle: async (broker, { clientInstanceId }, context) => {
    const response = await broker.features.telemetry.getSubscription(context, clientInstanceId);
    return isError(response) ? failed(response) : response;
  },
  errorResponse: (_request, { errorCode }) => failed(errorCode),
});

function failed(errorCode: ErrorCode): GetTelemetrySubscriptionsResponse {
  return {
    throttleTimeMs: 0,
    errorCode,
    clientInstanceId: zeroUuid,
    subscriptionId: 0,
    acceptedCompressionTypes: [],
    pushIntervalMs: 0,
    telemetryMaxBytes: 0,
    deltaTemporality: false,
    requestedMetrics: [],
  };
}
