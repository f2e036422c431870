/** Tests that secured ports send nothing to unauthenticated clients, except for a TLS alert. */
import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { freePorts } from '@jackdaw/testing';
import { loadConfig } from '../../../src/load-config.ts';
import { isLoopbackHost } from '../../../src/runtime/config/endpoints.ts';
import { RawClient } from './raw-client.ts';
import { authority, startSecured, tlsSettings } from './secured-brokers.ts';

/** ApiVersions v0, which unauthenticated clients may send. */
const apiVersions = Buffer.from('0000000a00120000000000080000', 'hex');
const metadata = Buffer.from('0000000e0003000100000008000000000000', 'hex');
const hellos: ReadonlyMap<string, Buffer> = new Map([
  ['a client of Kafka', apiVersions],
  ['a browser', Buffer.from('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n')],
  ['HTTP/2', Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')],
  ['a broken TLS handshake', Buffer.from('160301000401020304', 'hex')],
]);

/** Whether the response is just a 7-byte TLS alert. */
function isAlert(response: Buffer): boolean {
  return response.length === 7 && response[0] === 0x15;
}

test('client and inter-broker TLS listeners reveal nothing to plaintext clients', async (context) => {
  const [kafka = 0, controller = 0] = await freePorts(2);
  const { lines } = await startSecured(context, {
    listeners: `SASL_SSL://127.0.0.1:${kafka},CONTROLLER://127.0.0.1:${controller}`,
    'controller.quorum.voters': `1@127.0.0.1:${controller}`,
    'node.id': '1',
    'security.inter.broker.protocol': 'SSL',
    'sasl.enabled.mechanisms': 'SCRAM-SHA-256',
    'sasl.jaas.config': 'org.apache.kafka.common.security.scram.ScramLoginModule required username="a" password="b";',
    ...tlsSettings(),
  });
  for (const port of [kafka, controller]) {
    for (const [who, hello] of hellos) {
      const client = await RawClient.open(port);
      client.sendBytes(hello);
      const response = await client.rest();
      assert.ok(response.length === 0 || isAlert(response), `${who} on port ${port} gets ${response.toString('hex')}`);
    }
  }
  assert.ok(lines('authentication failed for').length > 0);

  // After the TLS handshake, the client must still authenticate.
  const client = await RawClient.open(kafka, { ca: authority.certificate });
  client.sendBytes(metadata);
  assert.equal((await client.rest()).length, 0);
  assert.ok(lines('Metadata before authentication').length > 0);
});

test('TLS renegotiation is rejected', async (context) => {
  const { broker } = await startSecured(context, { listeners: 'SSL://127.0.0.1:0', ...tlsSettings() });
  const socket = connectTls({ port: broker.port, host: '127.0.0.1', ca: authority.certificate, maxVersion: 'TLSv1.2' });
  context.after(() => socket.destroy());
  await once(socket, 'secureConnect');
  const outcome = new Promise<string>((resolve) => {
    socket.on('error', (error: Error) => resolve(error.message));
    socket.renegotiate({}, (error) => resolve(error?.message ?? 'it has begun'));
  });
  assert.match(await outcome, /no renegotiation/);
});

test('by default, all ports bind only to loopback', () => {
  const loaded = loadConfig({ env: {}, sets: [] });
  assert.ok(loaded.ok);
  const { listeners, controllerListener, admin } = loaded.config;
  const hosts = [...listeners, controllerListener, ...(admin === null ? [] : [admin])].map(({ host }) => host);
  assert.ok(hosts.length >= 2);
  assert.deepEqual(
    hosts.filter((host) => !isLoopbackHost(host)),
    [],
  );
});
