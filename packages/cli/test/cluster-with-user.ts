/** A secured cluster, with functions that run the CLI as its administrator and as a user who has no ACLs yet. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { setPassword } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { jackdaw } from './warm-jackdaw.ts';

export async function startClusterWithUser(t: TestContext, topics: string[], config: Record<string, number | string> = {}) {
  const cluster = await startCluster({
    secure: true,
    topics,
    config: { 'authorizer.class.name': 'StandardAuthorizer', ...config },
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
  return { cluster, admin: commandAs(login.username, login.password), anna: commandAs('anna', 'secret') };
}
