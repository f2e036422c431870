/** Tests a TLS secret mounted as in Kubernetes: a directory of symlinks that switch to new files on renewal. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { loadConfig } from '../../../src/load-config.ts';
import { ListenerSettings } from '../../../src/core/security/listener-settings.ts';
import { TlsContexts } from '../../../src/core/security/tls-contexts.ts';
import { authority, certificateOf, loopback } from './secured-brokers.ts';

test('a mounted secret provides a certificate and key, and is reloaded on renewal', (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-secret-'));
  context.after(() => rmSync(directory, { recursive: true, force: true }));
  const mount = (version: string) => {
    const issued = certificateOf('broker', loopback);
    mkdirSync(join(directory, version));
    writeFileSync(join(directory, version, 'tls.key'), issued.key);
    writeFileSync(join(directory, version, 'tls.crt'), issued.certificate);
    writeFileSync(join(directory, version, 'ca.crt'), authority.certificate);
    symlinkSync(version, join(directory, 'next'));
    renameSync(join(directory, 'next'), join(directory, '..data'));
    return new X509Certificate(issued.certificate).serialNumber;
  };
  const first = mount('..1');
  for (const name of ['tls.key', 'tls.crt', 'ca.crt']) symlinkSync(join('..data', name), join(directory, name));
  const sets = [
    'listeners=SSL://127.0.0.1:9092,CONTROLLER://127.0.0.1:9192',
    'security.inter.broker.protocol=SSL',
    `ssl.keystore.location=${directory}`,
    `ssl.truststore.location=${join(directory, 'ca.crt')}`,
  ];
  const loaded = loadConfig({ env: {}, sets });
  assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join('\n'));
  const contexts = new TlsContexts(new ListenerSettings(loaded.config.view, 'SSL'));
  const shown = () => contexts.identity.entries[0]?.chain[0]?.serialNumber;
  assert.equal(shown(), first);
  const second = mount('..2');
  contexts.refresh(Date.now());
  assert.equal(shown(), second);
});
