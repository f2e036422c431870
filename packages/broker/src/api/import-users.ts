/**
 * ImportUsers v0, a Jackdaw-specific API: imports users from another cluster. Forwarded to the controller.
 *
 * The response waits until this broker has applied the change, so that the users can authenticate here immediately.
 */
import { hasImportedUser } from '@jackdaw/metadata';
import { apis, userImportOutcomes } from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { to } from '../core/security/access-guard.ts';
import { imageWaitMs } from './shared/acl-changes.ts';
import { defineHandler } from './dispatch/handler.ts';
import { controllerTimeoutMs, whenImageShows } from './shared/image-waits.ts';

const changes: ReadonlySet<number | undefined> = new Set([userImportOutcomes.created, userImportOutcomes.replaced]);

export const importUsersHandler = defineHandler({
  api: apis.importUsers,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: async (broker, request) => {
    // Register this broker's configured users first, so that imported users cannot take their names.
    await broker.configuredUsers.importUsers();
    const response = await broker.controller.call(controllerApis.importUsers, request, controllerTimeoutMs(broker));
    const changed = request.validateOnly ? [] : request.users.filter((_user, i) => changes.has(response.results[i]?.outcome));
    const deadlineMs = broker.clock.monotonicMs() + imageWaitMs;
    await whenImageShows(broker, (image) => changed.every((user) => hasImportedUser(image, user)), deadlineMs);
    return response;
  },
  errorResponse: (_request, error) => ({ throttleTimeMs: 0, ...error, results: [] }),
});
