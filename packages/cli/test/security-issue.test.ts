/** Tests issuing and renewing certificates with `jackdaw security issue`. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { loadConfig } from '@jackdaw/broker';
import { parsePropertiesFile } from '@jackdaw/client/security';
import { jackdaw } from './jackdaw-process.ts';

test('a certificate is issued as PEM and properties files, and renewed in place with the same hosts', async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-issue-'));
  context.after(() => rmSync(directory, { recursive: true }));
  const inDirectory = ['--dir', directory];
  const certificateOf = (name: string): X509Certificate => {
    const pem = readFileSync(join(directory, name), 'utf8');
    return new X509Certificate(pem.slice(pem.indexOf('-----BEGIN CERTIFICATE')));
  };
  assert.equal((await jackdaw(['security', 'init', '--host', 'localhost', ...inDirectory])).code, 0);
  const issue = (...words: string[]) => jackdaw(['security', 'issue', ...words, ...inDirectory]);
  assert.equal((await issue('alice')).code, 0);
  const parsed = parsePropertiesFile(readFileSync(join(directory, 'alice.properties'), 'utf8'));
  assert.ok(parsed.ok);
  const entries = new Map(parsed.entries.map(({ name, value }) => [name, value]));
  assert.equal(entries.get('security.protocol'), 'SSL');
  assert.equal(new X509Certificate(entries.get('ssl.keystore.certificate.chain') ?? '').subject, 'CN=alice');

  assert.equal((await issue('kafka1', '--host', 'kafka1.example', '--host', '10.0.0.1')).code, 0);
  const first = certificateOf('kafka1.pem');
  const again = await issue('kafka1');
  assert.notEqual(again.code, 0);
  assert.match(again.stderr, /kafka1\.pem already exists[\s\S]*--renew/);
  assert.equal((await issue('kafka1', '--renew')).code, 0);
  const renewed = certificateOf('kafka1.pem');
  assert.notEqual(renewed.serialNumber, first.serialNumber);
  assert.equal(renewed.subjectAltName, first.subjectAltName);
  assert.equal(statSync(join(directory, 'kafka1.pem')).mode & 0o777, 0o600);
  assert.deepEqual(
    readdirSync(directory).filter((name) => name.endsWith('.new')),
    [],
  );
  assert.match((await issue('bob', '--renew')).stderr, /cannot renew .*bob\.pem: file not found/);
});

test('a generated broker that is no voter replicates at a host that its certificate names', async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-issue-'));
  context.after(() => rmSync(directory, { recursive: true }));
  const hosts = ['--host', 'kafka1.example', '--host', 'kafka2.example'];
  assert.equal((await jackdaw(['security', 'init', ...hosts, '--dir', directory])).code, 0);
  const replicationHostOf = (hostname: string, ...sets: string[]): string | undefined => {
    const loaded = loadConfig({ env: {}, file: join(directory, 'broker-2.properties'), hostname, sets });
    assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join('\n'));
    return loaded.config.controllerListener.advertised?.host;
  };
  assert.equal(replicationHostOf('image-4711'), 'kafka2.example');
  assert.equal(replicationHostOf('kafka2.example', 'advertised.listeners=SASL_SSL://public.example:9092'), 'kafka2.example');
  assert.equal(replicationHostOf('image-4711', 'ssl.endpoint.identification.algorithm='), 'image-4711');
});

test('init rejects a host with a port, which is not an IPv6 address', async () => {
  const { code, stderr } = await jackdaw(['security', 'init', '--host', '127.0.0.1:26092']);
  assert.equal(code, 2);
  assert.match(stderr, /not a valid host name.*leave out the port/s);
});
