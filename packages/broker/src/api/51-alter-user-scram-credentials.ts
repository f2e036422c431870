/**
 * AlterUserScramCredentials v0: creates, updates or deletes SCRAM credentials (KIP-554). Forwarded to the controller.
 *
 * The response waits until this broker has applied the change, so that a new user can authenticate here immediately. Unlike
 * Kafka, the broker rejects a request that would leave no super user able to authenticate.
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
import { canBeProviderUser } from '../core/security/provider-users.ts';
import { lockedOutSuperUsers } from '../core/security/super-user-logins.ts';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { imageWaitMs } from './shared/acl-changes.ts';
import { defineHandler, type RequestError } from './dispatch/handler.ts';
import { controllerTimeoutMs, whenImageShows } from './shared/image-waits.ts';

type Request = AlterUserScramCredentialsRequest;

export const alterUserScramCredentialsHandler = defineHandler({
  api: apis.alterUserScramCredentials,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: async (broker, request, { connection }) => {
    // Once a user has been deleted, the controller no longer accepts users from static configuration. So register this broker's
    // configured users before forwarding a deletion.
    if (request.deletions.length > 0) await broker.configuredUsers.importUsers();
    const lockout = checkLockout(broker, request);
    if (lockout !== null) return errorResponse(request, lockout);
    const providerUsers = request.upsertions
      .map(({ name }) => name)
      .filter((name) => !broker.configuredUsers.hasPassword(name) && canBeProviderUser(broker.config, name));
    connection.isAlteringUsers = true;
    try {
      return await forward(broker, { ...request, providerUsers });
    } finally {
      connection.isAlteringUsers = false;
    }
  },
  errorResponse,
});

async function forward(broker: BrokerServices, request: Request): Promise<AlterUserScramCredentialsResponseDraft> {
  const response = await broker.controller.call(controllerApis.alterUserScramCredentials, request, controllerTimeoutMs(broker));
  const done = new Set(response.results.filter(({ errorCode }) => errorCode === ErrorCode.NONE).map(({ user }) => user));
  await whenImageShows(broker, (image) => shows(image, request, done), broker.clock.monotonicMs() + imageWaitMs);
  return response;
}

function checkLockout(broker: BrokerServices, { deletions, deletesWholeUsers }: Request): RequestError | null {
  if (deletions.length === 0) return null;
  const lockedOut = lockedOutSuperUsers(broker.config, broker.image().access.users, (name, mechanism) =>
    deletions.some((deletion) => deletion.name === name && (deletesWholeUsers || deletion.mechanism === mechanism)),
  );
  if (lockedOut.length === 0) return null;
  return {
    errorCode: ErrorCode.POLICY_VIOLATION,
    errorMessage:
      `No super user could log in without the credentials of ${lockedOut.join(', ')}, so nothing was changed. ` +
      'Change the password instead, or first create another user and add it to super.users.',
  };
}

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
