/**
 * DescribeMirrors v0 and AlterMirrorTopics v0, which are Jackdaw-specific: the status of mirrors, and the promotion of their
 * topics.
 */
import { apiError, failedAlterMirrorTopics, type MetadataImage } from '@jackdaw/metadata';
import { apis, ErrorCode, mirrorActions } from '@jackdaw/protocol';
import { controllerApis } from '../../../core/quorum/controller-apis.ts';
import { to } from '../../../core/security/access-guard.ts';
import { imageWaitMs } from '../../../api/shared/acl-changes.ts';
import { defineHandler } from '../../../api/dispatch/handler.ts';
import { controllerTimeoutMs, whenImageShows } from '../../../api/shared/image-waits.ts';
import { alterClusterConfigs } from './mirror-access.ts';

const alterTopicConfigs = to('ALTER_CONFIGS', 'TOPIC');

/** For each action that a client may send, whether a topic in this state shows that the action has been applied. */
const clientActions = new Map<number, (state: string | undefined) => boolean>([
  [mirrorActions.promote, (state) => state !== 'mirroring'],
  [mirrorActions.promoteNow, (state) => state === undefined || state === 'promoting'],
  [mirrorActions.cancel, (state) => state !== 'draining'],
]);

export const describeMirrorsHandler = defineHandler({
  api: apis.describeMirrors,
  access: ({ requires }) => requires(to('DESCRIBE', 'CLUSTER')),
  handle: (broker, request) => broker.features.mirrors.describe(request),
  errorResponse: (_request, { errorCode }) => ({ throttleTimeMs: 0, errorCode, metadataOffset: -1, mirrors: [] }),
});

export const alterMirrorTopicsHandler = defineHandler({
  api: apis.alterMirrorTopics,
  access: ({ allOf, requires, checkedByHandler }) => allOf(requires(alterClusterConfigs), checkedByHandler(alterTopicConfigs)),
  handle: async (broker, request, { access }) => {
    const isApplied = clientActions.get(request.action);
    if (isApplied === undefined) {
      return failedAlterMirrorTopics(
        apiError('INVALID_REQUEST', `A client cannot send mirror action ${request.action}.`),
        request,
      );
    }
    // The topics are promoted together, so the whole request fails if the client lacks the ACL on any of them.
    const denied = request.topics.find(({ name }) => !access.allows(alterTopicConfigs, name));
    if (denied !== undefined) {
      const message = `ALTER_CONFIGS is required on every topic, but is missing on ${denied.name.slice(0, 249)}.`;
      return failedAlterMirrorTopics(apiError('TOPIC_AUTHORIZATION_FAILED', message), request);
    }
    const response = await broker.controller.call(controllerApis.alterMirrorTopics, request, controllerTimeoutMs(broker));
    const changed = response.results.filter(({ errorCode }) => errorCode === ErrorCode.NONE);
    const isShown = ({ mirrors }: MetadataImage): boolean => changed.every(({ name }) => isApplied(mirrors.copyOf(name)?.state));
    await whenImageShows(broker, isShown, broker.clock.monotonicMs() + imageWaitMs);
    return response;
  },
  errorResponse: (request, error) => failedAlterMirrorTopics(error, request),
});
