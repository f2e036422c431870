/**
 * RenewDelegationToken v1–2: lets a token's owner or one of its renewers extend its lifetime (KIP-48).
 */
import { apis, ErrorCode } from '@jackdaw/protocol';
import { controllerApis } from '../quorum/controller-apis.ts';
import { defineHandler } from './handler.ts';
import { askForClient, noTime, refusalOfTokenRequest } from './token-requests.ts';

export const renewDelegationTokenHandler = defineHandler({
  api: apis.renewDelegationToken,
  access: ({ everybody }) => everybody('the controller checks that the caller is the owner or a renewer'),
  handle: (broker, request, context) => {
    const errorCode = refusalOfTokenRequest(broker, context);
    if (errorCode !== ErrorCode.NONE) return { errorCode, expiryTimestampMs: noTime, throttleTimeMs: 0 };
    return askForClient(broker, context, { api: controllerApis.renewDelegationToken, request });
  },
  refuse: (_request, { errorCode }) => ({ errorCode, expiryTimestampMs: noTime, throttleTimeMs: 0 }),
});
