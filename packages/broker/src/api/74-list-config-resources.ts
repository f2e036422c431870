/**
 * ListConfigResources v0–1: lists the resources that have configs. v0 lists only client metrics (KIP-1142).
 *
 * Topics and brokers are always listed. Groups and client metrics are listed once a config has been set for them.
 */
import { addressOf, configResourceTypes, type MetadataImage } from '@jackdaw/metadata';
import { apis, ErrorCode } from '@jackdaw/protocol';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';

const { topic, broker: brokerType, brokerLogger, clientMetrics, group, mirror } = configResourceTypes;

/** The standard resource types, in the order in which Kafka lists them. */
const allTypes = [group, clientMetrics, brokerLogger, brokerType, topic];
/** Jackdaw-specific resource types. They are listed only when requested explicitly, because other clients do not know them. */
const customTypes = [mirror];

export const listConfigResourcesHandler = defineHandler({
  api: apis.listConfigResources,
  access: ({ requires }) => requires(to('DESCRIBE_CONFIGS', 'CLUSTER')),
  cost: { pool: 'listings' },
  handle: (broker, request, { version, connection }) => {
    const supported: readonly number[] = version === 0 ? [clientMetrics] : allTypes;
    const requested = request.resourceTypes.length === 0 ? supported : request.resourceTypes;
    if (requested.some((type) => ![...supported, ...(version === 0 ? [] : customTypes)].includes(type))) {
      return { throttleTimeMs: 0, errorCode: ErrorCode.UNSUPPORTED_VERSION, configResources: [] };
    }
    const configResources = [...allTypes, ...customTypes]
      .filter((type) => requested.includes(type))
      .flatMap((resourceType) =>
        namesOf(broker.image(), resourceType, connection.listenerName).map((resourceName) => ({ resourceName, resourceType })),
      );
    return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, configResources };
  },
  errorResponse: (_request, { errorCode }) => ({ throttleTimeMs: 0, errorCode, configResources: [] }),
});

function namesOf(image: MetadataImage, resourceType: number, listenerName: string): string[] {
  switch (resourceType) {
    case topic:
      return [...image.topicIdsByName.keys()];
    case brokerType:
    case brokerLogger:
      return [...image.brokers.values()]
        .filter((registration) => addressOf(registration, listenerName) !== null)
        .map(({ brokerId }) => String(brokerId));
    case mirror:
      return [...image.mirrors.configs.keys()];
    default:
      return [...image.configs.values()].filter((it) => it.resourceType === resourceType).map(({ resourceName }) => resourceName);
  }
}
