/**
 * SaslAuthenticate (api key 36): exchanges SASL tokens. Versions 0-2, flexible from 2.
 *
 * v1 returns the session lifetime, after which the client must re-authenticate (KIP-368).
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { bytes, int16, int64, message, nullable, since, string } from '../schema.ts';

export const saslAuthenticateRequest = message(
  { name: 'SaslAuthenticateRequest', key: 36, versions: [0, 2], flexibleFrom: 2 },
  {
    authBytes: bytes,
  },
);
export type SaslAuthenticateRequest = Body<typeof saslAuthenticateRequest>;

export const saslAuthenticateResponse = message(
  { name: 'SaslAuthenticateResponse', key: 36, versions: [0, 2], flexibleFrom: 2 },
  {
    errorCode: int16,
    errorMessage: nullable(string),
    authBytes: bytes,
    sessionLifetimeMs: since(1, int64, 0),
  },
);
export type SaslAuthenticateResponse = Body<typeof saslAuthenticateResponse>;
export type SaslAuthenticateResponseDraft = Draft<typeof saslAuthenticateResponse>;

export const saslAuthenticateApi = api({ name: 'SaslAuthenticate', key: 36 }, [
  saslAuthenticateRequest,
  saslAuthenticateResponse,
]);
