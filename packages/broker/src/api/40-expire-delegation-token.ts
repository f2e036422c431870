/**
 * ExpireDelegationToken v1–2: lets a token's owner or one of its renewers expire it immediately or shorten its lifetime
 * (KIP-48).
 */
import { apis, ErrorCode } from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { defineHandler } from './dispatch/handler.ts';
import { forwardAsClient, noTimestamp, checkTokenRequest } from './shared/token-requests.ts';

export const expireDelegationTokenHandler = defineHandler({
  api: apis.expireDelegationToken,
  access: ({ allowAll }) => allowAll('the controller checks that the caller is the owner or a renewer'),
  handle: (broker, request, context) => {
    const errorCode = checkTokenRequest(context);
    if (errorCode !== ErrorCode.NONE) return { errorCode, expiryTimestampMs: noTimestamp, throttleTimeMs: 0 };
    return forwardAsClient(broker, context, { api: controllerApis.expireDelegationToken, request });
  },
  errorResponse: (_request, { errorCode }) => ({ errorCode, expiryTimestampMs: noTimestamp, throttleTimeMs: 0 }),
});
