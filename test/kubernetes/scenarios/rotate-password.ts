/** Rotates the password with which brokers authenticate each other, in the manual's steps. */
import assert from 'node:assert/strict';
import { topics, type Trial } from '../trial.ts';

export async function rotatePassword(trial: Trial): Promise<void> {
  const { release } = trial;
  await release.install({ topics });
  await trial.writeTo({ login: ['admin', await release.generatedPassword('admin')] });
  await trial.online('upgrade and roll back without a change', async () => {
    const before = await release.fingerprint();
    await release.upgrade({});
    await release.rollback(1);
    assert.equal(await release.fingerprint(), before);
  });

  await release.createSecret('other', { 'admin-password': 'first', 'broker-password': 'second' });
  await trial.rejected('switch to another broker password', /same broker-password/, () =>
    release.startUpgrade({ auth: { existingSecret: 'other' } }),
  );

  await release.createSecret('partial', { 'broker-password': await release.generatedPassword('broker') });
  await trial.rejected('switch to a secret without a key', /has no admin-password/, () =>
    release.startUpgrade({ auth: { existingSecret: 'partial' } }),
  );

  const patch = (change: object): Promise<string> =>
    release.kubectl('patch', 'secret', `${release.name}-logins`, '-p', JSON.stringify(change));
  await trial.online('rotate the broker password', async () => {
    await patch({
      stringData: { 'broker-password': 'n"e\\w', 'previous-broker-password': await release.generatedPassword('broker') },
    });
    await release.restart();
    await patch({ data: { 'previous-broker-password': null } });
    await release.restart();
    await release.jackdaw('user', 'password', 'broker', '--password-file', '/run/secrets/jackdaw/logins/broker-password');
  });
  await trial.rejected('roll back to the old password', /outdated passwords/, () => release.tryRollback(1));
  await trial.online('upgrade after the rotation', async () => {
    await release.upgrade({});
    await release.jackdaw('--profile', 'broker', 'user', 'list');
  });
}
