/** Tests the error of a `jackdaw produce` that the user is not authorized for. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setPassword } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { jackdaw } from './jackdaw-process.ts';

test('a denied produce names the topic and the operation, and its hint grants the access', async (t) => {
  const cluster = await startCluster({
    secure: true,
    topics: ['orders', 'payments'],
    config: { 'authorizer.class.name': 'StandardAuthorizer' },
  });
  t.after(() => cluster.stop());
  const login = cluster.login ?? assert.fail();
  await setPassword(await cluster.client(), 'anna', { password: 'secret', mechanisms: [login.mechanism], iterations: 4_096 });
  const commandAs = (user: string, password: string) => {
    const jaas = `org.apache.kafka.common.security.scram.ScramLoginModule required username="${user}" password="${password}";`;
    const properties = Object.entries({ ...login.properties, 'sasl.jaas.config': jaas });
    const file = join(cluster.directory, `${user}.properties`);
    writeFileSync(file, properties.map(([key, value]) => `${key}=${value.replaceAll('\n', '\\n')}\n`).join(''));
    return (line: string) => jackdaw([...line.split(' '), '-b', cluster.bootstrapServers, '--command-config', file]);
  };
  const [admin, anna] = [commandAs(login.username, login.password), commandAs('anna', 'secret')];
  assert.equal((await admin('acl allow anna read --topic orders --topic payments')).code, 0);

  // Anna can write to no topic at first, so InitProducerId fails. For the second topic, the Produce request fails.
  for (const topic of ['orders', 'payments']) {
    const { code, stderr } = await anna(`produce ${topic} --value x`);
    assert.equal(code, 1);
    assert.match(stderr, new RegExp(`not authorized to write to topic "${topic}"`));
    const remedy = /^hint: an administrator can allow it with: (.+)$/m.exec(stderr)?.[1] ?? assert.fail(stderr);
    assert.equal((await admin(remedy.replace('USER', 'anna'))).code, 0);
    assert.equal((await anna(`produce ${topic} --value x`)).code, 0);
    assert.deepEqual(await cluster.values(topic), ['x']);
  }
});
