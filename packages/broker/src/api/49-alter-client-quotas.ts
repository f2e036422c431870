/**
 * AlterClientQuotas v0–1: sets and removes quotas. Forwarded to the controller; each broker applies them shortly afterwards.
 */
import { apis } from '@jackdaw/protocol';
import type { AlterClientQuotasRequest, AlterClientQuotasResponseDraft } from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler, type RequestError } from './dispatch/handler.ts';
import { controllerTimeoutMs } from './shared/image-waits.ts';
import { syncMetadata } from './shared/metadata-sync.ts';
import { orderedEntity } from './shared/quota-order.ts';

export const alterClientQuotasHandler = defineHandler({
  api: apis.alterClientQuotas,
  access: ({ requires }) => requires(to('ALTER_CONFIGS', 'CLUSTER')),
  handle: async (broker, request) => {
    const response = await broker.controller.call(controllerApis.alterClientQuotas, request, controllerTimeoutMs(broker));
    await syncMetadata(broker);
    return { ...response, entries: response.entries.map((entry) => ({ ...entry, entity: orderedEntity(entry.entity) })) };
  },
  errorResponse,
});

function errorResponse({ entries }: AlterClientQuotasRequest, error: RequestError): AlterClientQuotasResponseDraft {
  return { throttleTimeMs: 0, entries: entries.map(({ entity }) => ({ ...error, entity })) };
}
