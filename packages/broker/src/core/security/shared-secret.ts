/**
 * TLS with a pre-shared key (RFC 5489), for inter-broker links that have a password but no certificates. Both ends prove that
 * they know the password without revealing it, and traffic is encrypted.
 *
 * While the password is rotated, a node has two keys, but a handshake can test only one. The client selects the server's key
 * with its PSK identity, and tries the combinations in turn, so two nodes connect if they have any password in common. The
 * identities are sent in clear text, so they must not depend on a password.
 */
import { createHash, scryptSync } from 'node:crypto';
import type { ConnectionOptions, TlsOptions } from 'node:tls';
import { linkProtocols } from '../../runtime/rpc/link-security.ts';
import type { BrokerLogin } from './sasl-settings.ts';
import { noResumption } from './tls-contexts.ts';

export interface SharedSecret {
  readonly server: TlsOptions;
  readonly client: ConnectionOptions;
  /** What the client tries next if the server rejects its key. */
  readonly fallbacks: readonly ConnectionOptions[];
}

const protocol = { ciphers: 'ECDHE-PSK-CHACHA20-POLY1305', minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2' } as const;

export function sharedSecret({ username, password }: BrokerLogin, previousPassword: string | null): SharedSecret {
  const currentKey = deriveKey(username, password);
  const previousKey = previousPassword === null ? null : deriveKey(username, previousPassword);
  // During a password rotation, the two identities let a node accept both passwords: this one maps to the previous key.
  const oldest = createHash('sha256').update(username).digest('hex').slice(0, 32);
  const newest = `${oldest}-new`;
  const keys = new Map([
    [oldest, previousKey ?? currentKey],
    [newest, currentKey],
  ]);
  const server: TlsOptions = {
    ...protocol,
    secureOptions: noResumption,
    ALPNProtocols: [...linkProtocols],
    pskCallback: (_socket, identity) => keys.get(identity) ?? null,
  };
  if (previousKey === null) return { server, client: offer(oldest, currentKey), fallbacks: [offer(newest, currentKey)] };
  return {
    server,
    client: offer(newest, currentKey),
    fallbacks: [offer(oldest, previousKey), offer(newest, previousKey), offer(oldest, currentKey)],
  };
}

/** Key derivation is deliberately slow, because passwords are short. */
function deriveKey(username: string, password: string): Uint8Array {
  return scryptSync(password, `jackdaw brokers ${username}`, 32, { N: 2 ** 15, r: 8, maxmem: 64 * 1024 * 1024 });
}

function offer(identity: string, psk: Uint8Array): ConnectionOptions {
  return { ...protocol, pskCallback: () => ({ psk, identity }) };
}
