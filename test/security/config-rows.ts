/** Rows of the privilege table about configs: mirrors, files, URLs and references. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { alterConfigs, describeConfigs, describeMirrors, describeMirrorSource, fetchMirrorSource } from '@jackdaw/client';
import { allow, type Configs, type Rows, type Tenants } from './tenants.ts';

const denied = 'CLUSTER_AUTHORIZATION_FAILED';
const mirrorOf = (name: string) => ({ type: 'mirror', name }) as const;
const topicOf = (name: string) => ({ type: 'topic', name }) as const;
const copy = { 'mirror.name': 'paused', 'mirror.source.topic': 'payroll' };
const tokenUrlKey = 'sasl.oauthbearer.token.endpoint.url';
export const allowedTokenUrl = 'https://login.invalid/token';

/** Returns the configs of a paused mirror, which never connects. */
function paused({ cluster }: Tenants): Configs {
  return { 'bootstrap.servers': cluster.broker(1).address, 'mirror.state': 'paused' };
}

async function withPausedMirror(tenants: Tenants): Promise<void> {
  assert.equal(await tenants.ops.alter(mirrorOf('paused'), paused(tenants)), 'NONE');
  await tenants.settle();
}

/** Creates a file with a secret on the brokers' machine. */
function privateFile({ cluster }: Tenants): string {
  const file = join(cluster.directory, 'private');
  writeFileSync(file, 'text-of-a-private-file');
  return file;
}

export const configRows: Rows = {
  'Create, change or delete a mirror': async (tenants) => {
    const { red, ops } = tenants;
    await withPausedMirror(tenants);
    assert.equal(await red.alter(mirrorOf('red.mirror'), paused(tenants)), denied);
    assert.equal(await red.alter(mirrorOf('paused'), { topics: 'payroll' }), denied);
    assert.equal(await red.replace(64, 'paused', {}), denied);
    assert.equal(await red.console.errorOf('PUT', '/mirrors/paused', { isPaused: false }), `403 ${denied}`);
    assert.equal((await describeConfigs(red.kafka, [mirrorOf('paused')]))[0]?.error?.codeName, denied);
    assert.equal(await ops.alter(mirrorOf('paused'), { 'groups.exclude': 'blue.*' }), 'NONE');
  },

  'Create a topic with `mirror.*` configs': async (tenants) => {
    const { red, admin, cluster } = tenants;
    await withPausedMirror(tenants);
    for (const key of ['mirror.name', 'mirror.source.topic', 'mirror.source.topic.id', 'mirror.topic.state']) {
      for (const validateOnly of [false, true])
        assert.equal(await red.createTopic('red.copy', { [key]: 'paused' }, validateOnly), denied);
    }
    assert.equal(await red.console.errorOf('POST', '/topics', { name: 'red.copy', configs: copy }), `403 ${denied}`);
    const configs = Object.entries(copy).map(([name, value]) => ({ name, value }));
    const path = `/v3/clusters/${cluster.broker(1).broker?.clusterId}/topics`;
    assert.equal((await red.send('POST', path, { topic_name: 'red.copy', configs })).status, 403);
    assert.equal(await admin.createTopic('red.copy', copy), 'NONE');
  },

  'Set or delete a topic’s `mirror.*` configs, including by omitting them from AlterConfigs': async (tenants) => {
    const { red, admin, settle } = tenants;
    await withPausedMirror(tenants);
    assert.deepEqual([await red.createTopic('red.plain'), await admin.createTopic('red.copied', copy)], ['NONE', 'NONE']);
    await settle();
    const attempts = [
      await red.alter(topicOf('red.plain'), copy),
      await red.replace(2, 'red.plain', copy),
      await red.alter(topicOf('red.copied'), { 'mirror.source.topic': 'salaries' }),
      await red.alter(topicOf('red.copied'), { 'mirror.topic.state': 'promoting' }),
      await red.alter(topicOf('red.copied'), { 'mirror.name': null }),
      await red.replace(2, 'red.copied', { 'retention.ms': '1000' }),
      await red.replace(2, 'red.copied', { ...copy, 'mirror.source.topic': 'salaries' }),
    ];
    for (const operation of ['append', 'subtract'] as const) {
      const { error } = await alterConfigs(red.kafka, topicOf('red.copied'), [
        { key: 'mirror.source.topic', operation, value: 'x' },
      ]);
      attempts.push(error?.codeName ?? 'NONE');
    }
    assert.deepEqual(new Set(attempts), new Set([denied]));
    assert.equal(await red.console.errorOf('PATCH', '/topics/red.plain/config', { set: copy }), `403 ${denied}`);
    assert.equal(await red.console.errorOf('PATCH', '/topics/red.copied/config', { reset: ['mirror.name'] }), `403 ${denied}`);
    assert.equal(
      await red.replace(2, 'red.copied', { ...copy, 'min.insync.replicas': '1' }),
      'NONE',
      'unchanged values may be repeated',
    );
    assert.equal(await admin.alter(topicOf('red.copied'), { 'mirror.topic.state': 'finishing' }), 'NONE');
  },

  'Show, promote or delete a mirror with `jackdaw mirror`, or promote it in the console': async (tenants) => {
    const { ops, admin, cluster, grant, revoke } = tenants;
    assert.equal(await ops.alter(mirrorOf('partial'), paused(tenants)), 'NONE');
    const names = ['partial.a', 'partial.b'];
    for (const name of names) assert.equal(await admin.createTopic(name, { ...copy, 'mirror.name': 'partial' }), 'NONE');
    const listed = async ({ kafka }: typeof ops): Promise<string[]> =>
      (await describeMirrors(kafka, { mirror: 'partial' })).flatMap(({ topics }) => topics.map(({ topic }) => topic));
    await cluster.waitFor('the topics', async () => (await listed(admin)).length === 2);
    await assert.rejects(listed(ops), { codeName: 'CLUSTER_AUTHORIZATION_FAILED' });
    const acls = [
      allow('ops', 'DESCRIBE', 'CLUSTER:kafka-cluster'),
      allow('ops', 'DESCRIBE', 'TOPIC:partial.a'),
      allow('ops', 'ALTER_CONFIGS', 'TOPIC:partial.a'),
    ];
    await grant(...acls);
    assert.deepEqual(await listed(ops), names);
    assert.equal(
      await ops.console.errorOf('POST', '/mirrors/partial/promote', { isNow: true }),
      '403 TOPIC_AUTHORIZATION_FAILED',
    );
    await revoke(...acls);
  },

  'Read a mirror’s source with `jackdaw mirror verify`': async (tenants) => {
    const { red, ops, admin, settle, grant, revoke } = tenants;
    await withPausedMirror(tenants);
    assert.equal(await admin.createTopic('red.verified', copy), 'NONE');
    await settle();
    const query = { mirror: 'paused', timeoutMs: 1_000 };
    const fetch = { ...query, topic: 'red.verified', partition: 0, offset: 0, isReadCommitted: false, maxBytes: 1 };
    await assert.rejects(describeMirrorSource(red.kafka, 'topics', query), { codeName: denied });
    await assert.rejects(fetchMirrorSource(red.kafka, fetch), { codeName: denied });
    await assert.doesNotReject(describeMirrorSource(ops.kafka, 'topics', query));
    await assert.rejects(fetchMirrorSource(ops.kafka, fetch), { codeName: 'TOPIC_AUTHORIZATION_FAILED' });
    const read = allow('ops', 'READ', 'TOPIC:red.*');
    await grant(read);
    await assert.doesNotReject(fetchMirrorSource(ops.kafka, fetch));
    await assert.rejects(fetchMirrorSource(ops.kafka, { ...fetch, topic: 'red.other' }), { codeName: 'INVALID_REQUEST' });
    await revoke(read);
  },

  'Make a mirror copy ACLs, or change the source, prefix or ACL scope of such a mirror': async (tenants) => {
    const { ops, grant, revoke } = tenants;
    const syncing = { ...paused(tenants), 'acl.sync.enable': ' True' };
    assert.equal(await ops.alter(mirrorOf('acls'), syncing), denied);
    assert.equal(await ops.replace(64, 'acls', syncing), denied);
    const alterCluster = allow('ops', 'ALTER', 'CLUSTER:kafka-cluster');
    await grant(alterCluster);
    assert.equal(await ops.alter(mirrorOf('acls'), syncing), 'NONE');
    await revoke(alterCluster);
    assert.equal(await ops.alter(mirrorOf('acls'), { 'bootstrap.servers': tenants.cluster.broker(2).address }), denied);
    for (const prefix of ['pay', null]) assert.equal(await ops.alter(mirrorOf('acls'), { prefix }), denied);
    assert.equal(await ops.alter(mirrorOf('acls'), { 'acl.sync.scope': 'selected' }), denied);
    assert.equal(await ops.alter(mirrorOf('acls'), { 'mirror.state': 'paused' }), 'NONE');
    assert.equal(await ops.alter(mirrorOf('acls'), { 'acl.sync.enable': null }), 'NONE');
  },

  'Send a mirror’s stored password to another server': async (tenants) => {
    const { admin, ops, cluster } = tenants;
    const login = {
      'security.protocol': 'SASL_SSL',
      'sasl.mechanism': 'SCRAM-SHA-512',
      'sasl.username': 'u',
      'sasl.password': 'p',
    };
    assert.equal(await admin.alter(mirrorOf('login'), { ...paused(tenants), ...login }), 'NONE');
    const elsewhere = { 'bootstrap.servers': cluster.broker(2).address };
    for (const change of [elsewhere, { 'sasl.mechanism': null }, { 'security.protocol': 'SASL_PLAINTEXT' }]) {
      assert.equal(await ops.alter(mirrorOf('login'), change), 'INVALID_CONFIG');
    }
    const append = { key: 'bootstrap.servers', operation: 'append', value: cluster.broker(2).address } as const;
    assert.match(
      (await alterConfigs(ops.kafka, mirrorOf('login'), [append])).error?.message ?? '',
      /set or delete sasl\.password/,
    );
    assert.equal(await ops.alter(mirrorOf('login'), { ...elsewhere, 'sasl.password': 'p' }), 'NONE');
  },

  'Open the token URL or token file of a mirror': async (tenants) => {
    const { admin } = tenants;
    const file = pathToFileURL(privateFile(tenants)).href;
    for (const url of [file, ` ${file}`, `${allowedTokenUrl}/../other`, `${allowedTokenUrl}?x`]) {
      assert.equal(await admin.alter(mirrorOf('tokens'), { ...paused(tenants), [tokenUrlKey]: url }), 'INVALID_CONFIG', url);
      assert.equal(await admin.replace(64, 'tokens', { ...paused(tenants), [tokenUrlKey]: url }), 'INVALID_CONFIG', url);
    }
    assert.equal(await admin.alter(mirrorOf('tokens'), { ...paused(tenants), [tokenUrlKey]: allowedTokenUrl }), 'NONE');
  },

  'Open a key store, a JAAS file or a JWKS URL': async (tenants) => {
    const { admin } = tenants;
    const file = privateFile(tenants);
    const keys = ['ssl.keystore.location', 'ssl.truststore.location', 'jackdaw.jaas.file', 'sasl.oauthbearer.jwks.endpoint.url'];
    for (const key of [...keys, 'jackdaw.mirror.allowed.urls']) {
      assert.equal(await admin.alter(mirrorOf('files'), { ...paused(tenants), [key]: file }), 'INVALID_CONFIG', key);
      for (const name of [key, `listener.name.sasl_ssl.${key}`]) {
        for (const broker of ['', '1'])
          assert.equal(await admin.alter({ type: 'broker', name: broker }, { [name]: file }), 'INVALID_REQUEST', name);
      }
    }
  },

  'Resolve a `${provider:…}` reference': async (tenants) => {
    const { admin, red, settle } = tenants;
    const reference = `\${file:${privateFile(tenants)}}`;
    const broker = { type: 'broker', name: '1' } as const;
    assert.equal(await admin.alter(broker, { 'listener.name.sasl_ssl.ssl.key.password': reference }), 'INVALID_REQUEST');
    assert.equal(await admin.alter(broker, { 'config.providers.file.class': 'FileConfigProvider' }), 'INVALID_REQUEST');
    assert.equal(await red.createTopic('red.reference', { 'jackdaw.schedule.dead.letter.topic': reference }), 'NONE');
    assert.equal(await admin.alter(mirrorOf('reference'), { ...paused(tenants), 'sasl.username': reference }), 'NONE');
    await settle();
    for (const { entries } of await describeConfigs(admin.kafka, [topicOf('red.reference'), mirrorOf('reference')])) {
      assert.ok(
        entries.some(({ value }) => value === reference),
        'the reference stays text',
      );
    }
  },
};
