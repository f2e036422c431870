/** Tests that an inter-broker link that fails at a bad moment does not crash the broker. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { test } from 'node:test';
import { createServer } from 'node:tls';
import { linkProtocols, secureLink, type LinkSecurity } from '../../../src/runtime/rpc/link-security.ts';
import { authority, certificateOf, loopback } from '../../core/security/secured-brokers.ts';

test('a link error before any error listener is attached does not crash the process', async (context) => {
  const { key, certificate } = certificateOf('broker', loopback);
  const server = createServer({ key, cert: certificate, ALPNProtocols: linkProtocols }, (socket) => {
    socket.on('error', () => undefined);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  context.after(() => server.close());
  const dial = async (): Promise<Socket> => {
    const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
    await once(socket, 'connect');
    return socket;
  };
  const security = { client: () => ({ ca: authority.certificate }), areNamesChecked: true, isOptional: false };
  const target = { security: security as unknown as LinkSecurity, host: '127.0.0.1' };
  const link = await secureLink(await dial(), target, dial);
  const closed = new Promise((resolve) => link.on('close', resolve));
  link.destroy(new Error('reset'));
  await closed;
  assert.ok(link.destroyed);
});
