/**
 * RenewDelegationToken v1–2: lets a token's owner or one of its renewers extend its lifetime (KIP-48).
 */
import { apis, ErrorCode } from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { defineHandler } from './dispatch/handler.ts';
import { forwardAsClient, noTimestamp, checkTokenRequest } from './shared/token-requests.ts';

export const renewDelegationTokenHandler = defineHandler({
  api: apis.renewDelegationToken,
  access: ({ allowAll }) => allowAll('the controller checks that the caller is the owner or a renewer'),
  handle: (broker, request, context) => {
    const errorCode = checkTokenRequest(context);
    if (errorCode !== ErrorCode.NONE) return { errorCode, expiryTimestampMs: noTimestamp, throttleTimeMs: 0 };
    return forwardAsClient(broker, context, { api: controllerApis.renewDelegationToken, request });
  },
  errorResponse: (_request, { errorCode }) => ({ errorCode, expiryTimestampMs: noTimestamp, throttleTimeMs: 0 }),
});
