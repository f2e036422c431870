/**
 * Blocks requests on a SASL listener until the client has authenticated.
 *
 * Before that, only ApiVersions, SaslHandshake and SaslAuthenticate are served. The gate reads only the first two bytes of a
 * frame, so no other request from an unauthenticated client is parsed.
 */
import { Buffer } from 'node:buffer';
import { apiDefinitions, ApiKey } from '@jackdaw/protocol';
import type { Connection, ConnectionHandler, ResponseSlot } from './connection.ts';
import type { SaslLogin } from '../security/sasl-login.ts';

const authenticationApis: ReadonlySet<number> = new Set([ApiKey.ApiVersions, ApiKey.SaslHandshake, ApiKey.SaslAuthenticate]);
/** The size of the API key, API version and correlation id. */
const minRequestBytes = 8;

export function loginGate(next: ConnectionHandler): ConnectionHandler {
  return {
    isLarge: (frame) => next.isLarge(frame),
    mayOverlap: (frame) => next.mayOverlap(frame),
    onClosed: (connection, reason) => next.onClosed(connection, reason),
    onRequest: (connection, frame, slot) => {
      const { login } = connection;
      if (login === null || passes(login, frame)) next.onRequest(connection, frame, slot);
      else intercept(connection, login, frame, slot);
    },
  };
}

function passes(login: SaslLogin, frame: Buffer): boolean {
  if (login.expectsBareToken || frame.length < minRequestBytes) return false;
  return authenticationApis.has(frame.readInt16BE(0)) || (login.isDone && !login.isExpired);
}

function intercept(connection: Connection, login: SaslLogin, frame: Buffer, slot: ResponseSlot): void {
  if (login.expectsBareToken) {
    const responded = login.onBareToken(frame).then((response) => {
      if (response === null) slot.skip();
      else slot.send([lengthOf(response), response]);
    });
    responded.catch((error: unknown) => slot.abort(`authentication failed: ${String(error)}`));
  } else if (login.isDone) {
    login.onExpired();
    slot.abort('the SASL session expired (connections.max.reauth.ms or token expiry), and the client did not re-authenticate');
  } else {
    const apiKey = frame.length < minRequestBytes ? -1 : frame.readInt16BE(0);
    const what = apiDefinitions.get(apiKey)?.name ?? 'an invalid request';
    void login.onOtherRequest(what).then(() => slot.abort(`received ${what} before authentication`));
  }
  if (connection.isClosed) slot.skip();
}

function lengthOf(response: Uint8Array): Buffer {
  const length = Buffer.alloc(4);
  length.writeInt32BE(response.length);
  return length;
}
