/**
 * SaslHandshake (api key 17): selects the SASL mechanism. Versions 0-1, never flexible.
 *
 * After a v0 handshake, SASL tokens are sent as raw frames; after v1, in SaslAuthenticate requests. No further versions can be
 * added, because old clients negotiate this API incorrectly (KAFKA-9577).
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, int16, message, string } from '../schema.ts';

export const saslHandshakeRequest = message(
  { name: 'SaslHandshakeRequest', key: 17, versions: [0, 1], flexibleFrom: null },
  {
    mechanism: string,
  },
);
export type SaslHandshakeRequest = Body<typeof saslHandshakeRequest>;

export const saslHandshakeResponse = message(
  { name: 'SaslHandshakeResponse', key: 17, versions: [0, 1], flexibleFrom: null },
  {
    errorCode: int16,
    mechanisms: array(string),
  },
);
export type SaslHandshakeResponse = Body<typeof saslHandshakeResponse>;
export type SaslHandshakeResponseDraft = Draft<typeof saslHandshakeResponse>;

export const saslHandshakeApi = api({ name: 'SaslHandshake', key: 17 }, [saslHandshakeRequest, saslHandshakeResponse]);
