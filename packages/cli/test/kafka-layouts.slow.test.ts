/** Starts brokers with the variables of Compose files for Kafka. A layout must work, or name the lines that make it work. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { brokerCommand, makeDirectory, TestProcess, until } from '@jackdaw/harness';
import { issueCertificate } from '@jackdaw/pki';
import { freePorts } from '@jackdaw/testing';
import { jackdaw } from './warm-jackdaw.ts';

type Env = Record<string, string>;

const served = /Kafka Server started/;
const namesVoters = /KAFKA_CONTROLLER_QUORUM_VOTERS=1@/;

function start(context: TestContext, variables: Env): TestProcess {
  const image = { JACKDAW_IMAGE: 'true', JACKDAW_ADMIN_PORT: '-1', JACKDAW_LOG_DIRS: makeDirectory('layout') };
  const node = new TestProcess(brokerCommand({ env: { ...process.env, ...image, ...variables } }));
  context.after(() => node.stop('SIGKILL'));
  return node;
}

function whenLogged(node: TestProcess, pattern: RegExp): Promise<void> {
  return node.whenReady(() => pattern.test(node.output));
}

async function zooKeeperLayout(count: number) {
  const ports = await freePorts(2 * count);
  const brokers = ports.slice(0, count).map((port, i) => ({
    KAFKA_BROKER_ID: String(i + 1),
    KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
    KAFKA_LISTENERS: `PLAINTEXT://127.0.0.1:${port}`,
    JACKDAW_LOG_DIRS: makeDirectory('layout'),
  }));
  const voters = ports.slice(count).map((port, i) => `${i + 1}@127.0.0.1:${port}`);
  return {
    brokers,
    voters: { KAFKA_CONTROLLER_QUORUM_VOTERS: voters.join(',') },
    // The derived controller port of a lone broker is not reserved for the test.
    loneBrokers: brokers.map((env) => ({ ...env, KAFKA_LISTENERS: `${env.KAFKA_LISTENERS},CONTROLLER://127.0.0.1:0` })),
    run: (command: string) => jackdaw([...command.split(' '), '-b', `127.0.0.1:${ports[0]}`]),
  };
}

test('a lone broker with zookeeper.connect creates its topics, and advises setting the voters', async (context) => {
  const { loneBrokers, run } = await zooKeeperLayout(1);
  const topics = 'orders:3:1, state:1:1:compact,delete,malformed';
  const node = start(context, { ...loneBrokers[0], JACKDAW_ADMIN_PORT: '0', KAFKA_CREATE_TOPICS: topics });
  await node.whenReady(() => /Kafka Server started\n.*KAFKA_CONTROLLER_QUORUM_VOTERS.*\n$/.test(node.stderr));
  assert.match((await run('topic describe orders -o kafka')).stdout, /PartitionCount: 3/);
  assert.match((await run('topic describe state -o kafka')).stdout, /cleanup\.policy=compact,delete/);
  assert.match(node.output, /malformed.* is ignored/);
  const health = await run('cluster health --exit-code');
  assert.equal(health.code, 0);
  assert.match(health.stdout, namesVoters);
  assert.match((await run('topic create replicated -r 3')).stderr, namesVoters);
  const adminPort = /admin server on port (\d+)/.exec(node.stderr)?.[1];
  assert.match(await (await fetch(`http://127.0.0.1:${adminPort}/api/v1/overview`)).text(), namesVoters);
});

test('the voters make one cluster of three brokers when the last starts, and a replicated topic is created', async (context) => {
  const { brokers, voters, run } = await zooKeeperLayout(3);
  const first = start(context, { ...brokers[0], ...voters, KAFKA_CREATE_TOPICS: 'orders:1:3' });
  start(context, { ...brokers[1], ...voters });
  await whenLogged(first, /every voter has said that it is empty too\. Start voter 3,/);
  await whenLogged(start(context, { ...brokers[2], ...voters }), served);
  await until('the topic exists', async () =>
    (await run('topic describe orders -o kafka')).stdout.includes('ReplicationFactor: 3'),
  );
  assert.doesNotMatch((await run('cluster health')).stdout + first.output, namesVoters);
});

for (const clusterId of ['', 'shared']) {
  test(`with CLUSTER_ID=${clusterId}, the voters neither merge nor erase brokers that ran alone`, async (context) => {
    const { brokers, loneBrokers, voters } = await zooKeeperLayout(2);
    for (const env of loneBrokers) {
      const node = start(context, { ...env, CLUSTER_ID: clusterId, KAFKA_CREATE_TOPICS: `of${env.KAFKA_BROKER_ID}:1:1` });
      await whenLogged(node, served);
      await node.stop('SIGTERM');
    }
    await whenLogged(start(context, { ...brokers[0], ...voters }), served);
    const { output } = await start(context, { ...brokers[1], ...voters }).whenEnded(60_000);
    assert.match(output, /OTHER_CLUSTER.*on new volumes/s);
    for (const env of brokers) assert.ok(existsSync(join(env.JACKDAW_LOG_DIRS, `of${env.KAFKA_BROKER_ID}-0`)));
  });
}

const validity = { notBefore: new Date(Date.now() - 3_600_000), notAfter: new Date(Date.now() + 3_600_000) };
const authority = issueCertificate({ commonName: 'authority', usage: 'authority', ...validity });
const { key, certificate } = issueCertificate(
  { commonName: 'node', hosts: ['127.0.0.1'], usage: 'both', ...validity },
  authority,
);
const tls = {
  JACKDAW_SSL_KEYSTORE_KEY: key,
  JACKDAW_SSL_KEYSTORE_CERTIFICATE_CHAIN: certificate,
  JACKDAW_SSL_TRUSTSTORE_CERTIFICATES: authority.certificate,
};
const login = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b" user_a="b";';
const securedLinks: readonly (readonly [protocol: string, broker: Env, controller: Env])[] = [
  ['SSL', tls, tls],
  [
    'SASL_PLAINTEXT',
    { KAFKA_LISTENER_NAME_INNER_PLAIN_SASL_JAAS_CONFIG: login },
    { KAFKA_LISTENER_NAME_CONTROLLER_PLAIN_SASL_JAAS_CONFIG: login },
  ],
];

for (const [protocol, brokerCredentials, controllerCredentials] of securedLinks) {
  test(`a ${protocol} broker reports a plaintext controller, and joins once the advice is followed`, async (context) => {
    const [port] = await freePorts(1);
    const voters = { KAFKA_CONTROLLER_QUORUM_VOTERS: `1@127.0.0.1:${port}` };
    const controller = { ...voters, KAFKA_PROCESS_ROLES: 'controller', KAFKA_LISTENERS: `CONTROLLER://127.0.0.1:${port}` };
    const plaintext = start(context, controller);
    const broker = start(context, {
      ...voters,
      ...brokerCredentials,
      KAFKA_NODE_ID: '2',
      KAFKA_PROCESS_ROLES: 'broker',
      KAFKA_LISTENERS: 'INNER://127.0.0.1:0',
      KAFKA_INTER_BROKER_LISTENER_NAME: 'INNER',
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: `INNER:${protocol},CONTROLLER:PLAINTEXT`,
    });
    await whenLogged(broker, new RegExp(`put CONTROLLER:${protocol} in listener.security.protocol.map`));
    await plaintext.stop('SIGKILL');
    assert.doesNotMatch(broker.output, served);
    start(context, { ...controller, ...controllerCredentials, KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: `CONTROLLER:${protocol}` });
    await whenLogged(broker, served);
  });
}
