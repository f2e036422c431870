/** Tests `jackdaw user import` against a cluster with authentication and an authorizer. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, importUsers, listUsers, setPassword } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { jackdaw } from '../jackdaw-process.ts';
import { credentialOf, directoryFor, user, writeSnapshot } from './metadata-files.ts';

test('imported users authenticate with their passwords, and overwrite existing users only with --replace', async (context) => {
  const directory = directoryFor(context);
  const cluster = await startCluster({ secure: true, config: { 'authorizer.class.name': 'StandardAuthorizer' } });
  context.after(() => cluster.stop());
  const { login, bootstrapServers } = cluster;
  assert.ok(login !== null);
  const logIn = async (username: string, password: string): Promise<Cluster> => {
    const sasl = { mechanism: login.mechanism, username, password };
    const client = await Cluster.connect({ bootstrapServers, tls: { ca: login.ca }, sasl });
    context.after(() => client.close());
    return client;
  };
  const properties = join(directory, 'client.properties');
  const lines = Object.entries(login.properties).map(([key, value]) => `${key}=${value.replaceAll('\n', '\\n')}\n`);
  writeFileSync(properties, lines.join(''));
  const admin = await logIn(login.username, login.password);
  await setPassword(admin, 'bob', { password: 'of here', mechanisms: [login.mechanism], iterations: 4_096 });
  const [hers, his] = [credentialOf('hers'), credentialOf('his')];
  const file = writeSnapshot(directory, 9, [user('alice', hers), user('bob', his), user('weak', { ...his, iterations: 1 })]);
  const secrets = [hers, his].flatMap(({ salt, storedKey, serverKey }) => [salt, storedKey, serverKey]);
  const run = async (...words: string[]): Promise<string> => {
    const place = ['-b', bootstrapServers, '--command-config', properties];
    const { code, stdout, stderr } = await jackdaw(['user', 'import', file, ...words, ...place]);
    for (const encoding of ['hex', 'base64', 'latin1'] as const) {
      assert.ok(secrets.every((secret) => !(stdout + stderr).includes(secret.toString(encoding))));
    }
    return `${stdout}${stderr}exit ${code}`;
  };

  assert.match(
    await run('--dry-run'),
    /alice +SCRAM-SHA-512 +would be created\nbob .* not replaced\n.*weak: the iteration count is 1,/s,
  );
  assert.deepEqual(await listUsers(admin, ['alice']), []);
  assert.match(
    await run('--exclude', 'weak'),
    /alice +SCRAM-SHA-512 +created\n.*use --replace to overwrite them with Kafka's\nexit 0/s,
  );
  const alice = await logIn('alice', 'hers');
  await logIn('bob', 'of here');
  await assert.rejects(logIn('bob', 'his'), /Authentication failed/);
  await assert.rejects(importUsers(alice, [{ name: 'bob', credentials: [hers] }], { replaces: true }), {
    codeName: 'CLUSTER_AUTHORIZATION_FAILED',
  });

  assert.match(await run('--replace', '-o', 'json'), /"same".*"replaced".*"UNACCEPTABLE_CREDENTIAL".*exit 4/s);
  await logIn('bob', 'his');
  await assert.rejects(logIn('bob', 'of here'), /Authentication failed/);
  assert.match(await run('--only', 'nobody'), /match none of the 3 user.*exit 1/s);

  const many = Array.from({ length: 1_500 }, (_, i) => ({ name: `app-${i}`, credentials: [hers] }));
  assert.equal((await importUsers(admin, many)).filter(({ outcome }) => outcome === 'created').length, many.length);
  await logIn('app-1499', 'hers');
});
