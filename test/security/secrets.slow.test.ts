/** Plants secrets in every kind of config, and searches everything that a super user can get from the broker for them. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { inspect } from 'node:util';
import { alterConfigs, apis, describeConfigs, describeMirrors } from '@jackdaw/client';
import { issueCertificate } from '@jackdaw/pki';
import { startCluster } from '@jackdaw/testing';
import { root } from '../tidy/source-tree.ts';
import { startTenants, type Tenants } from './tenants.ts';

const jaas = (password: string): string =>
  `org.apache.kafka.common.security.plain.PlainLoginModule required username="u" password=${password};`;
const validity = { notBefore: new Date(), notAfter: new Date(Date.now() + 86_400_000) };
const own = issueCertificate({ commonName: 'mirror', usage: 'authority', ...validity });
const mirrorSecrets = {
  'sasl.password': 'canary-mirror-password',
  'sasl.jaas.config': jaas('"canary-mirror-jaas"'),
  'sasl.oauthbearer.client.credentials.client.secret': 'canary-client-secret',
  'ssl.key.password': 'canary-key-password',
  'ssl.keystore.key': `canary-key\n${own.key}`,
  // PEM files often have the key next to the certificate.
  'ssl.keystore.certificate.chain': `canary-chain\n${own.certificate}`,
  'ssl.truststore.certificates': `canary-trust\n${own.certificate}`,
};
const staticSecrets = {
  'delegation.token.secret.key': 'canary-token-key',
  'ssl.truststore.password': 'canary-truststore',
  'listener.name.sasl_ssl.ssl.keystore.password': 'canary-listener-keystore',
  'sasl.oauthbearer.client.credentials.client.secret': 'canary-ignored-key',
};
const resources = [
  { resourceType: 2, resourceName: 'copy' },
  { resourceType: 4, resourceName: '' },
  { resourceType: 4, resourceName: '1' },
  { resourceType: 8, resourceName: '1' },
  { resourceType: 32, resourceName: 'g' },
  { resourceType: 64, resourceName: 'refused' },
  { resourceType: 64, resourceName: 'malformed' },
];

let tenants: Tenants;

function expectNoSecret(what: string, response: unknown): void {
  const text =
    typeof response === 'string' ? response : inspect(response, { depth: null, maxArrayLength: null, maxStringLength: null });
  assert.equal(/(canary|PRIVATE KEY).{0,40}/.exec(text)?.[0], undefined, what);
  assert.ok(!text.includes(tenants.cluster.login?.password ?? ''), `${what} has the password of the static JAAS config`);
}

function versionsOf({ minVersion, maxVersion }: { readonly minVersion: number; readonly maxVersion: number }): number[] {
  return Array.from({ length: maxVersion - minVersion + 1 }, (_, i) => minVersion + i);
}

before(async () => {
  tenants = await startTenants(1, staticSecrets);
  const { admin, cluster, settle } = tenants;
  const broker = { type: 'broker', name: '1' } as const;
  assert.equal(await admin.alter({ type: 'broker-logger', name: '1' }, { root: 'DEBUG' }), 'NONE');
  const dynamic = {
    'listener.name.sasl_ssl.ssl.truststore.password': 'canary-dynamic',
  };
  assert.equal(await admin.alter(broker, dynamic), 'NONE');
  // The mirror fails to connect, so that its error is in the log.
  const source = { 'bootstrap.servers': cluster.bootstrapServers, 'security.protocol': 'SASL_SSL' };
  assert.equal(await admin.alter({ type: 'mirror', name: 'refused' }, { ...source, ...mirrorSecrets }), 'NONE');
  assert.equal(await admin.createTopic('copy', { 'mirror.name': 'refused', 'mirror.source.topic': 'orders' }), 'NONE');
  await settle();
  await cluster.waitFor('the errors', () => Promise.resolve(/mirror refused: /.test(cluster.logs())));
});
after(() => tenants.stop());

test('a malformed JAAS config of a mirror is rejected without being quoted', async () => {
  for (const value of [jaas('"un"canary-quoted='), 'canary-password-only']) {
    const change = { key: 'sasl.jaas.config', operation: 'set', value } as const;
    const { error } = await alterConfigs(tenants.admin.kafka, { type: 'mirror', name: 'refused' }, [change]);
    assert.equal(error?.codeName, 'INVALID_CONFIG');
    assert.match(error.message, /sasl\.jaas\.config is malformed: line 1/);
    assert.doesNotMatch(error.message, /canary/);
    assert.equal(
      await tenants.admin.replace(64, 'malformed', {
        'bootstrap.servers': tenants.cluster.bootstrapServers,
        [change.key]: value,
      }),
      'INVALID_CONFIG',
    );
  }
});

test('malformed PEM text of a mirror is rejected without being quoted', async () => {
  const garbled = (label: string): string => `-----BEGIN ${label}-----\ncanary\n-----END ${label}-----`;
  const cases = [
    ['ssl.keystore.key', 'canary'],
    ['ssl.keystore.key', garbled('PRIVATE KEY')],
    ['ssl.keystore.key', own.certificate],
    ['ssl.keystore.certificate.chain', garbled('CERTIFICATE')],
    ['ssl.truststore.certificates', 'canary'],
  ] as const;
  for (const [key, value] of cases) {
    const change = { key, operation: 'set', value } as const;
    const { error } = await alterConfigs(tenants.admin.kafka, { type: 'mirror', name: 'refused' }, [change]);
    assert.equal(error?.codeName, 'INVALID_CONFIG');
    assert.ok(error.message.includes(`${key} is malformed`), error.message);
    assert.doesNotMatch(error.message, /canary/);
  }
});

test('a dynamic JAAS config is rejected, because it would not take effect', async () => {
  for (const name of ['sasl.jaas.config', 'listener.name.sasl_ssl.plain.sasl.jaas.config', 'sasl.enabled.mechanisms']) {
    const value = name.endsWith('mechanisms') ? 'PLAIN' : jaas('"canary-dynamic-jaas"');
    assert.equal(await tenants.admin.alter({ type: 'broker', name: '1' }, { [name]: value }), 'INVALID_REQUEST');
  }
});

test('DescribeConfigs returns no secret in any version or with any option', async () => {
  for (const maxVersion of versionsOf(apis.describeConfigs)) {
    for (const configurationKeys of [null, Object.keys({ ...mirrorSecrets, ...staticSecrets })]) {
      for (const options of [0, 1, 2, 3]) {
        const flags = { includeSynonyms: options % 2 === 1, includeDocumentation: options >= 2 && maxVersion >= 3 };
        const request = { resources: resources.map((resource) => ({ ...resource, configurationKeys })), ...flags };
        const response = await tenants.admin.kafka.callAny(apis.describeConfigs, request, { maxVersion });
        assert.ok(response.results.every(({ errorCode }) => errorCode === 0));
        expectNoSecret(`DescribeConfigs v${maxVersion}`, response);
      }
    }
  }
});

test('every config whose name suggests a secret is sensitive', async () => {
  const described = await describeConfigs(tenants.admin.kafka, [
    { type: 'broker', name: '1' },
    { type: 'mirror', name: 'refused' },
  ]);
  const secrets = described
    .flatMap(({ entries }) => entries)
    .filter(({ name }) => /(password|secret|\.key|jaas\.config)$/.test(name));
  assert.ok(secrets.length >= 10);
  assert.deepEqual(
    secrets.filter(({ isSensitive }) => !isSensitive),
    [],
  );
});

test('config change errors echo neither stored nor submitted secrets', async () => {
  const { kafka } = tenants.admin;
  const names = [...Object.keys(mirrorSecrets), 'listener.name.sasl_ssl.ssl.keystore.key', 'sasl.passwort'];
  const values = ['canary-new', `canary-${'x'.repeat(32_760)}`, '${canary-provider:canary}'];
  for (const resource of resources.filter(({ resourceType }) => resourceType !== 8)) {
    for (const configs of names.flatMap((name) => values.map((value) => [{ name, value }]))) {
      for (const maxVersion of versionsOf(apis.alterConfigs)) {
        const request = { resources: [{ ...resource, configs }], validateOnly: true };
        expectNoSecret('AlterConfigs', await kafka.callAny(apis.alterConfigs, request, { maxVersion }));
      }
      for (const configOperation of [0, 1, 2, 3]) {
        const request = {
          resources: [{ ...resource, configs: configs.map((one) => ({ ...one, configOperation })) }],
          validateOnly: true,
        };
        expectNoSecret(
          'IncrementalAlterConfigs',
          await kafka.callAny(apis.incrementalAlterConfigs, request, { maxVersion: configOperation % 2 }),
        );
      }
    }
  }
});

test('the other APIs that describe the cluster return no secret', async () => {
  const { kafka } = tenants.admin;
  for (const maxVersion of versionsOf(apis.createTopics)) {
    const topic = {
      name: 'new',
      numPartitions: 1,
      replicationFactor: 1,
      assignments: [],
      configs: [{ name: 'mirror.name', value: 'refused' }],
    };
    expectNoSecret(
      'CreateTopics',
      await kafka.callAny(apis.createTopics, { topics: [topic], timeoutMs: 30_000, validateOnly: true }, { maxVersion }),
    );
  }
  expectNoSecret('users', await kafka.callAny(apis.describeUserScramCredentials, { users: null }));
  expectNoSecret('resources', await kafka.callAny(apis.listConfigResources, { resourceTypes: [2, 4, 64] }));
  expectNoSecret('mirror progress', await describeMirrors(kafka));
});

test('the console, the gateway and the metrics return no secret', async () => {
  const { admin, cluster } = tenants;
  const pages = [
    'session',
    'overview',
    'brokers',
    'brokers/1/config',
    'timeline',
    'mirrors',
    'users',
    'acls',
    'topics/copy',
    'topics/copy/config',
  ];
  for (const page of pages) expectNoSecret(page, await admin.console.get(`/${page}`));
  for (const path of ['/metrics', '/health/ready', '/health/live'])
    expectNoSecret(path, (await admin.console.request(path)).text);
  const v3 = `/v3/clusters/${cluster.broker(1).broker?.clusterId}`;
  const paths = [
    '/brokers',
    '/topics/copy',
    ...['', '/brokers/1', '/brokers/1/configs', '/broker-configs', '/topics/copy/configs'].map((rest) => v3 + rest),
  ];
  for (const path of paths) expectNoSecret(path, (await admin.send('GET', path)).text);
});

test('the command line prints no secret', async () => {
  const { cluster } = tenants;
  const file = join(cluster.directory, 'client.properties');
  const properties = Object.entries(cluster.login?.properties ?? {});
  writeFileSync(file, properties.map(([key, value]) => `${key}=${value.replaceAll('\n', '\\n')}\n`).join(''));
  for (const [expected, ...words] of [
    ['refused', 'mirror', 'status'],
    ['refused', 'mirror', 'status', '-o', 'json'],
    ['delegation.token.secret.key', 'broker', 'describe', '1', '--all', '-o', 'json'],
  ] as const) {
    const output = await new Promise<string>((resolve) => {
      const args = [`${root}packages/cli/bin/jackdaw.js`, ...words, '--command-config', file];
      execFile(process.execPath, args, (_error, stdout, stderr) => resolve(stdout + stderr));
    });
    assert.ok(output.includes(expected), output);
    expectNoSecret(words.join(' '), output);
  }
});

test('the log has no secret, even at the debug level', () => {
  assert.match(tenants.cluster.logs(), / debug /);
  expectNoSecret('the log', tenants.cluster.logs());
});

test(
  'the metadata directory is private, also if an earlier release has created it',
  { skip: process.platform === 'win32' },
  async (context) => {
    const cluster = await startCluster();
    context.after(() => cluster.stop());
    const directory = join(cluster.directory, '1', 'raft');
    assert.equal(statSync(directory).mode & 0o777, 0o700);
    await cluster.broker(1).stop();
    chmodSync(directory, 0o755);
    await cluster.broker(1).start();
    assert.equal(statSync(directory).mode & 0o777, 0o700);
  },
);

test('a stored mirror whose token file is not on the allow-list loads, stays disconnected, and says why', async (context) => {
  const directory = join(tenants.cluster.directory, 'stored');
  const tokenFile = join(tenants.cluster.directory, 'token');
  writeFileSync(tokenFile, 'canary-token');
  const url = pathToFileURL(tokenFile).href;
  const earlier = await startCluster({ directory, config: { 'jackdaw.mirror.allowed.urls': url } });
  context.after(() => earlier.stop());
  const received: Buffer[] = [];
  const source = createServer(
    (socket) => void socket.on('data', (data: Buffer) => received.push(data)).on('error', () => undefined),
  );
  await once(source.listen(0, '127.0.0.1'), 'listening');
  context.after(() => source.close());
  const configs = {
    'bootstrap.servers': `127.0.0.1:${(source.address() as AddressInfo).port}`,
    'mirror.state': 'paused',
    'security.protocol': 'SASL_PLAINTEXT',
    'sasl.mechanism': 'OAUTHBEARER',
    'sasl.oauthbearer.token.endpoint.url': url,
  };
  const mirror = { type: 'mirror', name: 'old' } as const;
  const changes = Object.entries(configs).map(([key, value]) => ({ key, value, operation: 'set' as const }));
  assert.equal((await alterConfigs(await earlier.client(), mirror, changes)).error, undefined);
  await earlier.createTopic('copy', { configs: { 'mirror.name': 'old', 'mirror.source.topic': 'orders' } });
  await earlier.stop();

  const cluster = await startCluster({ directory });
  context.after(() => cluster.stop());
  const client = await cluster.client();
  assert.equal(
    (await alterConfigs(client, mirror, [{ key: 'mirror.state', value: 'running', operation: 'set' }])).error,
    undefined,
  );
  const remedy = /is not allowed: add it to jackdaw\.mirror\.allowed\.urls/;
  await cluster.waitFor('the log says why', () => Promise.resolve(remedy.test(cluster.logs())));
  const topics = (await describeMirrors(client, { topics: ['copy'] })).flatMap((status) => status.topics);
  const partition = topics[0]?.partitions[0];
  assert.match(partition?.problem ?? '', remedy);
  assert.deepEqual(received, []);
});
