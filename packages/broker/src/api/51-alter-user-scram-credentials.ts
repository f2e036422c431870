/**
 * AlterUserScramCredentials v0: creates, updates or deletes SCRAM credentials (KIP-554). Forwarded to the controller.
 *
 * The response waits until this broker has applied the change, so that a new user can authenticate here immediately.
 */
import { jackdawLevels, type MetadataImage } from '@jackdaw/metadata';
import {
  type AlterUserScramCredentialsRequest,
  type AlterUserScramCredentialsResponseDraft,
  apis,
  ErrorCode,
} from '@jackdaw/protocol';
import { controllerApis } from '../quorum/controller-apis.ts';
import { to } from '../security/access-guard.ts';
import { imageWaitMs } from './acl-changes.ts';
import { refusalBelow } from '../quorum/feature-level.ts';
import { defineHandler, type Refusal } from './handler.ts';
import { controllerTimeoutMs, whenImageShows } from './image-waits.ts';

type Request = AlterUserScramCredentialsRequest;

export const alterUserScramCredentialsHandler = defineHandler({
  api: apis.alterUserScramCredentials,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: async (broker, request) => {
    const refusal = refusalBelow(jackdawLevels.elasticAndSecure, broker.image(), 'changing users');
    if (refusal !== null) return refuse(request, refusal);
    // The controller accepts no bootstrap users after a deletion, so register this broker's first.
    if (request.deletions.length > 0) await broker.configuredUsers.handOver();
    const answer = await broker.controller.call(controllerApis.alterUserScramCredentials, request, controllerTimeoutMs(broker));
    const done = new Set(answer.results.filter(({ errorCode }) => errorCode === ErrorCode.NONE).map(({ user }) => user));
    await whenImageShows(broker, (image) => shows(image, request, done), broker.clock.monotonicMs() + imageWaitMs);
    return answer;
  },
  refuse,
});

function refuse({ deletions, upsertions }: Request, refusal: Refusal): AlterUserScramCredentialsResponseDraft {
  const users = new Set([...deletions, ...upsertions].map(({ name }) => name));
  return { throttleTimeMs: 0, results: Array.from(users, (user) => ({ user, ...refusal })) };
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
