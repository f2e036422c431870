/**
 * DeleteAcls v1–3: deletes the ACLs that match the filters, and returns them. Forwarded to the controller.
 *
 * The response waits until this broker no longer enforces them.
 */
import { apis } from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { to } from '../core/security/access-guard.ts';
import { imageWaitMs, checkAclChange } from './shared/acl-changes.ts';
import { defineHandler } from './dispatch/handler.ts';
import { controllerTimeoutMs, whenImageShows } from './shared/image-waits.ts';

export const deleteAclsHandler = defineHandler({
  api: apis.deleteAcls,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: async (broker, request) => {
    const error = checkAclChange(broker, request);
    if (error !== null) {
      return { throttleTimeMs: 0, filterResults: request.filters.map(() => ({ ...error, matchingAcls: [] })) };
    }
    const timeoutMs = controllerTimeoutMs(broker);
    const response = await broker.controller.call(controllerApis.deleteAcls, { filters: request.filters }, timeoutMs);
    const deleted = response.filterResults.flatMap(({ matchingAcls }) => matchingAcls);
    await whenImageShows(
      broker,
      (image) => !deleted.some((acl) => image.access.hasAcl(acl)),
      broker.clock.monotonicMs() + imageWaitMs,
    );
    return response;
  },
  errorResponse: ({ filters }, error) => ({
    throttleTimeMs: 0,
    filterResults: filters.map(() => ({ ...error, matchingAcls: [] })),
  }),
});
