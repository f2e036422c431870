/** Tests that users and delegation tokens created at runtime can authenticate, and that deleted users cannot. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { Cluster, type ClientOptions, type SaslOptions } from '@jackdaw/client';
import { saltedPassword } from '@jackdaw/client/security';
import {
  alterUserScramCredentialsRequest,
  alterUserScramCredentialsResponse,
  createDelegationTokenRequest,
  createDelegationTokenResponse,
} from '@jackdaw/protocol';
import { authority, startSecured, tlsSettings } from './secured-brokers.ts';

const mechanism = 'SCRAM-SHA-256';
const alterUsers = { request: alterUserScramCredentialsRequest, response: alterUserScramCredentialsResponse };
const createToken = { request: createDelegationTokenRequest, response: createDelegationTokenResponse };

test('a user and a delegation token authenticate with SCRAM, and a deleted user cannot', async (context) => {
  const { bootstrapServers, lines } = await startSecured(context, {
    listeners: 'SASL_SSL://127.0.0.1:0',
    'sasl.enabled.mechanisms': mechanism,
    'sasl.jaas.config': 'org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="first";',
    'delegation.token.secret.key': 'known-to-brokers',
    ...tlsSettings(),
  });
  const login = (sasl: SaslOptions): ClientOptions => {
    return { bootstrapServers, tls: { ca: authority.certificate }, sasl, deadlineMs: 5_000 };
  };
  const admin = await Cluster.connect(login({ mechanism, username: 'admin', password: 'first' }));
  context.after(() => admin.close());

  const salt = randomBytes(16);
  const salted = await saltedPassword(mechanism, 'hers', { salt, iterations: 8_192 });
  const upsertion = { name: 'alice', mechanism: 1, iterations: 8_192, salt, saltedPassword: salted };
  const created = await admin.callAny(alterUsers, { deletions: [], upsertions: [upsertion] });
  assert.deepEqual(
    created.results.map(({ errorCode }) => errorCode),
    [0],
  );
  const alice = login({ mechanism, username: 'alice', password: 'hers' });
  const hers = await Cluster.connect(alice);

  const made = await hers.callAny(createToken, { renewers: [], maxLifetimeMs: -1 });
  await hers.close();
  assert.equal(made.errorCode, 0);
  const password = Buffer.from(made.hmac).toString('base64');
  const byToken = login({ mechanism, username: made.tokenId, password, isDelegationToken: true });
  const loginsOfAlice = (): number => lines('"user":"alice"').filter((line) => line.includes('"msg":"login"')).length;
  const before = loginsOfAlice();
  await (await Cluster.connect(byToken)).close();
  assert.ok(loginsOfAlice() > before, 'the token speaks for alice');

  const removed = await admin.callAny(alterUsers, { deletions: [{ name: 'alice', mechanism: 1 }], upsertions: [] });
  assert.deepEqual(
    removed.results.map(({ errorCode }) => errorCode),
    [0],
  );
  await assert.rejects(Cluster.connect(alice), /Authentication failed/);
});
