/**
 * UnregisterBroker v0: removes the registration of a decommissioned broker. Forwarded to the controller.
 */
import { apis } from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';
import { controllerTimeoutMs } from './shared/image-waits.ts';

export const unregisterBrokerHandler = defineHandler({
  api: apis.unregisterBroker,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: (broker, request) => broker.controller.call(controllerApis.unregisterBroker, request, controllerTimeoutMs(broker)),
  errorResponse: (_request, error) => ({ throttleTimeMs: 0, ...error }),
});
