/** DescribeSickBrokers v0 and SidelineBroker v0, which are Jackdaw-specific. Both are forwarded to the controller. */
import { jackdawLevels } from '@jackdaw/metadata';
import { apis } from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { checkFeatureLevel } from '../core/quorum/feature-level.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';
import { controllerTimeoutMs } from './shared/image-waits.ts';

const notDescribed = { throttleTimeMs: 0, metadataIndex: -1, brokers: [] };
const notChanged = { throttleTimeMs: 0, isChanged: false };

export const describeSickBrokersHandler = defineHandler({
  api: apis.describeSickBrokers,
  access: ({ requires }) => requires(to('DESCRIBE', 'CLUSTER')),
  handle: async (broker, request, { access }) => {
    const error = checkFeatureLevel(jackdawLevels.since060, broker.image(), 'describing sick brokers');
    if (error !== null) return { ...notDescribed, ...error };
    const response = await broker.controller.call(controllerApis.describeSickBrokers, request, controllerTimeoutMs(broker));
    const isVisible = (partition: string): boolean =>
      access.wouldAllow(to('DESCRIBE', 'TOPIC'), partition.slice(0, partition.lastIndexOf('-')));
    const brokers = response.brokers.map((sick) => ({ ...sick, keptPartitions: sick.keptPartitions.filter(isVisible) }));
    return { ...response, brokers };
  },
  errorResponse: (_request, error) => ({ ...notDescribed, ...error }),
});

export const sidelineBrokerHandler = defineHandler({
  api: apis.sidelineBroker,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: (broker, request) => {
    const error = checkFeatureLevel(jackdawLevels.since060, broker.image(), 'sidelining a broker');
    if (error !== null) return { ...notChanged, ...error };
    return broker.controller.call(controllerApis.sidelineBroker, request, controllerTimeoutMs(broker));
  },
  errorResponse: (_request, error) => ({ ...notChanged, ...error }),
});
