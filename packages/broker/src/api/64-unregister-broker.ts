/**
 * UnregisterBroker v0: removes the registration of a decommissioned broker. Forwarded to the controller.
 */
import { apis } from '@jackdaw/protocol';
import { controllerApis } from '../quorum/controller-apis.ts';
import { to } from '../security/access-guard.ts';
import { defineHandler } from './handler.ts';
import { controllerTimeoutMs } from './image-waits.ts';

export const unregisterBrokerHandler = defineHandler({
  api: apis.unregisterBroker,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: (broker, request) => broker.controller.call(controllerApis.unregisterBroker, request, controllerTimeoutMs(broker)),
  errorResponse: (_request, error) => ({ throttleTimeMs: 0, ...error }),
});
