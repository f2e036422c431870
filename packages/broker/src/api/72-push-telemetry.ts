/**
 * PushTelemetry v0: receives a client's metrics (KIP-714).
 */
import { apis } from '@jackdaw/protocol';
import { defineHandler } from './dispatch/handler.ts';

export const pushTelemetryHandler = defineHandler({
  api: apis.pushTelemetry,
  access: ({ allowAll }) => allowAll("a push affects only the instances of the client's own user"),
  handle: async (broker, request, context) => ({
    throttleTimeMs: 0,
    errorCode: await broker.features.telemetry.push(context, request),
  }),
  errorResponse: (_request, { errorCode }) => ({ throttleTimeMs: 0, errorCode }),
});
