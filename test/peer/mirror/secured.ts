/**
 * Migrates running applications from an Apache Kafka cluster that requires SASL_SSL and ACLs, and keeps records for a year by a
 * broker config. A broker of each cluster is killed during the promotion.
 *
 * A Kafka Streams application (a streams group, exactly once) and a Kafka Connect worker are killed at the source and restarted
 * on Jackdaw without any local state. Every word must be counted once, and every line copied once. A share group must
 * keep its configs and continue where it stopped, and the schemas must keep their ids. No command may need an override.
 *
 *   node dist/test/peer/mirror/secured.js
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  alterConfigs,
  alterQuotas,
  createAcls,
  describeConfigs,
  describeMirrors,
  fetchShareOffsets,
  listAcls,
  listGroups,
  Producer,
  setPassword,
  ShareConsumer,
  type Acl,
  type Cluster,
} from '@jackdaw/client';
import { schemasTopic } from '@jackdaw/protocol';
import { issueCertificate } from '@jackdaw/pki';
import { installJava, kafkaVersion } from '../java.ts';
import { MissingProgramError } from '../missing-program.ts';
import type { RunningSide } from '../responses/clusters.ts';
import { ConnectWorker, WordCount } from './applications.ts';
import { createAtSource, runCommand, setStage, until, type Stage } from './stage.ts';
import { killOnBothSides } from './troubles.ts';

const skippedCode = 77;
const dayMs = 86_400_000;

const validity = { notBefore: new Date(Date.now() - dayMs), notAfter: new Date(Date.now() + dayMs) };
const authority = issueCertificate({ commonName: 'test authority', usage: 'authority', ...validity });
const server = issueCertificate({ commonName: 'kafka', hosts: ['127.0.0.1'], usage: 'both', ...validity }, authority);
const inOneLine = (pem: string): string => pem.replaceAll('\n', '\\n');

// The applications and this program use the plaintext listener, as a super user. Only the mirror uses SASL_SSL.
const sourceSettings = {
  'log.retention.hours': '8760',
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
  'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL',
  'sasl.enabled.mechanisms': 'PLAIN',
  'listener.name.sasl_ssl.plain.sasl.jaas.config':
    'org.apache.kafka.common.security.plain.PlainLoginModule required user_mirror="secret";',
  'ssl.keystore.type': 'PEM',
  'ssl.keystore.key': inOneLine(server.key),
  'ssl.keystore.certificate.chain': inOneLine(server.certificate),
};
const targetSettings = [
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:ANONYMOUS;User:admin',
];

const mail = ['first', 'second', 'still waiting'];
/** No member ever joins the second. */
const shareGroups = ['mailers', 'auditors'];
const shareConfigs = { 'share.auto.offset.reset': 'earliest', 'share.isolation.level': 'read_committed' };

const running: RunningSide[] = [];
try {
  installJava();
  await migrate(await setStage(running, { version: kafkaVersion, hasKills: true, sourceSettings, targetSettings }));
  console.log('the migration is complete');
  process.exitCode = 0;
} catch (error) {
  if (!(error instanceof MissingProgramError)) throw error;
  console.error(`SKIPPED: ${error.message}; ${error.hint}`);
  process.exitCode = skippedCode;
} finally {
  for (const { stop } of running.toReversed()) await stop();
}

async function migrate(stage: Stage): Promise<void> {
  const { from, to } = stage;
  await secureSource(stage);
  await writeHistory(stage);
  await writeSchema(stage);
  await startShareGroup(stage);
  const [words, connect] = [await WordCount.prepare(stage), await ConnectWorker.prepare(stage)];
  await Promise.all([words.run(from, stage.kafkaAddress, 'streams'), connect.run(from, stage.kafkaAddress)]);
  assert.equal((await listGroups(from)).find(({ groupId }) => groupId === 'words')?.type, 'streams');

  await runCommand(stage, 'jackdaw mirror create kafka --source kafka.properties --dry-run');
  await runCommand(stage, 'jackdaw mirror create kafka --source kafka.properties --acls --quotas');
  await Promise.all([words.work(from), connect.work(from)]);
  await Promise.all([words.kill(from), connect.kill()]);
  await runCommand(stage, 'jackdaw mirror status kafka');

  const promotion = runCommand(stage, 'jackdaw mirror promote kafka --timeout 3m');
  const hasBegun = async (): Promise<boolean> =>
    (await describeMirrors(to)).some(
      ({ topics, promoted }) => promoted.length > 0 || topics.some(({ state }) => state !== 'mirroring'),
    );
  await Promise.race([promotion, until('the promotion', hasBegun)]);
  // Broker 1 coordinates the mirror, and is Kafka's only voter.
  await Promise.all([promotion, killOnBothSides(stage, 2, 1)]);
  await runCommand(stage, 'jackdaw mirror verify kafka --deep');
  await runCommand(stage, 'jackdaw mirror delete kafka');

  const [history] = await describeConfigs(to, [{ type: 'topic', name: 'history' }], { keys: ['retention.ms'] });
  assert.equal(history?.entries[0]?.value, String(365 * dayMs));
  assert.deepEqual(await aclsOf(to), await aclsOf(from));
  await checkShareGroup(stage);
  await setPassword(to, 'admin', { password: 'secret', mechanisms: ['SCRAM-SHA-512'], iterations: 4096 });
  const options = `--schema-registry http://admin:secret@${stage.registryAddress} -o json`;
  assert.match(await runCommand(stage, `jackdaw schema get history-value ${options}`), /"id": 7\b/);
  writeFileSync(join(stage.directory, 'note.avsc'), '"int"');
  assert.match(await runCommand(stage, `jackdaw schema register notes-value note.avsc ${options}`), /"id": 10000001\b/);
  await Promise.all([words.run(to, stage.jackdawAddress, 'streams'), connect.run(to, stage.jackdawAddress)]);
  await Promise.all([words.expectExact(stage.jackdawAddress), connect.expectExact(to)]);
  assert.deepEqual(stage.jackdaw.crashes, []);
}

/** Grants the mirror's user what the manual lists, and adds an ACL and a quota of an application. */
async function secureSource({ from, kafka, directory }: Stage): Promise<void> {
  const allow = (user: string, operation: Acl['operation'], resourceType: Acl['resourceType'], resourceName = '*'): Acl => ({
    principal: `User:${user}`,
    operation,
    resourceType,
    resourceName,
    patternType: 'LITERAL',
    host: '*',
    permission: 'ALLOW',
  });
  const outcomes = await createAcls(from, [
    allow('mirror', 'READ', 'TOPIC'),
    allow('mirror', 'DESCRIBE_CONFIGS', 'TOPIC'),
    allow('mirror', 'DESCRIBE', 'GROUP'),
    allow('mirror', 'DESCRIBE_CONFIGS', 'GROUP'),
    allow('mirror', 'DESCRIBE', 'CLUSTER', 'kafka-cluster'),
    allow('mirror', 'DESCRIBE_CONFIGS', 'CLUSTER', 'kafka-cluster'),
    allow('auditor', 'READ', 'TOPIC', 'history'),
  ]);
  for (const { error } of [...outcomes, await alterQuotas(from, { user: 'auditor' }, { consumer_byte_rate: 1e6 })])
    assert.ifError(error);
  writeFileSync(join(directory, 'ca.pem'), authority.certificate);
  const properties = [
    `bootstrap.servers=${kafka.securedPorts.map((port) => `127.0.0.1:${port}`).join(',')}`,
    'security.protocol=SASL_SSL',
    'sasl.mechanism=PLAIN',
    'sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="mirror" password="secret";',
    'ssl.truststore.type=PEM',
    'ssl.truststore.location=ca.pem',
  ];
  writeFileSync(join(directory, 'kafka.properties'), `${properties.join('\n')}\n`);
}

/** Writes records that are older than Jackdaw's default retention. */
async function writeHistory(stage: Stage): Promise<void> {
  await createAtSource(stage, { name: 'history', partitions: 2 });
  const producer = new Producer(stage.from);
  const timestamp = Date.now() - 30 * dayMs;
  await Promise.all(Array.from({ length: 1_000 }, (_, i) => producer.send({ topic: 'history', value: String(i), timestamp })));
  await producer.close();
}

/** Writes a schema as Confluent's registry does. */
async function writeSchema(stage: Stage): Promise<void> {
  await createAtSource(stage, { name: schemasTopic, partitions: 1, configs: { 'cleanup.policy': 'compact' } });
  const version = { subject: 'history-value', version: 1 };
  const producer = new Producer(stage.from);
  await producer.send({
    topic: schemasTopic,
    key: JSON.stringify({ keytype: 'SCHEMA', ...version, magic: 1 }),
    value: JSON.stringify({ ...version, id: 7, schema: '"string"', deleted: false }),
  });
  await producer.close();
}

/** Leaves a share group that has processed all but the last record. */
async function startShareGroup(stage: Stage): Promise<void> {
  const { from } = stage;
  await createAtSource(stage, { name: 'mail', partitions: 1 });
  const changes = Object.entries(shareConfigs).map(([key, value]) => ({ key, value, operation: 'set' as const }));
  for (const name of shareGroups) assert.ifError((await alterConfigs(from, { type: 'group', name }, changes)).error);
  const producer = new Producer(from);
  for (const value of mail) {
    await producer.send({ topic: 'mail', value });
    if (value !== mail.at(-1)) assert.deepEqual(await takeMail(from), [value]);
  }
  await producer.close();
}

async function checkShareGroup({ from, to }: Stage): Promise<void> {
  for (const groupId of shareGroups) {
    const [group] = await describeConfigs(to, [{ type: 'group', name: groupId }], { keys: Object.keys(shareConfigs) });
    const overrides = group?.entries.filter(({ source }) => source === 'group') ?? [];
    assert.deepEqual(Object.fromEntries(overrides.map(({ name, value }) => [name, value])), shareConfigs);
  }
  // The start offset that Kafka reports lags behind the group's last acknowledgement.
  const startOffset = (await fetchShareOffsets(from, 'mailers'))[0]?.startOffset ?? 0;
  assert.ok(startOffset > 0);
  assert.deepEqual(await takeMail(to), mail.slice(startOffset));
}

async function takeMail(cluster: Cluster): Promise<string[]> {
  const consumer = new ShareConsumer(cluster, { groupId: 'mailers', topics: ['mail'] });
  try {
    const records = await consumer.poll(120_000);
    assert.deepEqual(await consumer.acknowledge(records, 'accept'), []);
    return records.map(({ value }) => Buffer.from(value ?? []).toString());
  } finally {
    await consumer.close();
  }
}

async function aclsOf(cluster: Cluster): Promise<string[]> {
  return (await listAcls(cluster)).map((acl) => JSON.stringify(acl)).sort();
}
