/**
 * CreateDelegationToken v1–3: creates a short-lived secret with which a client's workers authenticate as that client (KIP-48).
 *
 * v3 can create a token for another user, which requires CREATE_TOKENS on that user (KIP-373).
 */
import { apis, type CreateDelegationTokenRequest, type CreateDelegationTokenResponseDraft, ErrorCode } from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { to } from '../core/security/access-guard.ts';
import { mayBypassGroupDeny } from '../core/security/group-acls.ts';
import { principalText } from '../core/security/principal.ts';
import { defineHandler, type RequestContext } from './dispatch/handler.ts';
import { imageWaitMs } from './shared/acl-changes.ts';
import { whenImageShows } from './shared/image-waits.ts';
import { forwardAsClient, noTimestamp, partsOf, checkTokenRequest } from './shared/token-requests.ts';

const createTokens = to('CREATE_TOKENS', 'USER');

export const createDelegationTokenHandler = defineHandler({
  api: apis.createDelegationToken,
  access: ({ checkedByHandler }) => checkedByHandler(createTokens),
  handle: async (broker, request, context) => {
    const error = checkTokenRequest(context);
    if (error !== ErrorCode.NONE) return noToken(request, error, context);
    const { groups = [], delegationEndsMs } = context.connection.principal;
    if (mayBypassGroupDeny(groups, broker.image()))
      return noToken(request, ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, context);
    const owner = ownerOf(request, context);
    const isOwn = owner === principalText(context.connection.principal);
    if (!isOwn && !context.access.allows(createTokens, owner)) {
      return noToken(request, ErrorCode.DELEGATION_TOKEN_AUTHORIZATION_FAILED, context);
    }
    const limited = delegationEndsMs === undefined ? request : withMaxLifetime(request, delegationEndsMs - broker.clock.wallMs());
    const response = await forwardAsClient(broker, context, { api: controllerApis.createDelegationToken, request: limited });
    if (response.errorCode !== ErrorCode.NONE) return response;
    // Wait until this broker knows the token, because the client may authenticate with it right away.
    const deadlineMs = broker.clock.monotonicMs() + imageWaitMs;
    await whenImageShows(broker, (image) => image.access.tokens.has(response.tokenId), deadlineMs);
    return response;
  },
  errorResponse: (request, { errorCode }, context) => noToken(request, errorCode, context),
});

/** Limits the token's life, including renewals. The broker would not learn that the identity provider has disabled its user. */
function withMaxLifetime(request: CreateDelegationTokenRequest, limitMs: number): CreateDelegationTokenRequest {
  // A lifetime that is not positive selects the cluster's maximum.
  const requestedMs = request.maxLifetimeMs > 0 ? request.maxLifetimeMs : Infinity;
  return { ...request, maxLifetimeMs: Math.max(1, Math.floor(Math.min(requestedMs, limitMs))) };
}

function ownerOf({ ownerPrincipalType, ownerPrincipalName }: CreateDelegationTokenRequest, context: RequestContext): string {
  const isNamed = ownerPrincipalName !== null && ownerPrincipalName !== '';
  return isNamed ? `${ownerPrincipalType}:${ownerPrincipalName}` : principalText(context.connection.principal);
}

function noToken(
  request: CreateDelegationTokenRequest,
  errorCode: ErrorCode,
  context: RequestContext,
): CreateDelegationTokenResponseDraft {
  const requester = partsOf(principalText(context.connection.principal));
  return {
    errorCode,
    ...partsOf(ownerOf(request, context)),
    tokenRequesterPrincipalType: requester.principalType,
    tokenRequesterPrincipalName: requester.principalName,
    issueTimestampMs: noTimestamp,
    expiryTimestampMs: noTimestamp,
    maxTimestampMs: noTimestamp,
    tokenId: '',
    hmac: new Uint8Array(0),
    throttleTimeMs: 0,
  };
}
