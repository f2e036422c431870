/** Tests which nodes can connect to each other while the inter-broker password is rotated. */
import assert from 'node:assert/strict';
import { createHash, scryptSync } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { test } from 'node:test';
import { LinkGate } from '../../../src/runtime/rpc/link-gate.ts';
import { secureLink, type LinkSecurity } from '../../../src/runtime/rpc/link-security.ts';
import { sharedSecret, type SharedSecret } from '../../../src/core/security/shared-secret.ts';
import { TlsAcceptor } from '../../../src/core/security/tls-acceptor.ts';

const username = 'broker';

function securityOf({ server, client, fallbacks }: SharedSecret): LinkSecurity {
  const acceptor = new TlsAcceptor({ contexts: null, clientAuth: 'none', handshakeTimeoutMs: 5_000, others: server });
  return { acceptor, client: () => client, fallbacks, areNamesChecked: false, isOptional: false, onRejected: () => undefined };
}

function nodeWith(password: string, previousPassword: string | null = null): LinkSecurity {
  return securityOf(sharedSecret({ username, password }, previousPassword));
}

async function canConnect(from: LinkSecurity, to: LinkSecurity): Promise<boolean> {
  const gate = new LinkGate(to, (secured) => void secured.resume());
  const server = createServer((socket) => gate.accept(socket));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const dial = async (): Promise<Socket> => {
    const socket = connect((server.address() as AddressInfo).port, '127.0.0.1').on('error', () => undefined);
    await once(socket, 'connect');
    return socket;
  };
  try {
    (await secureLink(await dial(), { security: from, host: '127.0.0.1' }, dial)).destroy();
    return true;
  } catch (error) {
    assert.match(String(error), /alert/);
    return false;
  } finally {
    server.close();
  }
}

test('two nodes connect if and only if they have a password in common', async () => {
  const configs: [string, string?][] = [['a'], ['b', 'a'], ['b'], ['c', 'b'], ['a', 'b']];
  const nodes = configs.map((passwords) => ({ passwords, security: nodeWith(...passwords) }));
  for (const from of nodes) {
    for (const to of nodes) {
      const expected = from.passwords.some((password) => to.passwords.includes(password));
      assert.equal(await canConnect(from.security, to.security), expected, `${from.passwords.join()} to ${to.passwords.join()}`);
    }
  }
});

test('a node with only the first identity connects both ways, before and during the first step of a rotation', async () => {
  const psk = scryptSync('a', `jackdaw brokers ${username}`, 32, { N: 2 ** 15, r: 8, maxmem: 64 * 1024 * 1024 });
  const identity = createHash('sha256').update(username).digest('hex').slice(0, 32);
  const protocol = { ciphers: 'ECDHE-PSK-CHACHA20-POLY1305', minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2' } as const;
  const old = securityOf({
    server: { ...protocol, ALPNProtocols: ['h2'], pskCallback: (_socket, name) => (name === identity ? psk : null) },
    client: { ...protocol, pskCallback: () => ({ psk, identity }) },
    fallbacks: [],
  });
  for (const node of [nodeWith('a'), nodeWith('b', 'a')]) {
    assert.equal(await canConnect(old, node), true);
    assert.equal(await canConnect(node, old), true);
  }
});
