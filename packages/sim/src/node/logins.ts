/**
 * Authentication for simulated runs. It uses SASL/PLAIN, which needs neither Node's random bytes nor work outside the
 * simulation. ACLs are enforced, and clients without their own credentials authenticate as the administrator.
 */
import { Buffer } from 'node:buffer';
import type { PasswordLogin } from '@jackdaw/client';
import { ApiKey, apis, encodeRequestFrame } from '@jackdaw/protocol';

export const administrator: PasswordLogin = { mechanism: 'PLAIN', username: 'admin', password: 'of-admin' };
/** A user with no permissions except those granted by ACLs. */
export const guest: PasswordLogin = { mechanism: 'PLAIN', username: 'guest', password: 'of-guest' };
export const guestPrincipal = `User:${guest.username}`;

const users = [administrator, guest].map(({ username, password }) => `user_${username}="${password}"`).join(' ');

const loginModule = 'org.apache.kafka.common.security.plain.PlainLoginModule';

export const loginSettings: Readonly<Record<string, string>> = {
  'jackdaw.inter.broker.network.trusted': 'true',
  'sasl.enabled.mechanisms': 'PLAIN',
  'listener.name.sasl_plaintext.plain.sasl.jaas.config': `${loginModule} required ${users};`,
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': `User:${administrator.username}`,
};

type Settings = Readonly<Record<string, string>>;

export function hasLogins(settings: Settings): boolean {
  return 'sasl.enabled.mechanisms' in settings;
}

/** Returns the security protocol of the client listener, which is also the listener's name. */
export function clientProtocol(settings: Settings): 'SASL_PLAINTEXT' | 'PLAINTEXT' {
  return hasLogins(settings) ? 'SASL_PLAINTEXT' : 'PLAINTEXT';
}

/** Encodes a complete SASL exchange, for a client that sends it without waiting for the responses. */
export function loginFrames({ mechanism, username, password }: PasswordLogin): Uint8Array[] {
  const header = { correlationId: 0, clientId: username };
  const authBytes = Buffer.from(`\0${username}\0${password}`);
  return [
    ...encodeRequestFrame({
      schema: apis.saslHandshake.request,
      header: { ...header, apiKey: ApiKey.SaslHandshake, apiVersion: 1 },
      body: { mechanism },
    }),
    ...encodeRequestFrame({
      schema: apis.saslAuthenticate.request,
      header: { ...header, apiKey: ApiKey.SaslAuthenticate, apiVersion: 2 },
      body: { authBytes },
    }),
  ];
}
