/** Tests replacing certificates under load, through files and dynamic configs. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { test } from 'node:test';
import { alterConfigs, Cluster, createTopics, Producer } from '@jackdaw/client';
import { untilWith } from '@jackdaw/harness';
import { issueCertificate } from '@jackdaw/pki';
import { authority, certificateOf, days, loopback, startSecured } from './secured-brokers.ts';

const until = untilWith({ timeoutMs: 20_000, intervalMs: 100 });

/** Returns the serial number of the certificate that the listener presents for an SNI name. */
async function serialOf(port: number, servername = 'localhost'): Promise<string> {
  const socket = connect({ port, host: '127.0.0.1', servername, ca: authority.certificate });
  await once(socket, 'secureConnect');
  const { serialNumber } = socket.getPeerCertificate();
  socket.destroy();
  return serialNumber;
}

test('a certificate is replaced under load by file or config, and an invalid one is ignored', async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-certificates-'));
  context.after(() => rmSync(directory, { recursive: true, force: true }));
  const file = join(directory, 'broker.pem');
  const install = (name: string, hosts: readonly string[]): void => {
    const { key, certificate } = certificateOf(name, hosts);
    // Replace the file atomically, because a partially written one would be invalid.
    writeFileSync(`${file}.new`, key + certificate);
    renameSync(`${file}.new`, file);
  };
  install('broker', loopback);
  const { broker, bootstrapServers, lines } = await startSecured(context, {
    listeners: 'SSL://127.0.0.1:0',
    'ssl.keystore.location': file,
    'ssl.truststore.certificates': authority.certificate,
  });
  const cluster = await Cluster.connect({ bootstrapServers, tls: { ca: authority.certificate } });
  context.after(() => cluster.close());
  await createTopics(cluster, [{ name: 'load', partitions: 1, replicationFactor: 1 }]);
  const producer = new Producer(cluster);
  let isLoaded = true;
  const load = (async () => {
    let sent = 0;
    for (; isLoaded; sent++) await producer.send({ topic: 'load', value: Buffer.from(String(sent)) });
    return sent;
  })();

  const first = await serialOf(broker.port);
  install('broker', [...loopback, 'more.example']);
  await until('the new certificate is shown', async () => (await serialOf(broker.port)) !== first);
  const second = await serialOf(broker.port);

  install('somebody-else', loopback);
  await until('the log says what is wrong', async () => lines('ssl.allow.dn.changes=true to allow this').length > 0);
  assert.equal(await serialOf(broker.port), second);

  const { key, certificate } = certificateOf('broker', [...loopback, 'more.example']);
  const name = String(broker.nodeId);
  const prefix = 'listener.name.ssl.ssl.keystore';
  await alterConfigs(cluster, { type: 'broker', name }, [
    { operation: 'set', key: `${prefix}.key`, value: key },
    { operation: 'set', key: `${prefix}.certificate.chain`, value: certificate },
  ]);
  await until('the configured certificate is shown', async () => (await serialOf(broker.port)) !== second);
  const late = issueCertificate(
    { commonName: 'broker', hosts: [...loopback, 'more.example'], usage: 'both', ...days(-9, -2) },
    authority,
  );
  const expired = await alterConfigs(cluster, { type: 'broker', name }, [
    { operation: 'set', key: `${prefix}.key`, value: late.key },
    { operation: 'set', key: `${prefix}.certificate.chain`, value: late.certificate },
  ]);
  assert.match(String(expired.error), /certificate of CN=broker expired on/);
  const rejected = await alterConfigs(cluster, { type: 'broker', name }, [
    { operation: 'set', key: `${prefix}.location`, value: '/etc/passwd' },
  ]);
  assert.match(String(rejected.error), /static configuration/);

  isLoaded = false;
  assert.ok((await load) > 0);
});

test('SNI selects among several certificates', async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-certificates-'));
  context.after(() => rmSync(directory, { recursive: true, force: true }));
  const file = join(directory, 'both.pem');
  const both = [certificateOf('inside', ['localhost']), certificateOf('outside', ['kafka.example'])];
  writeFileSync(file, both.map(({ key, certificate }) => key + certificate).join(''));
  const { broker } = await startSecured(context, { listeners: 'SSL://127.0.0.1:0', 'ssl.keystore.location': file });
  const serials = [await serialOf(broker.port), await serialOf(broker.port, 'kafka.example')];
  assert.notEqual(serials[0], serials[1]);
});
