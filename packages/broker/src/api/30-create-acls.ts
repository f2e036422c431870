/**
 * CreateAcls v1–3: forwarded to the controller.
 *
 * The response waits until this broker enforces the new ACLs, so that they apply to the client's next request.
 */
import { AclResource, apis, clusterResourceName, ErrorCode } from '@jackdaw/protocol';
import type { CreateAclsRequest } from '@jackdaw/protocol';
import { apiError, type ApiError, type MetadataImage } from '@jackdaw/metadata';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { to } from '../core/security/access-guard.ts';
import { imageWaitMs, checkAclChange } from './shared/acl-changes.ts';
import { defineHandler } from './dispatch/handler.ts';
import { controllerTimeoutMs, whenImageShows } from './shared/image-waits.ts';

type Creation = CreateAclsRequest['creations'][number];

export const createAclsHandler = defineHandler({
  api: apis.createAcls,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: async (broker, request) => {
    const { creations } = request;
    const rejection = checkAclChange(broker, request);
    if (rejection !== null) return { throttleTimeMs: 0, results: creations.map(() => rejection) };
    const errors = creations.map(checkResource);
    const valid = creations.filter((_, i) => errors[i] === null);
    const timeoutMs = controllerTimeoutMs(broker);
    const response =
      valid.length === 0
        ? { results: [] }
        : await broker.controller.call(controllerApis.createAcls, { creations: valid }, timeoutMs);
    const created = valid.filter((_, i) => response.results[i]?.errorCode === ErrorCode.NONE);
    await whenImageShows(
      broker,
      (image) => created.every((creation) => isThere(image, creation)),
      broker.clock.monotonicMs() + imageWaitMs,
    );
    const results = [...response.results];
    return { throttleTimeMs: 0, results: errors.map((error) => error ?? results.shift() ?? apiError('UNKNOWN_SERVER_ERROR')) };
  },
  errorResponse: ({ creations }, rejection) => ({ throttleTimeMs: 0, results: creations.map(() => rejection) }),
});

/** Validates the resource name, like Kafka's `AclApis`. The cluster resource has one fixed name. */
function checkResource({ resourceType, resourceName }: Creation): ApiError | null {
  if (resourceType === AclResource.CLUSTER && resourceName !== clusterResourceName) {
    return apiError('INVALID_REQUEST', `The only valid name for the CLUSTER resource is ${clusterResourceName}`);
  }
  return resourceName === '' ? apiError('INVALID_REQUEST', 'Invalid empty resource name') : null;
}

function isThere(image: MetadataImage, { resourcePatternType: patternType, ...creation }: Creation): boolean {
  return image.access.hasAcl({ ...creation, patternType });
}
