/** DescribeSickBrokers v0 and SidelineBroker v0, which are Jackdaw-specific. Both are forwarded to the controller. */
import { apis } from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';
import { controllerTimeoutMs } from './shared/image-waits.ts';

export const describeSickBrokersHandler = defineHandler({
  api: apis.describeSickBrokers,
  access: ({ requires }) => requires(to('DESCRIBE', 'CLUSTER')),
  handle: async (broker, request, { access }) => {
    const response = await broker.controller.call(controllerApis.describeSickBrokers, request, controllerTimeoutMs(broker));
    const isVisible = (partition: string): boolean =>
      access.wouldAllow(to('DESCRIBE', 'TOPIC'), partition.slice(0, partition.lastIndexOf('-')));
    const brokers = response.brokers.map((sick) => ({ ...sick, keptPartitions: sick.keptPartitions.filter(isVisible) }));
    return { ...response, brokers };
  },
  errorResponse: (_request, error) => ({ throttleTimeMs: 0, metadataIndex: -1, brokers: [], ...error }),
});

export const sidelineBrokerHandler = defineHandler({
  api: apis.sidelineBroker,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: (broker, request) => broker.controller.call(controllerApis.sidelineBroker, request, controllerTimeoutMs(broker)),
  errorResponse: (_request, error) => ({ throttleTimeMs: 0, isChanged: false, ...error }),
});
