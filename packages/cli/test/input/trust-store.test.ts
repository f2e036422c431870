/** Tests that every certificate in a client trust store is a trust anchor, as in Java clients. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect, createServer } from 'node:tls';
import { issueCertificate } from '@jackdaw/pki';
import { connectionSettings } from '../../src/settings.ts';

const dates = { notBefore: new Date(Date.now() - 3_600_000), notAfter: new Date(Date.now() + 86_400_000) };
const root = issueCertificate({ commonName: 'root', usage: 'authority', ...dates });
const below = issueCertificate({ commonName: 'below', usage: 'authority', ...dates }, root);
const request = { commonName: 'broker', hosts: ['localhost'], usage: 'both', ...dates } as const;
const broker = issueCertificate(request, below);

test('a broker is trusted through its root CA, an intermediate CA or its own certificate', async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-trust-'));
  context.after(() => rmSync(directory, { recursive: true }));
  const server = createServer({ key: broker.key, cert: broker.certificate + below.certificate }, (socket) => void socket.end());
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  context.after(() => server.close());
  const { port } = server.address() as AddressInfo;

  const errorWith = async (properties: readonly string[]): Promise<string | null> => {
    const given = ['security.protocol=SSL', `bootstrap.servers=localhost:${port}`, ...properties];
    const flags = { 'bootstrap-server': undefined, profile: undefined, 'command-config': undefined, 'command-property': given };
    const { tls } = connectionSettings(flags, {}).client;
    const socket = connect({ ...tls, host: '127.0.0.1', port, servername: 'localhost' });
    try {
      await once(
        socket.on('error', () => undefined),
        'secureConnect',
      );
      return null;
    } catch (error) {
      return String(error);
    } finally {
      socket.destroy();
    }
  };
  const file = join(directory, 'trust.pem');
  for (const { certificate } of [root, below, broker]) {
    writeFileSync(file, certificate);
    assert.equal(await errorWith([`ssl.truststore.location=${file}`]), null);
    assert.equal(await errorWith([`ssl.truststore.certificates=${certificate}`]), null);
  }
  writeFileSync(file, issueCertificate(request, below).certificate);
  assert.match(String(await errorWith([`ssl.truststore.location=${file}`])), /unable to get/);
});
