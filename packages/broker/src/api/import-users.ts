/**
 * ImportUsers v0, a Jackdaw-specific API: imports users from another cluster. Forwarded to the controller.
 *
 * The response waits until this broker has applied the change, so that the users can authenticate here immediately.
 */
import { hasImportedUser, jackdawLevels } from '@jackdaw/metadata';
import { apis, userImportOutcomes } from '@jackdaw/protocol';
import { controllerApis } from '../quorum/controller-apis.ts';
import { refusalBelow } from '../quorum/feature-level.ts';
import { to } from '../security/access-guard.ts';
import { imageWaitMs } from './acl-changes.ts';
import { defineHandler } from './handler.ts';
import { controllerTimeoutMs, whenImageShows } from './image-waits.ts';

const changes: ReadonlySet<number | undefined> = new Set([userImportOutcomes.created, userImportOutcomes.replaced]);

export const importUsersHandler = defineHandler({
  api: apis.importUsers,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: async (broker, request) => {
    const refusal = refusalBelow(jackdawLevels.guarded, broker.image(), 'importing users');
    if (refusal !== null) return { throttleTimeMs: 0, ...refusal, results: [] };
    // Register this broker's configured users first, so that imported users cannot take their names.
    await broker.configuredUsers.handOver();
    const answer = await broker.controller.call(controllerApis.importUsers, request, controllerTimeoutMs(broker));
    const changed = request.validateOnly ? [] : request.users.filter((_user, i) => changes.has(answer.results[i]?.outcome));
    const deadlineMs = broker.clock.monotonicMs() + imageWaitMs;
    await whenImageShows(broker, (image) => changed.every((user) => hasImportedUser(image, user)), deadlineMs);
    return answer;
  },
  refuse: (_request, refusal) => ({ throttleTimeMs: 0, ...refusal, results: [] }),
});
