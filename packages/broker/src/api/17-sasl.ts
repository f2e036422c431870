/**
 * SaslHandshake v0–1 and SaslAuthenticate v0–2: passed to the connection's SASL state machine (security/sasl-login.ts).
 *
 * As in Kafka, a listener without SASL returns ILLEGAL_SASL_STATE, which tells a client that is configured for SASL about the
 * mismatch.
 */
import { Buffer } from 'node:buffer';
import { apis, ErrorCode } from '@jackdaw/protocol';
import { defineHandler } from './dispatch/handler.ts';

const noBytes = new Uint8Array(0);

export const saslHandshakeHandler = defineHandler({
  api: apis.saslHandshake,
  access: ({ allowAll }) => allowAll('it starts authentication'),
  handle: (_broker, { mechanism }, { connection, version }) =>
    connection.login?.onHandshake(mechanism, version) ?? { errorCode: ErrorCode.ILLEGAL_SASL_STATE, mechanisms: [] },
  errorResponse: (_request, { errorCode }) => ({ errorCode, mechanisms: [] }),
});

export const saslAuthenticateHandler = defineHandler({
  api: apis.saslAuthenticate,
  access: ({ allowAll }) => allowAll('it is part of authentication'),
  handle: (_broker, { authBytes }, { connection }) =>
    connection.login?.onAuthenticate(Buffer.from(authBytes)) ?? {
      errorCode: ErrorCode.ILLEGAL_SASL_STATE,
      errorMessage: 'SaslAuthenticate request received after successful authentication',
      authBytes: noBytes,
    },
  errorResponse: (_request, error) => ({ ...error, authBytes: noBytes }),
});
