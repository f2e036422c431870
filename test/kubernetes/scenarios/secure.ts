/** Moves a running cluster from PLAINTEXT to SASL_SSL in the manual's steps, and then reinstalls it on its volumes. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { topic } from '../load.ts';
import { withoutLogins } from '../release.ts';
import { topics, type Trial } from '../trial.ts';

export async function secure(trial: Trial): Promise<void> {
  const { release } = trial;
  const config = { 'schema.registry.port': 8081 };
  await release.install({ topics, config, ...withoutLogins });
  await trial.writeTo();
  // After a deletion, brokers no longer import admin from their config.
  await release.kubectl('exec', `${release.name}-0`, '--', 'sh', '-c', 'jackdaw user create old --password-file /etc/hostname');
  await release.jackdaw('user', 'delete', 'old', '--yes');

  const authority = await release.createTlsSecret('certificate');
  const login = ['billing', 'billing-password'] as const;
  await release.createSecret('billing', { password: login[1] });
  const tls = { secretName: 'certificate' };
  const users = [
    {
      name: login[0],
      passwordSecret: { name: 'billing', key: 'password' },
      produce: [topic],
      consume: [{ topic, group: 'any' }],
    },
  ];

  await release.createTlsSecret('pods-only', { hasServiceName: false });
  await trial.rejected("use a certificate without the service's name", /certificate .* is not valid for/, () =>
    release.startUpgrade({ listeners: { extra: { protocol: 'SASL_SSL' } }, tls: { secretName: 'pods-only' } }),
  );
  await trial.online('add a SASL_SSL listener', async () => {
    await release.upgrade({ listeners: { extra: { protocol: 'SASL_SSL' } }, tls, users });
    await trial.writeTo({ port: 9094, login, authority });
  });
  await trial.online('require SASL_SSL', async () => {
    await release.upgrade({ listeners: { client: { protocol: 'SASL_SSL' } } });
    await trial.writeTo({ login, authority });
  });
  await assert.rejects(release.jackdaw('topic', 'list', '-X', 'security.protocol=PLAINTEXT', '--timeout', '3s'), /TLS|closed/);
  const admin = `admin:${await release.generatedPassword('admin')}`;
  assert.equal(await statusOf(`https://${release.host}:8081/subjects`, authority, admin), 200);
  assert.equal(await statusOf(`https://${release.host}:8081/subjects`, authority, null), 401);

  await trial.rejected('roll back to PLAINTEXT', /from certificates to none/, () => release.tryRollback(1));
  await trial.rejected('switch to SSL, which has neither logins nor ACLs', /requires logins/, () =>
    release.startUpgrade({ listeners: { client: { protocol: 'SSL' } }, users: [] }),
  );
  const otherAuthority = await release.createTlsSecret('other');
  await trial.rejected('switch to another CA', /different CAs/, () => release.startUpgrade({ tls: { secretName: 'other' } }));
  const bothAuthorities = JSON.stringify({ stringData: { 'ca.crt': authority + otherAuthority } });
  await release.kubectl('patch', 'secret', 'other', '-p', bothAuthorities);
  await trial.rejected('switch to a CA that only the new secret has', /different CAs/, () =>
    release.startUpgrade({ tls: { secretName: 'other' } }),
  );
  await trial.online('remove the extra listener', () => release.upgrade({ listeners: { extra: { protocol: '' } } }));

  await trial.withDowntime('uninstall and reinstall', async () => {
    await release.uninstall();
    await release.install({ topics, config, tls, users });
  });

  await trial.online("upgrade after changing admin's password", async () => {
    await release.jackdaw('user', 'password', 'admin', '--password-file', '/etc/hostname');
    await release.startUpgrade({ topics: [...topics, { name: 'later' }] });
    assert.match(await release.jackdaw('--profile', 'broker', 'topic', 'list'), /later/);
    await release.helm('test');
  });
  await trial.online("reset admin's password", async () => {
    await assert.rejects(release.jackdaw('user', 'list'), /SASL_AUTHENTICATION_FAILED/);
    const file = '/run/secrets/jackdaw/logins/admin-password';
    await release.jackdaw('server', 'reset-password', 'admin', '--data-dir', '/var/lib/jackdaw', '--password-file', file);
    await release.awaitRollout();
  });
}

async function statusOf(url: string, ca: string, auth: string | null): Promise<number | undefined> {
  const [response] = (await once(get(url, { ca, auth }), 'response')) as [IncomingMessage];
  return response.resume().statusCode;
}
