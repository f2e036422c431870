/**
 * SASL/OAUTHBEARER (RFC 7628, KIP-255, KIP-768). The client presents an access token, which the broker verifies with the
 * identity provider's public keys. A rejection takes two steps: the broker sends `invalid_token`, the client acknowledges it,
 * and then authentication fails.
 */
import { Buffer } from 'node:buffer';
import { TokenError, verifyToken, type AccessToken, type TokenKeys, type TokenRules } from './json-web-token.ts';
import { userPrincipal, type Principal } from './principal.ts';
import { maxNameLength, noAuthBytes, saslFailure, type SaslExchange, type SaslFailure, type SaslStep } from './sasl-exchange.ts';
import { readUnsignedToken, type UnsignedTokenRules } from './unsigned-token.ts';

export type OAuthOptions = {
  readonly wallMs: () => number;
  /** Returns why a token must not authenticate as this user, or null if it may. */
  readonly checkUser?: (name: string) => string | null;
} & ({ readonly keys: TokenKeys; readonly rules: TokenRules } | { readonly unsigned: UnsignedTokenRules });

const separator = '\u0001';
const gs2Header = /^n,(?:a=((?:[^\0=,]|=2C|=3D)+))?,$/;
const invalidToken = Buffer.from('{"status":"invalid_token"}');

export function oauthExchange(options: OAuthOptions): SaslExchange {
  let failure: SaslFailure | null = null;
  let user: string | null = null;
  const revocation = (): string | null => (user === null ? null : (options.checkUser?.(user) ?? null));
  return {
    revocation,
    step: async (message) => {
      if (failure !== null) return failure;
      let step = await check(message.toString('utf8'), options);
      if (step.kind === 'accepted') {
        const { name, tokenSubject } = step.principal;
        const problem = options.checkUser?.(name) ?? null;
        if (problem === null) user = name;
        else step = { ...saslFailure(name, `token rejected: ${problem}`), tokenSubject };
      }
      if (step.kind !== 'refused' || step.clientMessage !== null) return step;
      failure = { ...step, clientMessage: invalidToken.toString() };
      return { kind: 'challenge', authBytes: invalidToken, failure };
    },
  };
}

async function check(message: string, options: OAuthOptions): Promise<SaslStep> {
  const [header = '', ...pairs] = message.split(separator);
  const authorization = gs2Header.exec(header);
  const bearer = pairs.find((pair) => pair.startsWith('auth='));
  const token = /^auth=bearer +([\w~+/.-]+=*)$/i.exec(bearer ?? '')?.[1];
  if (authorization === null || token === undefined || pairs.at(-1) !== '' || pairs.at(-2) !== '') {
    const errorMessage = 'Authentication failed during authentication due to invalid credentials with SASL mechanism OAUTHBEARER';
    return saslFailure(null, 'malformed OAUTHBEARER message', errorMessage);
  }
  const result = await accessTokenIn(token, options);
  const { principalPrefix: prefix = '', limitsDelegation = false } = 'rules' in options ? options.rules : {};
  if (result.kind === 'rejected') {
    const user = result.subject === null ? null : prefix + result.subject;
    return { ...saslFailure(user, `token rejected: ${result.reason}`), tokenSubject: result.sub };
  }
  const { subject, sub, groups, expiresMs } = result.token;
  const authorizationId = authorization[1]?.replaceAll('=2C', ',').replaceAll('=3D', '=') ?? '';
  if (authorizationId !== '' && authorizationId !== subject) {
    const errorMessage = 'Authentication failed: Client requested an authorization id that is different from that of the token';
    return { ...saslFailure(prefix + subject, errorMessage, errorMessage), tokenSubject: sub };
  }
  const principal: Principal = {
    ...userPrincipal(prefix + subject),
    ...(sub !== undefined && { tokenSubject: sub }),
    ...(groups !== undefined && { groups }),
    ...(limitsDelegation && { delegationEndsMs: expiresMs }),
  };
  return { kind: 'accepted', authBytes: noAuthBytes, principal, expiresMs };
}

type TokenResult =
  | { readonly kind: 'verified'; readonly token: AccessToken }
  | { readonly kind: 'rejected'; readonly reason: string; readonly subject: string | null; readonly sub: string | undefined };

async function accessTokenIn(text: string, options: OAuthOptions): Promise<TokenResult> {
  try {
    const nowMs = options.wallMs();
    const token =
      'unsigned' in options ? readUnsignedToken(text, options.unsigned, nowMs) : await verifyToken(text, { ...options, nowMs });
    if (token.subject.length > maxNameLength)
      return { kind: 'rejected', reason: 'its subject is too long', subject: null, sub: token.sub };
    return { kind: 'verified', token };
  } catch (error) {
    if (error instanceof TokenError) return { kind: 'rejected', reason: error.message, subject: error.subject, sub: error.sub };
    throw error;
  }
}
