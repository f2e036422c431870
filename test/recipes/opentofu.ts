/**
 * Checks the OpenTofu recipe without its provider, which is in neither conda-forge nor Debian. OpenTofu parses the file, and
 * kafkajs makes the changes that the page describes, as the recipe's user on a secured cluster.
 */
import assert from 'node:assert/strict';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { jackdawBin, makeDirectory } from '@jackdaw/harness';
import { startCluster } from '@jackdaw/testing';
import kafkajs, { type AclEntry, type Admin } from 'kafkajs';
import { cached } from '../clients/matrix/cache.ts';
import { install } from '../clients/matrix/run-program.ts';
import type { Section } from './section.ts';
import { until, type Workspace } from './workspace.ts';

const { AclOperationTypes, AclPermissionTypes, AclResourceTypes, ConfigResourceTypes, ConfigSource } = kafkajs;
const { Kafka, logLevel, ResourcePatternTypes } = kafkajs;
const tofuVersion = '1.11.5';
const password = 'a password of a test';
const topic = 'orders';
const resource = { type: ConfigResourceTypes.TOPIC, name: topic };

type Configs = Readonly<Record<string, string>>;

export async function followOpenTofu(section: Section, workspace: Workspace): Promise<string> {
  const tofu = await installTofu();
  // The workspace's own brokers require no login.
  const cluster = await startCluster({ brokers: 3, secure: true, config: { 'authorizer.class.name': 'StandardAuthorizer' } });
  const { ca, properties } = cluster.login ?? assert.fail();
  const sasl = { mechanism: 'scram-sha-512', username: 'tofu', password } as const;
  const brokers = cluster.bootstrapServers.split(',');
  const admin = new Kafka({ brokers, ssl: { ca }, sasl, logLevel: logLevel.NOTHING }).admin();
  try {
    const lines = Object.entries(properties).map(([key, value]) => `${key}=${value.replaceAll('\n', '\\n')}\n`);
    workspace.save('admin.properties', lines.join(''));
    const connection = ['-b', cluster.bootstrapServers, '--command-config', 'admin.properties'];
    workspace.provide('jackdaw', [process.execPath, jackdawBin, ...connection]);
    workspace.save('tofu.txt', password);
    for (const words of ['user create', '--topic', '--cluster']) await workspace.run(section.command(words));

    const file = section.block('hcl');
    await workspace.run(`${tofu} fmt -check -diff ${workspace.save('main.tf', file)}`);
    const configs = Object.fromEntries(
      [...file.matchAll(/^ +"(.+)" += "(.+)"$/gm)].map(([, key = '', value = '']) => [key, value]),
    );
    await admin.connect();
    await manageAcls(admin, workspace);
    await manageTopic(admin, workspace, configs);
    return "OpenTofu parsed the file, and kafkajs made its changes as the recipe's user. The provider was not run";
  } finally {
    await admin.disconnect();
    await cluster.stop();
  }
}

async function installTofu(): Promise<string> {
  // A conda prefix cannot be moved into the cache, but the program is one static file.
  const directory = await cached(`opentofu/${tofuVersion}`, async (partial) => {
    const prefix = join(makeDirectory('opentofu'), 'installed');
    await install('OpenTofu', ['micromamba', 'create', '-y', '-q', '-p', prefix, '-c', 'conda-forge', `opentofu=${tofuVersion}`]);
    copyFileSync(join(prefix, 'bin/tofu'), join(partial, 'tofu'));
  });
  return join(directory, 'tofu');
}

async function manageAcls(admin: Admin, workspace: Workspace): Promise<void> {
  const read = {
    principal: 'User:billing',
    host: '*',
    operation: AclOperationTypes.READ,
    permissionType: AclPermissionTypes.ALLOW,
    resourcePatternType: ResourcePatternTypes.LITERAL,
  };
  const acls: AclEntry[] = [
    { ...read, resourceType: AclResourceTypes.TOPIC, resourceName: topic },
    { ...read, resourceType: AclResourceTypes.GROUP, resourceName: 'billing' },
  ];
  const countAcls = async () => (await admin.describeAcls({ ...read, resourceType: AclResourceTypes.ANY })).resources.length;
  await admin.createAcls({ acl: acls });
  await until('the ACLs are listed', async () => (await countAcls()) === acls.length);
  for (const access of ['read --topic orders', 'describe --topic orders', 'read --group billing']) {
    assert.match(await workspace.run(`jackdaw acl test billing ${access}`), / allowed /);
  }
  await admin.deleteAcls({ filters: acls });
  await until('the ACLs are gone', async () => (await countAcls()) === 0);
}

async function manageTopic(admin: Admin, workspace: Workspace, declared: Configs): Promise<void> {
  const entriesOf = (configs: Configs) => Object.entries(configs).map(([name, value]) => ({ name, value }));
  // A plan is empty only if the brokers report exactly the configs that were set.
  const expectConfigs = (expected: Configs) =>
    until('the topic has the expected configs', async () => {
      const { resources } = await admin.describeConfigs({ resources: [resource], includeSynonyms: false });
      const own = resources[0]?.configEntries.filter(({ configSource }) => configSource === ConfigSource.TOPIC_CONFIG) ?? [];
      assert.deepEqual(Object.fromEntries(own.map(({ configName, configValue }) => [configName, configValue])), expected);
      return true;
    });
  const apply = async (configs: Configs): Promise<void> => {
    await admin.alterConfigs({ validateOnly: false, resources: [{ ...resource, configEntries: entriesOf(configs) }] });
    await expectConfigs(configs);
  };

  await admin.createTopics({ topics: [{ topic, numPartitions: 3, replicationFactor: 3, configEntries: entriesOf(declared) }] });
  await expectConfigs(declared);
  await workspace.run('echo kept | jackdaw produce orders');
  await workspace.run('jackdaw topic config set orders max.message.bytes=2000000');
  await expectConfigs({ ...declared, 'max.message.bytes': '2000000' });
  await apply(declared);
  await apply({ ...declared, 'retention.ms': '1209600000' });
  await admin.createPartitions({ topicPartitions: [{ topic, count: 6 }] });
  await until('six partitions', async () => (await admin.fetchTopicOffsets(topic)).length === 6);

  await assert.rejects(apply(declared), { type: 'POLICY_VIOLATION' }, 'a shorter retention');
  await assert.rejects(admin.deleteTopics({ topics: [topic] }), { type: 'POLICY_VIOLATION' });
  assert.deepEqual(await workspace.consume('jackdaw consume orders --from-beginning --exit'), ['kept']);
  await apply({ ...declared, 'retention.ms': '1209600000', 'jackdaw.protected': 'false' });
  await admin.deleteTopics({ topics: [topic] });
  await until('the topic is gone', async () => !(await admin.listTopics()).includes(topic));
}
