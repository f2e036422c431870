/** Tests `jackdaw server reset-password` against broker processes. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { deleteUser, listUsers, scramMechanismNames, setPassword, type ScramMechanismName } from '@jackdaw/client';
import { jackdawBin, retryUntil } from '@jackdaw/harness';
import { firstAdminPassword, SaslCluster } from './sasl-cluster.ts';

interface Finished {
  readonly code: number | null;
  readonly output: string;
}

function reset(password: string, ...args: string[]): Promise<Finished> {
  return new Promise((resolve) => {
    const command = [jackdawBin, 'server', 'reset-password', '--password-file', '-', ...args];
    const child = execFile(process.execPath, command, (_error, stdout, stderr) =>
      resolve({ code: child.exitCode, output: stdout + stderr }),
    );
    child.stdin?.end(password);
  });
}

/** Returns the mechanisms with which `admin` can log in to the broker. */
async function acceptedBy(brokers: SaslCluster, id: number, password: string): Promise<ScramMechanismName[]> {
  const accepted: ScramMechanismName[] = [];
  for (const mechanism of scramMechanismNames) {
    const cluster = await brokers
      .connect([id], password, mechanism)
      .catch((error: unknown) => assert.match(String(error), /Authentication failed/));
    if (cluster !== undefined) accepted.push(mechanism);
    await cluster?.close();
  }
  return accepted;
}

function resetFiles(brokers: SaslCluster, id: number): string[] {
  return readdirSync(brokers.quorumDirectory(id)).filter((name) => name.startsWith('password-reset'));
}

test('a password reset on a single node', async (context) => {
  const brokers = await SaslCluster.start(context, 1);
  const config = ['-c', brokers.configFile(1)];

  await context.test('replaces the password for every mechanism, is logged, and leaves no file behind', async () => {
    const { code, output } = await reset('second-password', 'admin', ...config);
    assert.equal(code, 0, output);
    assert.deepEqual(await acceptedBy(brokers, 1, 'second-password'), scramMechanismNames);
    assert.deepEqual(await acceptedBy(brokers, 1, firstAdminPassword), []);
    assert.match(brokers.log(1), /the password of user admin was reset from the data directory/);
    assert.match(brokers.log(1), /"via":"reset-password".*"resource":"admin".*"outcome":"success"/);
    assert.doesNotMatch(brokers.log(1), /second-password/);
    assert.deepEqual(resetFiles(brokers, 1), []);
  });

  await context.test("needs none of the broker's secrets", async () => {
    const keys = [
      'jackdaw.console.oidc.client.secret',
      'ssl.keystore.password',
      'sasl.jaas.config',
      'jackdaw.backup.encryption.key',
    ];
    const sets = keys.flatMap((key) => ['--set', `${key}=\${env:UNSET_SECRET}`]);
    const { code, output } = await reset('second-password', 'admin', ...config, ...sets);
    assert.equal(code, 0, output);
  });

  await context.test('creates a deleted user only if a mechanism is given', async () => {
    const cluster = await brokers.connect([1], 'second-password');
    // The last super user cannot be deleted.
    await setPassword(cluster, 'deputy', { password: 'secret', mechanisms: scramMechanismNames, iterations: 4_096 });
    for (const user of await listUsers(cluster, ['admin'])) await deleteUser(cluster, user);
    await cluster.close();
    assert.match((await reset('third', 'admin', ...config)).output, /user "admin" does not exist\nhint: .*--mechanism/);
    assert.equal((await reset('third', 'admin', ...config, '--mechanism', 'SCRAM-SHA-512', '--iterations', '8192')).code, 0);
    assert.deepEqual(await acceptedBy(brokers, 1, 'third'), ['SCRAM-SHA-512']);
  });

  await context.test('warns if it lowers the iteration count', async () => {
    assert.match((await reset('third', 'admin', ...config)).output, /repeat with --iterations 8192/);
  });

  await context.test('explains a wrong data directory', async () => {
    assert.match((await reset('x', 'admin', '--data-dir', join(brokers.root, 'none'))).output, /NO_METADATA: .* does not exist/);
  });

  await context.test('is withdrawn if the broker is stopped, and an expired or malformed request is discarded', async () => {
    await brokers.stop(1);
    const directory = brokers.quorumDirectory(1);
    const finished = reset('fourth', 'admin', ...config, '--timeout', '3s');
    const isRequest = (name: string): boolean => name.endsWith('.request');
    const path = join(
      directory,
      await retryUntil('the request', async () => resetFiles(brokers, 1).find(isRequest), { timeoutMs: 30_000 }),
    );
    const request = readFileSync(path, 'utf8');
    assert.doesNotMatch(request, /fourth/);
    if (process.platform !== 'win32')
      assert.deepEqual(
        [directory, path].map((one) => statSync(one).mode & 0o077),
        [0, 0],
      );
    const { code, output } = await finished;
    assert.equal(code, 3);
    assert.match(output, /nothing was changed/);
    assert.deepEqual(resetFiles(brokers, 1), []);

    // A command that is killed leaves its request behind.
    writeFileSync(path, request);
    writeFileSync(join(directory, 'password-reset-0.request'), '{"user":"admin"}');
    brokers.launch(1);
    const areDiscarded = async (): Promise<true | undefined> =>
      ['has expired', 'is malformed'].every((text) => brokers.log(1).includes(`reset request that ${text}`)) || undefined;
    await retryUntil('the requests to be discarded', areDiscarded, { timeoutMs: 60_000 });
    assert.deepEqual(resetFiles(brokers, 1), []);
    assert.deepEqual(await acceptedBy(brokers, 1, 'third'), ['SCRAM-SHA-512']);
  });
});

test('a password reset on one of three nodes', async (context) => {
  const brokers = await SaslCluster.start(context, 3);
  const expectEverywhere = async (password: string, oldPassword: string): Promise<void> => {
    for (const id of brokers.ids) {
      const isAccepted = async (): Promise<true | undefined> =>
        (await acceptedBy(brokers, id, password)).length === 2 || undefined;
      await retryUntil(`broker ${id} to accept ${password}`, isAccepted, { timeoutMs: 30_000 });
      assert.deepEqual(await acceptedBy(brokers, id, oldPassword), []);
    }
  };

  await context.test('reaches every broker, whether or not it starts on the controller', async () => {
    let oldPassword = firstAdminPassword;
    for (const id of brokers.ids) {
      const { code, output } = await reset(`from-${id}`, 'admin', '-c', brokers.configFile(id));
      assert.equal(code, 0, output);
      await expectEverywhere(`from-${id}`, oldPassword);
      oldPassword = `from-${id}`;
    }
  });

  await context.test('reaches a broker that was down, and survives a crash of all brokers', async () => {
    await brokers.stop(3);
    assert.equal((await reset('while-down', 'admin', '-c', brokers.configFile(1))).code, 0);
    for (const id of brokers.ids) await brokers.stop(id, 'SIGKILL');
    for (const id of brokers.ids) brokers.launch(id);
    for (const id of brokers.ids) await brokers.whenSettled(id);
    await expectEverywhere('while-down', 'from-3');
  });

  await context.test('fails without a majority of the voters, and does not change the remaining broker', async () => {
    for (const id of [2, 3]) await brokers.stop(id, 'SIGKILL');
    const { code, output } = await reset('no-quorum', 'admin', '-c', brokers.configFile(1), '--timeout', '4s');
    assert.equal(code, 1, output);
    assert.match(output, /RESET_FAILED: .*\nhint: .*majority of the voters/);
    assert.deepEqual(await acceptedBy(brokers, 1, 'no-quorum'), []);
  });
});
