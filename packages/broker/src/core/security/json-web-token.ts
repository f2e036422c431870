/**
 * Validates OAuth 2 access tokens (RFC 7519, RFC 7515): signature, validity period, issuer, audience and subject.
 *
 * `jose` does the verification. This file defines the accepted algorithms, the required claims (as in Kafka's
 * `BrokerJwtValidator`) and the error messages. Only public-key signatures are accepted, because `none` and the HMAC algorithms
 * would let anyone forge tokens.
 */
import { unknownGroups } from '@jackdaw/metadata';
import { decodeJwt, decodeProtectedHeader, errors, jwtVerify, type JWK, type JWTPayload, type JWTVerifyOptions } from 'jose';
import { maxNameLength } from './sasl-exchange.ts';

/** The reason why a token was rejected. It is written to the log and never contains the token. */
export class TokenError extends Error {
  override readonly name = 'TokenError';
  /** The user whom the token names, if its signature is valid. */
  subject: string | null = null;
  /** The token's `sub` claim, if its signature is valid. */
  sub: string | undefined;
}

export interface TokenRules {
  /** An empty list accepts any audience. */
  readonly audiences: readonly string[];
  /** The claim that is compared with `audiences`, by default `aud`. Amazon Cognito's access tokens have only `client_id`. */
  readonly audienceClaim?: string;
  /** Null accepts any issuer. */
  readonly issuer: string | null;
  readonly clockSkewMs: number;
  readonly subjectClaim: string;
  /** The claim that lists the user's groups. If absent, users have no groups. */
  readonly groupsClaim?: string | undefined;
  /** Rejects a token that lacks `groupsClaim`. Otherwise its user's groups are unknown. */
  readonly requiresGroups?: boolean;
  /** True if the lack of `groupsClaim` proves that the user has no groups. */
  readonly omitsEmptyGroups?: boolean;
  /** Splits a groups claim that is a string. The elements of a list are never split. */
  readonly groupsDelimiter?: string | undefined;
  /** Set if no delimiter has been chosen. Called if a groups claim may be one group or a list, so that the groups are unknown. */
  readonly onUnsplitGroups?: () => void;
  /** Prepended to each group's name. */
  readonly groupPrefix?: string;
  /** Prepended to the subject to form the user name. */
  readonly principalPrefix?: string;
  /** Whether a delegation token expires no later than the access token that created it. */
  readonly limitsDelegation?: boolean;
}

export interface AccessToken {
  /** The value of `subjectClaim`. */
  readonly subject: string;
  /** The `sub` claim, which identifies the user even if `subjectClaim` is a name that can change. */
  readonly sub?: string;
  /** Sorted, and without duplicates. */
  readonly groups?: readonly string[];
  readonly expiresMs: number;
}

/** A source of signing keys, implemented by {@link KeySet}. */
export interface TokenKeys {
  /** Calls `check` with each key that may have signed the token. Returns the first non-null result, or null. */
  firstOf<T>(keyId: string | null, check: (key: JWK) => Promise<T | null>): Promise<T | null>;
}

const algorithms = ['RS', 'PS', 'ES'].flatMap((kind) => [256, 384, 512].map((bits) => `${kind}${bits}`));
algorithms.push('EdDSA', 'Ed25519');
const maxTokenLength = 64 * 1024;

/** Throws {@link TokenError} if the token is invalid. */
export async function verifyToken(
  text: string,
  { keys, rules, nowMs }: { readonly keys: TokenKeys; readonly rules: TokenRules; readonly nowMs: number },
): Promise<AccessToken> {
  const keyId = keyIdOf(text);
  const { audiences, audienceClaim = 'aud' } = rules;
  const options: JWTVerifyOptions = {
    algorithms,
    requiredClaims: ['exp', 'iat'],
    currentDate: new Date(nowMs),
    clockTolerance: rules.clockSkewMs / 1_000,
    ...(audiences.length === 0 || audienceClaim !== 'aud' ? {} : { audience: [...audiences] }),
    ...(rules.issuer === null ? {} : { issuer: rules.issuer }),
  };
  const claims = await keys.firstOf(keyId, (key) => claimsSignedBy(key, text, options, rules));
  if (claims === null) throw new TokenError("its signature does not match any of the provider's keys");
  try {
    return accessTokenOf(claims, rules);
  } catch (error) {
    throw error instanceof TokenError ? withSubject(error, claims, rules) : error;
  }
}

/** Whether the token names the expected issuer and audience. This does not verify the token. */
export function isIntendedFor(text: string, rules: TokenRules): boolean {
  try {
    const claims = decodeJwt(text.length > maxTokenLength ? '' : text);
    return (rules.issuer === null || claims.iss === rules.issuer) && hasAudience(claims, rules);
  } catch {
    return false;
  }
}

function hasAudience(claims: JWTPayload, { audiences, audienceClaim = 'aud' }: TokenRules): boolean {
  const named: unknown[] = audienceClaim === 'aud' ? [claims.aud].flat() : [claims[audienceClaim]];
  return audiences.length === 0 || audiences.some((audience) => named.includes(audience));
}

function accessTokenOf(claims: JWTPayload, rules: TokenRules): AccessToken {
  const { audienceClaim = 'aud', groupsClaim } = rules;
  if (!hasAudience(claims, rules))
    throw new TokenError(`it has ${audienceClaim in claims ? 'an unexpected' : 'no'} audience (${audienceClaim})`);
  const subject = subjectIn(claims, rules);
  if (subject === null) throw new TokenError(`it has no subject claim (${rules.subjectClaim})`);
  const expiresMs = Number(claims.exp) * 1_000;
  if (!Number.isSafeInteger(Math.round(expiresMs))) throw new TokenError('exp is not a valid timestamp');
  return {
    subject,
    expiresMs,
    ...(typeof claims.sub === 'string' && { sub: claims.sub.slice(0, maxNameLength) }),
    ...(groupsClaim !== undefined && { groups: groupsIn(claims, groupsClaim, rules) }),
  };
}

function subjectIn(claims: JWTPayload, { subjectClaim }: TokenRules): string | null {
  const claim = Object.hasOwn(claims, subjectClaim) ? claims[subjectClaim] : undefined;
  const subject = typeof claim === 'string' ? trimAscii(claim) : '';
  return subject.trim() === '' ? null : subject;
}

function withSubject(error: TokenError, signedClaims: JWTPayload, rules: TokenRules): TokenError {
  error.subject = subjectIn(signedClaims, rules);
  if (typeof signedClaims.sub === 'string') error.sub = signedClaims.sub.slice(0, maxNameLength);
  return error;
}

/** If the groups are unknown, this throws or includes `unknownGroups`. Assuming none would bypass a group's DENY. */
function groupsIn(claims: JWTPayload, name: string, rules: TokenRules): string[] {
  const claim = claimAt(claims, name) ?? null;
  if (claim === null) {
    // Microsoft Entra ID replaces more than 200 groups with one of these markers. Keycloak omits the claim if there are none.
    const hasGroups = name === 'groups' && (claims['hasgroups'] === true || claims['hasgroups'] === 'true');
    if (hasGroups || claimAt(claims['_claim_names'], name) !== undefined) {
      throw new TokenError(
        `the provider omitted its ${name} claim, because the user has too many groups; ` +
          'use app roles, or include only the groups that are assigned to the application',
      );
    }
    if (rules.requiresGroups !== true) return rules.omitsEmptyGroups === true ? [] : [(rules.groupPrefix ?? '') + unknownGroups];
    throw new TokenError(`it lacks the required ${name} claim; request the scope that adds it, or add the user to a group`);
  }
  const groups: unknown[] = typeof claim === 'string' ? groupsInText(claim, rules) : Array.isArray(claim) ? claim : [claim];
  if (!groups.every((group): group is string => typeof group === 'string' && group.length <= maxNameLength))
    throw new TokenError(`its ${name} claim must be a string or a list of strings, each of at most ${maxNameLength} characters`);
  return [...new Set(groups)].map((group) => (rules.groupPrefix ?? '') + group).toSorted();
}

/** Some providers send several groups in one string, either as a JSON array or with a delimiter. */
function groupsInText(text: string, { groupsDelimiter, onUnsplitGroups }: TokenRules): unknown[] {
  const list = jsonArrayIn(text);
  if (list !== null) return list;
  if (groupsDelimiter !== undefined) return text.split(groupsDelimiter).map(trimAscii).filter(Boolean);
  if (onUnsplitGroups === undefined || !/[ ,;]/.test(text)) return [text];
  onUnsplitGroups();
  return [text, unknownGroups];
}

function jsonArrayIn(text: string): unknown[] | null {
  try {
    const value: unknown = JSON.parse(text);
    return Array.isArray(value) ? value : null;
  } catch {
    return null;
  }
}

/** Looks up a literal name first, and then a dotted path. The names in a path may contain dots too, as client ids often do. */
function claimAt(claims: unknown, path: string): unknown {
  if (typeof claims !== 'object' || claims === null) return undefined;
  if (Object.hasOwn(claims, path)) return Reflect.get(claims, path);
  for (const [name, nested] of Object.entries(claims)) {
    const found = path.startsWith(`${name}.`) ? claimAt(nested, path.slice(name.length + 1)) : undefined;
    if (found !== undefined) return found;
  }
  return undefined;
}

/**
 * Trims only ASCII spaces and control characters, as Java and thus Kafka do. JavaScript's `trim` also strips no-break spaces, so
 * it would turn "admin" plus such a space into the user "admin".
 */
function trimAscii(text: string): string {
  let [start, end] = [0, text.length];
  while (start < end && text.charCodeAt(start) <= 0x20) start++;
  while (start < end && text.charCodeAt(end - 1) <= 0x20) end--;
  return text.slice(start, end);
}

function keyIdOf(text: string): string | null {
  try {
    const { alg, kid } = decodeProtectedHeader(text.length > maxTokenLength ? '' : text);
    if (!algorithms.includes(String(alg))) throw new TokenError(`its algorithm ${String(alg).slice(0, 20)} is not accepted`);
    return typeof kid === 'string' ? kid : null;
  } catch (error) {
    throw error instanceof TokenError ? error : new TokenError('it is not a signed JSON Web Token');
  }
}

/** Returns the token's claims, or null if it was not signed with this key. */
async function claimsSignedBy(key: JWK, text: string, options: JWTVerifyOptions, rules: TokenRules): Promise<JWTPayload | null> {
  try {
    return (await jwtVerify(text, key, options)).payload;
  } catch (error) {
    if (error instanceof errors.JWTExpired) throw withSubject(new TokenError('it has expired'), error.payload, rules);
    if (error instanceof errors.JWTClaimValidationFailed)
      throw withSubject(new TokenError(claimProblem(error)), error.payload, rules);
    if (error instanceof errors.JWSInvalid || error instanceof errors.JWTInvalid)
      throw new TokenError('it is not a signed JSON Web Token');
    return null;
  }
}

const claimProblems: ReadonlyMap<string, string> = new Map([
  ['exp missing', 'it has no expiry (exp)'],
  ['iat missing', 'it has no issue time (iat)'],
  ['nbf check_failed', 'it is not valid yet (nbf)'],
  ['iss missing', 'it has no issuer (iss)'],
  ['iss check_failed', 'it has an unexpected issuer (iss)'],
  ['aud missing', 'it has no audience (aud)'],
  ['aud check_failed', 'it has an unexpected audience (aud)'],
]);

function claimProblem({ claim, reason }: { readonly claim: string; readonly reason: string }): string {
  return claimProblems.get(`${claim} ${reason}`) ?? `${claim} is not a valid timestamp`;
}
