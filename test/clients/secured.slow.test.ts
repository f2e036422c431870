/**
 * Tests kafkajs against a cluster with authentication and ACLs: which clients are accepted, and which errors the others get.
 * For each rejection, the broker logs one line with the user, the address and the reason.
 */
import assert from 'node:assert/strict';
import { after, before, test, type TestContext } from 'node:test';
import { saltedPassword } from '@jackdaw/client/security';
import { issueCertificate, type IssuedCertificate } from '@jackdaw/pki';
import { alterUserScramCredentialsRequest, alterUserScramCredentialsResponse } from '@jackdaw/protocol';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import * as kafkajs from 'kafkajs';

const { Kafka, logLevel } = kafkajs.default;
const dayMs = 86_400_000;

let cluster: TestCluster;
before(async () => {
  const config = { 'authorizer.class.name': 'StandardAuthorizer', 'connection.failed.authentication.delay.ms': 10 };
  cluster = await startCluster({ secure: true, topics: ['orders'], config });
  await addUser('alice', 'her-secret');
});
after(() => cluster.stop());

/** Stores SCRAM credentials in the cluster metadata, as kafka-configs does. */
async function addUser(name: string, password: string): Promise<void> {
  const salt = Buffer.from('salt of a test');
  const salted = await saltedPassword('SCRAM-SHA-512', password, { salt, iterations: 4_096 });
  const upsertion = { name, mechanism: 2, iterations: 4_096, salt, saltedPassword: salted };
  const api = { request: alterUserScramCredentialsRequest, response: alterUserScramCredentialsResponse };
  const { results } = await (await cluster.client()).callAny(api, { deletions: [], upsertions: [upsertion] });
  assert.equal(results[0]?.errorCode, 0);
}

interface Attempt {
  readonly at?: TestCluster;
  readonly username?: string;
  readonly password?: string;
  readonly mechanism?: 'plain' | 'scram-sha-512';
  readonly certificate?: IssuedCertificate;
  /** The certificate of the CA that the client trusts. */
  readonly ca?: string;
}

/** Authenticates and produces one record. */
async function write(context: TestContext, attempt: Attempt): Promise<void> {
  const { at = cluster, username = 'alice', password = 'her-secret', mechanism = 'scram-sha-512', certificate } = attempt;
  const { ca = at.login?.ca ?? '' } = attempt;
  const shown = certificate === undefined ? {} : { key: certificate.key, cert: certificate.certificate };
  const kafka = new Kafka({
    brokers: at.bootstrapServers.split(','),
    logLevel: logLevel.NOTHING,
    ssl: { ca: [ca], ...shown },
    sasl: { mechanism: mechanism as 'plain', username, password },
    retry: { retries: 0 },
  });
  const producer = kafka.producer({ retry: { retries: 0 } });
  context.after(() => producer.disconnect());
  await producer.connect();
  await producer.send({ topic: 'orders', messages: [{ value: 'one' }] });
}

async function expectLine(of: TestCluster, line: RegExp): Promise<void> {
  await of.waitFor(`a line like ${line.source}`, async () => line.test(of.logs()));
  const found = of
    .logs()
    .split('\n')
    .filter((one) => line.test(one));
  assert.equal(found.length, 1, found.join('\n'));
}

test('the initial user is authorized for everything', async (context) => {
  const { username, password } = cluster.login ?? assert.fail('the cluster has logins');
  await write(context, { username, password });
  assert.deepEqual(await cluster.values('orders'), ['one']);
});

test('a SCRAM user without an ACL gets TOPIC_AUTHORIZATION_FAILED', async (context) => {
  await assert.rejects(write(context, {}), /Not authorized to access topics: \[Topic authorization failed\]/);
  await expectLine(cluster, /denied: User:alice from 127\.0\.0\.1: \w+ on TOPIC orders/);
});

test('a wrong password fails authentication with the same message as in Kafka', async (context) => {
  await assert.rejects(write(context, { password: 'a-guess' }), {
    name: 'KafkaJSSASLAuthenticationError',
    message: /Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA-512/,
  });
  await expectLine(cluster, /authentication failed for alice from 127\.0\.0\.1: wrong password/);
});

test('an unsupported SASL mechanism is rejected, and the enabled ones are logged', async (context) => {
  await assert.rejects(write(context, { mechanism: 'plain' }), { type: 'UNSUPPORTED_SASL_MECHANISM' });
  await expectLine(
    cluster,
    /failed for an unknown user from 127\.0\.0\.1: mechanism PLAIN is not enabled; this listener supports SCRAM-SHA-512/,
  );
});

const dates = (from: number, to: number): { notBefore: Date; notAfter: Date } => {
  return { notBefore: new Date(Date.now() + from * dayMs), notAfter: new Date(Date.now() + to * dayMs) };
};
const authority = issueCertificate({ commonName: 'another', usage: 'authority', ...dates(-9, 9) });

test('an expired client certificate is rejected with a TLS alert', async (context) => {
  const config = {
    'listener.name.sasl_ssl.ssl.client.auth': 'required',
    'listener.name.sasl_ssl.ssl.truststore.certificates': authority.certificate,
  };
  const at = await startCluster({ secure: true, config });
  context.after(() => at.stop());
  const { username = '', password = '' } = at.login ?? {};
  const expired = issueCertificate({ commonName: 'billing', usage: 'client', ...dates(-8, -2) }, authority);
  await assert.rejects(write(context, { at, username, password, certificate: expired }), /alert/);
  await expectLine(
    at,
    /failed for CN=billing from 127\.0\.0\.1: the client's certificate was rejected: it or a CA in its chain has expired/,
  );
});

test('an expired broker certificate is rejected by the client and logged by the broker', async (context) => {
  const own = issueCertificate({ commonName: 'late', hosts: ['127.0.0.1'], usage: 'both', ...dates(-8, -2) }, authority);
  const config = {
    'listener.name.sasl_ssl.ssl.keystore.key': own.key,
    'listener.name.sasl_ssl.ssl.keystore.certificate.chain': own.certificate,
  };
  const at = await startCluster({ secure: true, config });
  context.after(() => at.stop());
  await assert.rejects(write(context, { at, ca: authority.certificate }), /certificate has expired/);
  assert.match(at.logs(), /a certificate of listener SASL_SSL has expired: clients will reject it/);
});
