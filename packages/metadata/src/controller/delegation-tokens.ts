/**
 * CreateDelegationToken (38), RenewDelegationToken (39) and ExpireDelegationToken (40). Delegation tokens are short-lived
 * secrets with which an application's workers authenticate as the token's owner (KIP-48).
 *
 * A token's secret is never stored: it is the HMAC of its id under `delegation.token.secret.key`, which all nodes share.
 * Expired tokens are removed automatically (`DelegationTokenControlManager`).
 */

import {
  ErrorCode,
  type CreateDelegationTokenRequest,
  type CreateDelegationTokenResponseDraft,
  type ErrorName,
  type ExpireDelegationTokenRequest,
  type ExpireDelegationTokenResponseDraft,
  type RenewDelegationTokenRequest,
  type RenewDelegationTokenResponseDraft,
} from '@jackdaw/protocol';
import type { AccessRecord, DelegationToken } from '../access/access-records.ts';
import type { MetadataImage } from '../image.ts';
import type { ApiError } from './api-error.ts';
import { controllerConfigView } from './effective-config.ts';
import { hasRoomForToken } from './metadata-limits.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

const noBytes = new Uint8Array(0);
const noTime = -1;
const userType = 'User';

export function createDelegationToken(
  image: MetadataImage,
  request: CreateDelegationTokenRequest,
  context: ControllerContext,
): OperationResult<CreateDelegationTokenResponseDraft> {
  const requester = context.principal;
  const { ownerPrincipalType: ownerType, ownerPrincipalName: ownerName } = request;
  const owner = ownerName === null || ownerName === '' ? requester : `${ownerType ?? userType}:${ownerName}`;
  const response = { ...noToken(ErrorCode.NONE), ...requesterParts(requester), ...principalParts(owner) };
  const reject = (error: ErrorName): OperationResult<CreateDelegationTokenResponseDraft> => {
    return { records: [], response: { ...response, errorCode: ErrorCode[error] }, events: [] };
  };
  const { credentials } = context.settings;
  const hmacOf = credentials?.tokenHmac ?? null;
  if (credentials === undefined || hmacOf === null) return reject('DELEGATION_TOKEN_AUTH_DISABLED');
  if (request.renewers.some(({ principalType }) => principalType !== userType)) return reject('INVALID_PRINCIPAL_TYPE');
  const view = controllerConfigView(image, context);
  const nowMs = credentials.wallMs();
  const longestMs = view.number('delegation.token.max.lifetime.ms');
  const lifetimeMs = request.maxLifetimeMs > 0 ? Math.min(longestMs, request.maxLifetimeMs) : longestMs;
  const maxTimestamp = nowMs + lifetimeMs;
  const expirationTimestamp = Math.min(maxTimestamp, nowMs + view.number('delegation.token.expiry.time.ms'));
  const tokenId = context.newUuid();
  const renewers = request.renewers.map(({ principalType, principalName }) => `${principalType}:${principalName}`);
  const token = { owner, requester, renewers, issueTimestamp: nowMs, maxTimestamp, expirationTimestamp, tokenId };
  if (!hasRoomForToken(image, token)) return reject('POLICY_VIOLATION');
  const times = { issueTimestampMs: nowMs, expiryTimestampMs: expirationTimestamp, maxTimestampMs: maxTimestamp };
  return {
    records: [{ type: 'delegationToken', ...token }],
    response: { ...response, ...times, tokenId, hmac: hmacOf(tokenId) },
    events: [],
  };
}

export function failedCreateDelegationToken({ errorCode }: ApiError): CreateDelegationTokenResponseDraft {
  return noToken(errorCode);
}

export function renewDelegationToken(
  image: MetadataImage,
  { hmac, renewPeriodMs }: RenewDelegationTokenRequest,
  context: ControllerContext,
): OperationResult<RenewDelegationTokenResponseDraft> {
  const found = findToken(image, hmac, context);
  if (typeof found === 'string') return changed(found);
  const { token, nowMs } = found;
  if (isExpired(token, nowMs)) return changed('DELEGATION_TOKEN_EXPIRED');
  if (!mayChange(token, context.principal)) return changed('DELEGATION_TOKEN_OWNER_MISMATCH');
  const usualMs = controllerConfigView(image, context).number('delegation.token.expiry.time.ms');
  const periodMs = renewPeriodMs > 0 ? Math.min(usualMs, renewPeriodMs) : usualMs;
  return movedTo(token, Math.min(token.maxTimestamp, nowMs + periodMs));
}

export function expireDelegationToken(
  image: MetadataImage,
  { hmac, expiryTimePeriodMs }: ExpireDelegationTokenRequest,
  context: ControllerContext,
): OperationResult<ExpireDelegationTokenResponseDraft> {
  const found = findToken(image, hmac, context);
  if (typeof found === 'string') return changed(found);
  const { token, nowMs } = found;
  if (!mayChange(token, context.principal)) return changed('DELEGATION_TOKEN_OWNER_MISMATCH');
  if (expiryTimePeriodMs < 0) {
    const record: AccessRecord = { type: 'removeDelegationToken', tokenId: token.tokenId };
    return { records: [record], response: { throttleTimeMs: 0, errorCode: 0, expiryTimestampMs: nowMs }, events: [] };
  }
  if (isExpired(token, nowMs)) return changed('DELEGATION_TOKEN_EXPIRED');
  return movedTo(token, Math.min(token.maxTimestamp, nowMs + expiryTimePeriodMs));
}

export function failedTokenChange({ errorCode }: ApiError): RenewDelegationTokenResponseDraft {
  return { throttleTimeMs: 0, errorCode, expiryTimestampMs: noTime };
}

/** A periodic task that removes expired tokens. */
export function removeExpiredTokens(image: MetadataImage, context: ControllerContext): OperationResult<null> {
  const nowMs = context.settings.credentials?.wallMs() ?? 0;
  const expired = [...image.access.tokens.values()].filter((token) => isExpired(token, nowMs));
  return { records: expired.map(({ tokenId }) => ({ type: 'removeDelegationToken', tokenId })), response: null, events: [] };
}

type Change = OperationResult<RenewDelegationTokenResponseDraft>;

function changed(error: ErrorName): Change {
  return { records: [], response: failedTokenChange({ errorCode: ErrorCode[error], errorMessage: null }), events: [] };
}

function movedTo(token: DelegationToken, expirationTimestamp: number): Change {
  const record: AccessRecord = { type: 'delegationToken', ...token, expirationTimestamp };
  const response = { throttleTimeMs: 0, errorCode: ErrorCode.NONE, expiryTimestampMs: expirationTimestamp };
  return { records: [record], response, events: [] };
}

function findToken(
  image: MetadataImage,
  hmac: Uint8Array,
  { settings: { credentials } }: ControllerContext,
): { token: DelegationToken; nowMs: number } | ErrorName {
  const hmacOf = credentials?.tokenHmac ?? null;
  if (credentials === undefined || hmacOf === null) return 'DELEGATION_TOKEN_AUTH_DISABLED';
  for (const token of image.access.tokens.values()) {
    if (isEqual(hmacOf(token.tokenId), hmac)) return { token, nowMs: credentials.wallMs() };
  }
  return 'DELEGATION_TOKEN_NOT_FOUND';
}

/** Compares in constant time, because the values are secret. */
function isEqual(a: Uint8Array, b: Uint8Array): boolean {
  let difference = a.length ^ b.length;
  for (const [i, byte] of a.entries()) difference |= byte ^ (b[i] ?? 0);
  return difference === 0;
}

function isExpired({ maxTimestamp, expirationTimestamp }: DelegationToken, nowMs: number): boolean {
  return maxTimestamp < nowMs || expirationTimestamp < nowMs;
}

function mayChange({ owner, renewers }: DelegationToken, principal: string): boolean {
  return owner === principal || renewers.includes(principal);
}

function noToken(errorCode: ErrorCode): CreateDelegationTokenResponseDraft {
  return {
    errorCode,
    principalType: userType,
    principalName: '',
    tokenRequesterPrincipalType: userType,
    tokenRequesterPrincipalName: '',
    issueTimestampMs: noTime,
    expiryTimestampMs: noTime,
    maxTimestampMs: noTime,
    tokenId: '',
    hmac: noBytes,
    throttleTimeMs: 0,
  };
}

function principalParts(principal: string): { principalType: string; principalName: string } {
  const colon = principal.indexOf(':');
  return { principalType: principal.slice(0, colon), principalName: principal.slice(colon + 1) };
}

function requesterParts(principal: string) {
  const { principalType, principalName } = principalParts(principal);
  return { tokenRequesterPrincipalType: principalType, tokenRequesterPrincipalName: principalName };
}
