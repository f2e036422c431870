/** A client instance that sends exactly the telemetry requests that a test asks for. */
import { setTimeout as sleep } from 'node:timers/promises';
import { apis, errorName, zeroUuid, type GetTelemetrySubscriptionsResponse, type PushTelemetryRequest } from '@jackdaw/protocol';
import type { RawConnection } from '../hardening/raw-connection.ts';

export class PushingClient {
  readonly connection: RawConnection;
  readonly clientId: string;
  instanceId = zeroUuid;
  subscriptionId = 0;

  constructor(connection: RawConnection, clientId: string) {
    this.connection = connection;
    this.clientId = clientId;
  }

  /** Sends ApiVersions, and returns whether the broker offers telemetry. */
  async introduce(clientSoftwareName = 'test-client', clientSoftwareVersion = '1.0'): Promise<boolean> {
    const body = { clientSoftwareName, clientSoftwareVersion };
    const { apiKeys } = await this.connection.request({ ...apis.apiVersions, version: 3, body, clientId: this.clientId });
    return apiKeys.some(({ apiKey }) => apiKey === apis.pushTelemetry.key);
  }

  async subscribe(): Promise<GetTelemetrySubscriptionsResponse> {
    const body = { clientInstanceId: this.instanceId };
    const response = await this.connection.request({
      ...apis.getTelemetrySubscriptions,
      version: 0,
      body,
      clientId: this.clientId,
    });
    if (response.errorCode === 0) {
      this.instanceId = response.clientInstanceId;
      this.subscriptionId = response.subscriptionId;
    }
    return response;
  }

  /** Returns the name of the error code. */
  async push(metrics: Uint8Array, fields: Partial<PushTelemetryRequest> = {}): Promise<string> {
    const { instanceId: clientInstanceId, subscriptionId, clientId } = this;
    const body = { clientInstanceId, subscriptionId, terminating: false, compressionType: 0, metrics, ...fields };
    return errorName((await this.connection.request({ ...apis.pushTelemetry, version: 0, body, clientId })).errorCode);
  }

  /** Pushes an invalid payload. A busy broker acknowledges a push after a second without its result, so that is retried. */
  async pushInvalid(metrics: Uint8Array, fields: Partial<PushTelemetryRequest> = {}): Promise<string> {
    for (;;) {
      const startMs = performance.now();
      const result = await this.pushWhenDue(metrics, fields);
      if (result !== 'NONE' || performance.now() - startMs < 1_000) return result;
    }
  }

  /** Like `push`, but retries until the interval has passed. */
  async pushWhenDue(metrics: Uint8Array, fields: Partial<PushTelemetryRequest> = {}): Promise<string> {
    for (;;) {
      const result = await this.push(metrics, fields);
      if (result !== 'THROTTLING_QUOTA_EXCEEDED') return result;
      await sleep(20);
    }
  }
}
