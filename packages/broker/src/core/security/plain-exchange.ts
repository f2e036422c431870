/**
 * SASL/PLAIN (RFC 4616) sends the user name and password in one message. Users are defined in the listener's JAAS config as
 * `user_<name>="password"`. Error messages match Kafka's `PlainSaslServer`.
 */
import type { Buffer } from 'node:buffer';
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { userPrincipal } from './principal.ts';
import { maxNameLength, noAuthBytes, saslFailure, type SaslExchange, type SaslStep } from './sasl-exchange.ts';

/** Passwords are compared by their HMACs, which have a fixed length and can be compared in constant time. */
const hashKey = randomBytes(32);

export function plainExchange(passwords: ReadonlyMap<string, string>): SaslExchange {
  return { step: (message) => check(message, passwords) };
}

function check(message: Buffer, passwords: ReadonlyMap<string, string>): SaslStep {
  const parts = message.toString('utf8').split('\0');
  if (parts.length !== 3) {
    const problem = `Invalid SASL/PLAIN response: expected 3 tokens, got ${Math.min(parts.length, 4)}`;
    return saslFailure(null, problem, problem);
  }
  const [authorizationId = '', user = '', password = ''] = parts;
  if (user === '') return rejectWithMessage(null, 'Authentication failed: username not specified');
  if (password === '') return rejectWithMessage(user, 'Authentication failed: password not specified');
  const expected = passwords.get(user);
  // Compare even for unknown users, so that timing does not reveal whether a user exists.
  const isSame = timingSafeEqual(hashOf(password), hashOf(expected ?? ''));
  if (!isSame || expected === undefined || user.length > maxNameLength) {
    const reason = expected === undefined ? 'unknown user' : 'wrong password';
    return saslFailure(user, reason, 'Authentication failed: Invalid username or password');
  }
  if (authorizationId !== '' && authorizationId !== user) {
    return rejectWithMessage(user, 'Authentication failed: Client requested an authorization id that is different from username');
  }
  return { kind: 'accepted', authBytes: noAuthBytes, principal: userPrincipal(user), expiresMs: null };
}

function rejectWithMessage(user: string | null, errorMessage: string): SaslStep {
  return saslFailure(user, errorMessage, errorMessage);
}

function hashOf(text: string): Buffer {
  return createHmac('sha256', hashKey).update(text).digest();
}
