/**
 * ExpireDelegationToken v1–2: lets a token's owner or one of its renewers expire it immediately or shorten its lifetime
 * (KIP-48).
 */
import { apis, ErrorCode } from '@jackdaw/protocol';
import { controllerApis } from '../quorum/controller-apis.ts';
import { defineHandler } from './handler.ts';
import { askForClient, noTime, refusalOfTokenRequest } from './token-requests.ts';

export const expireDelegationTokenHandler = defineHandler({
  api: apis.expireDelegationToken,
  access: ({ everybody }) => everybody('the controller checks that the caller is the owner or a renewer'),
  handle: (broker, request, context) => {
    const errorCode = refusalOfTokenRequest(broker, context);
    if (errorCode !== ErrorCode.NONE) return { errorCode, expiryTimestampMs: noTime, throttleTimeMs: 0 };
    return askForClient(broker, context, { api: controllerApis.expireDelegationToken, request });
  },
  refuse: (_request, { errorCode }) => ({ errorCode, expiryTimestampMs: noTime, throttleTimeMs: 0 }),
});
