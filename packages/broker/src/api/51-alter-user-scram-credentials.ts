/**
 * AlterUserScramCredentials v0: creates, updates or deletes SCRAM credentials (KIP-554). Forwarded to the controller.
 *
 * The response waits until this broker has applied the change, so that a new user can authenticate here immediately.
 */
import type { MetadataImage } from '@jackdaw/metadata';
import {
  type AlterUserScramCredentialsRequest,
  type AlterUserScramCredentialsResponseDraft,
  apis,
  ErrorCode,
} from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { to } from '../core/security/access-guard.ts';
import { imageWaitMs } from './shared/acl-changes.ts';
import { defineHandler, type RequestError } from './dispatch/handler.ts';
import { controllerTimeoutMs, whenImageShows } from './shared/image-waits.ts';

type Request = AlterUserScramCredentialsRequest;

export const alterUserScramCredentialsHandler = defineHandler({
  api: apis.alterUserScramCredentials,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: async (broker, request) => {
    // Once a user has been deleted, the controller no longer accepts users from static configuration. So register this broker's
    // configured users before forwarding a deletion.
    if (request.deletions.length > 0) await broker.configuredUsers.importUsers();
    const response = await broker.controller.call(controllerApis.alterUserScramCredentials, request, controllerTimeoutMs(broker));
    const done = new Set(response.results.filter(({ errorCode }) => errorCode === ErrorCode.NONE).map(({ user }) => user));
    await whenImageShows(broker, (image) => shows(image, request, done), broker.clock.monotonicMs() + imageWaitMs);
    return response;
  },
  errorResponse,
});

function errorResponse({ deletions, upsertions }: Request, error: RequestError): AlterUserScramCredentialsResponseDraft {
  const users = new Set([...deletions, ...upsertions].map(({ name }) => name));
  return { throttleTimeMs: 0, results: Array.from(users, (user) => ({ user, ...error })) };
}

function shows({ access }: MetadataImage, { deletions, upsertions }: Request, done: ReadonlySet<string>): boolean {
  const isGone = deletions.every(({ name, mechanism }) => !done.has(name) || access.users.get(name)?.has(mechanism) !== true);
  const isThere = upsertions.every(({ name, mechanism, salt }) => {
    if (!done.has(name)) return true;
    const known = access.users.get(name)?.get(mechanism)?.salt;
    return known !== undefined && Buffer.compare(known, salt) === 0;
  });
  return isGone && isThere;
}
