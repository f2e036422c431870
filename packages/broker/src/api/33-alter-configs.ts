/**
 * AlterConfigs v0–2: replaces all config overrides of each resource. This legacy API does not support log levels.
 *
 * A per-broker resource is accepted only by that broker. The controller validates and stores the changes (Kafka's
 * `ConfigAdminManager`).
 */
import { replacingChanges } from '@jackdaw/metadata';
import { apis } from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { alterResources, checkPerAddressLimits, checkResource, rejectAlterations } from './shared/config-alterations.ts';
import { configAccess } from './shared/config-alterations.ts';
import { checkDeadLetterChange, writeTopic } from '../features/share/api/dead-letter-access.ts';
import { forwardAlterations } from './shared/forward-in-parts.ts';
import { checkProtectedConfigs } from './shared/protected-topics.ts';
import { defineHandler } from './dispatch/handler.ts';
import { checkListenerChanges } from './shared/listener-changes.ts';
import { alterCluster, checkMirrorChange } from '../features/mirror/api/mirror-access.ts';
import { forwardUnlessRecordsPending } from '../features/schedule/api/schedule-changes.ts';
import { checkSubscriptionChanges } from '../features/telemetry/api/subscription-changes.ts';

export const alterConfigsHandler = defineHandler({
  api: apis.alterConfigs,
  access: ({ checkedByHandler, allOf, requiresOfEach }) =>
    allOf(requiresOfEach('resources', 'responses', configAccess('ALTER_CONFIGS')), checkedByHandler(alterCluster, writeTopic)),
  handle: async (broker, request, context) => {
    const { access } = context;
    const subscriptionErrors = await checkSubscriptionChanges(broker, request.resources, context);
    const protectionErrors = await checkProtectedConfigs(broker, access, request, replacingChanges);
    const responses = await alterResources(request.resources, {
      handleLocally: (resource) =>
        checkResource(broker, resource) ??
        checkPerAddressLimits(broker, resource, replacingChanges) ??
        subscriptionErrors.get(resource) ??
        protectionErrors.get(resource) ??
        checkDeadLetterChange(broker, resource, access) ??
        checkMirrorChange(broker, resource, { access, replacesAll: true }) ??
        checkListenerChanges(broker, resource),
      forward: (left) =>
        forwardUnlessRecordsPending(broker, left, {
          overridesAfter: ({ configs }) => new Map(configs.map(({ name, value }) => [name, value])),
          validateOnly: request.validateOnly,
          forward: (resources) =>
            forwardAlterations(broker, context, controllerApis.alterConfigs, { ...request, resources: [...resources] }),
        }),
    });
    return { throttleTimeMs: 0, responses };
  },
  errorResponse: (request, error) => ({ throttleTimeMs: 0, responses: rejectAlterations(request.resources, error) }),
});
