/**
 * IncrementalAlterConfigs v0–1: sets, deletes, appends to or subtracts from individual configs (KIP-339).
 *
 * A per-broker resource is accepted only by that broker, and log levels are applied locally. The controller validates and
 * stores everything else (Kafka's `ConfigAdminManager`).
 */
import { configResourceTypes, incrementalChanges, type ApiError } from '@jackdaw/metadata';
import { apis } from '@jackdaw/protocol';
import type { IncrementalAlterConfigsRequest } from '@jackdaw/protocol';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { alterLoggers } from './shared/broker-loggers.ts';
import {
  alterResources,
  checkCordon,
  checkNodeId,
  checkPerAddressLimits,
  checkResource,
  configAccess,
  configOperations,
  rejectAlterations,
} from './shared/config-alterations.ts';
import { checkDeadLetterChange, writeTopic } from '../features/share/api/dead-letter-access.ts';
import { forwardAlterations } from './shared/forward-in-parts.ts';
import { checkProtectedConfigs } from './shared/protected-topics.ts';
import { defineHandler } from './dispatch/handler.ts';
import { checkListenerChanges } from './shared/listener-changes.ts';
import { alterCluster, checkMirrorChange } from '../features/mirror/api/mirror-access.ts';
import { forwardUnlessRecordsPending } from '../features/schedule/api/schedule-changes.ts';
import { checkSubscriptionChanges } from '../features/telemetry/api/subscription-changes.ts';

export const incrementalAlterConfigsHandler = defineHandler({
  api: apis.incrementalAlterConfigs,
  access: ({ checkedByHandler, allOf, requiresOfEach }) =>
    allOf(requiresOfEach('resources', 'responses', configAccess('ALTER_CONFIGS')), checkedByHandler(alterCluster, writeTopic)),
  handle: async (broker, request, context) => {
    const { access } = context;
    const subscriptionErrors = await checkSubscriptionChanges(broker, request.resources, context);
    const protectionErrors = await checkProtectedConfigs(broker, access, request, incrementalChanges);
    const responses = await alterResources(request.resources, {
      handleLocally: (resource) =>
        handleLocally(broker, resource, request) ??
        subscriptionErrors.get(resource) ??
        protectionErrors.get(resource) ??
        checkDeadLetterChange(broker, resource, access) ??
        checkMirrorChange(broker, resource, { access, replacesAll: false }),
      forward: (left) =>
        forwardUnlessRecordsPending(broker, left, {
          overridesAfter,
          validateOnly: request.validateOnly,
          forward: (resources) =>
            forwardAlterations(broker, context, controllerApis.incrementalAlterConfigs, {
              ...request,
              resources: [...resources],
            }),
        }),
    });
    return { throttleTimeMs: 0, responses };
  },
  errorResponse: (request, error) => ({ throttleTimeMs: 0, responses: rejectAlterations(request.resources, error) }),
});

function handleLocally(
  broker: BrokerServices,
  resource: IncrementalAlterConfigsRequest['resources'][number],
  { validateOnly }: IncrementalAlterConfigsRequest,
): ApiError | null {
  if (resource.resourceType !== configResourceTypes.brokerLogger) {
    const error = checkResource(broker, resource) ?? checkCordon(resource, broker.config.logDirs);
    return error ?? checkPerAddressLimits(broker, resource, incrementalChanges) ?? checkListenerChanges(broker, resource);
  }
  const wrongNode = checkNodeId(broker.nodeId, resource.resourceName, 'node id. Expected');
  return wrongNode ?? alterLoggers(broker.loggers, resource.configs, { validateOnly });
}

/**
 * Returns a topic's overrides after the change, to check whether it disables scheduling. APPEND and SUBTRACT are ignored, because
 * they change only list configs, and no list config affects scheduling.
 */
function overridesAfter(
  { configs }: IncrementalAlterConfigsRequest['resources'][number],
  before: ReadonlyMap<string, string | null>,
): ReadonlyMap<string, string | null> {
  const after = new Map(before);
  for (const { name, value, configOperation } of configs) {
    if (configOperation === configOperations.set) after.set(name, value);
    else if (configOperation === configOperations.delete) after.delete(name);
  }
  return after;
}
