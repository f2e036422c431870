/**
 * DescribeDelegationToken v1–3: lists the tokens that the client owns, may renew or is authorized to describe (KIP-48,
 * KIP-373).
 *
 * As in Kafka, the response includes each token's HMAC, because a renewer needs it to identify the token.
 */
import type { DelegationToken } from '@jackdaw/metadata';
import {
  apis,
  type DescribeDelegationTokenRequest,
  type DescribeDelegationTokenResponseDraft,
  ErrorCode,
} from '@jackdaw/protocol';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { to } from '../core/security/access-guard.ts';
import { principalText } from '../core/security/principal.ts';
import { defineHandler, type RequestContext } from './dispatch/handler.ts';
import { partsOf, checkTokenRequest } from './shared/token-requests.ts';

type Described = DescribeDelegationTokenResponseDraft['tokens'][number];

const describeToken = to('DESCRIBE', 'DELEGATION_TOKEN');
const describeTokensOf = to('DESCRIBE_TOKENS', 'USER');

export const describeDelegationTokenHandler = defineHandler({
  api: apis.describeDelegationToken,
  access: ({ checkedByHandler }) => checkedByHandler(describeToken, describeTokensOf),
  cost: { pool: 'listings' },
  handle: (broker, request, context) => {
    const error = checkTokenRequest(context);
    if (error !== ErrorCode.NONE) return { errorCode: error, tokens: [], throttleTimeMs: 0 };
    const { hmacOf } = broker.tokens;
    if (hmacOf === null) return { errorCode: ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED, tokens: [], throttleTimeMs: 0 };
    const tokens = visibleTokens(broker, request, context).map((token) => describe(token, hmacOf(token.tokenId)));
    return { errorCode: ErrorCode.NONE, tokens, throttleTimeMs: 0 };
  },
  errorResponse: (_request, { errorCode }) => ({ errorCode, tokens: [], throttleTimeMs: 0 }),
});

function visibleTokens(
  broker: BrokerServices,
  { owners }: DescribeDelegationTokenRequest,
  { access, connection }: RequestContext,
): DelegationToken[] {
  const requester = new Set([principalText(connection.principal)]);
  const requested =
    owners === null ? null : new Set(owners.map(({ principalType, principalName }) => `${principalType}:${principalName}`));
  const isOf = ({ owner, renewers }: DelegationToken, principals: ReadonlySet<string>): boolean => {
    return principals.has(owner) || renewers.some((renewer) => principals.has(renewer));
  };
  return [...broker.image().access.tokens.values()].filter((token) => {
    if (requested !== null && !isOf(token, requested)) return false;
    if (isOf(token, requester)) return true;
    return access.wouldAllow(describeToken, token.tokenId) || access.wouldAllow(describeTokensOf, token.owner);
  });
}

function describe(token: DelegationToken, hmac: Uint8Array): Described {
  const requester = partsOf(token.requester);
  return {
    ...partsOf(token.owner),
    tokenRequesterPrincipalType: requester.principalType,
    tokenRequesterPrincipalName: requester.principalName,
    issueTimestamp: token.issueTimestamp,
    expiryTimestamp: token.expirationTimestamp,
    maxTimestamp: token.maxTimestamp,
    tokenId: token.tokenId,
    hmac,
    renewers: token.renewers.map(partsOf),
  };
}
