/**
 * PushTelemetry (api key 72): a client sends its metrics to a broker (KIP-714). Version 0, flexible.
 */
import { api } from '../api.ts';
import type { Body } from '../schema.ts';
import { boolean, bytes, int16, int32, int8, message, uuid } from '../schema.ts';

export const pushTelemetryRequest = message(
  { name: 'PushTelemetryRequest', key: 72, versions: [0, 0], flexibleFrom: 0 },
  {
    clientInstanceId: uuid,
    subscriptionId: int32,
    /** True for the last push of a client that is closing. */
    terminating: boolean,
    compressionType: int8,
    /** OpenTelemetry's `MetricsData` in Protobuf. */
    metrics: bytes,
  },
);
export type PushTelemetryRequest = Body<typeof pushTelemetryRequest>;

export const pushTelemetryResponse = message(
  { name: 'PushTelemetryResponse', key: 72, versions: [0, 0], flexibleFrom: 0 },
  { throttleTimeMs: int32, errorCode: int16 },
);

export const pushTelemetryApi = api({ name: 'PushTelemetry', key: 72 }, [pushTelemetryRequest, pushTelemetryResponse]);
