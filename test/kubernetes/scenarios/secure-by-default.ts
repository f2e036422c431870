/** Installs the chart without choosing a protocol, and uses the cluster as the notes and the ServiceMonitor describe. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { makeDirectory } from '@jackdaw/harness';
import { topic } from '../load.ts';
import { monitoring, installServiceMonitorKind, scrape, scrapeLogin } from '../prometheus.ts';
import { poll, root, run, type Release } from '../release.ts';
import { topics, type Trial } from '../trial.ts';

export async function installByDefault(trial: Trial): Promise<void> {
  const { release } = trial;
  await installServiceMonitorKind(release);
  await release.install({ topics, ...monitoring });
  await trial.writeTo({ login: ['admin', await release.generatedPassword('admin')] });

  await trial.online('use a new installation', async () => {
    await expectLoginRequired(release);
    await useConfigFromNotes(release);
    await release.helm('test');
    await release.kubectl('get', 'networkpolicy', release.name);
    assert.match(await release.jackdaw('topic', 'describe', topic, '-o', 'kafka'), /ReplicationFactor: 3\b/);
    assert.match(await release.jackdaw('topic', 'config', 'get', topic, '--all'), /min\.insync\.replicas\s+2\b/);
    // Other users can read only what they can reach, so the volume's top level decides.
    const find = ['find', '/var/lib/jackdaw', '-mindepth', '1', '-maxdepth', '1', '-type', 'd', '-perm', '/o=rwx'];
    assert.equal(await release.kubectl('exec', `${release.name}-0`, '--', ...find), '');
  });

  await trial.online('scrape with and without the login', async () => {
    const login = await scrapeLogin(release);
    const named = await scrape(release, { login });
    assert.match(named.body, /^jackdaw_metrics_names_hidden 0$/m);
    assert.match(named.body, new RegExp(`topic="${topic}"`));
    const anonymous = await scrape(release, {});
    assert.match(anonymous.body, /^jackdaw_metrics_names_hidden 1$/m);
    assert.doesNotMatch(anonymous.body, new RegExp(topic));
    assert.equal((await scrape(release, { login, path: '/api/v1/topics' })).status, 401);
  });

  await trial.online('upgrade without a change', async () => {
    const before = await release.fingerprint();
    await release.upgrade({});
    await release.upgradeWithOnly({ topics, ...monitoring });
    assert.equal(await release.fingerprint(), before);
  });

  await trial.withDowntime('uninstall and reinstall', async () => {
    await release.uninstall();
    await release.install({ topics, ...monitoring });
  });
  await expectLoginRequired(release);
}

/** A certificate is enough to get SASL_SSL. The password has the characters that JAAS and the shell treat specially. */
export async function installWithCertificate({ release }: Trial): Promise<void> {
  await release.createTlsSecret('certificate');
  await release.createSecret('logins', { 'admin-password': 'f"i\\r$t `x`', 'broker-password': 'second' });
  const secrets = { tls: { secretName: 'certificate' }, auth: { existingSecret: 'logins' } };
  await release.install({ topics, replicaCount: 1, voters: 1, ...secrets });
  assert.match(await useConfigFromNotes(release), /^security.protocol=SASL_SSL$/m);
}

export async function expectLoginRequired(release: Release): Promise<void> {
  const anonymous = release.jackdaw('topic', 'list', '-X', 'security.protocol=PLAINTEXT', '--timeout', '3s');
  await assert.rejects(anonymous, /SASL|TLS|closed/);
}

/** Runs the commands in the release's notes, writes and reads a record with the file that they create, and returns them. */
async function useConfigFromNotes(release: Release): Promise<string> {
  const notes = await run('helm', ['get', 'notes', release.name, '-n', release.namespace]);
  const [commands] = /^(kubectl|password=)[^]*^END$/m.exec(notes) ?? assert.fail(notes);
  const directory = makeDirectory('client');
  const shell = (script: string): Promise<string> => run('sh', ['-euc', `cd "$0"\n${script}`, directory]);
  const jackdaw = `'${join(root, 'bin/jackdaw')}' --command-config client.properties`;
  await shell(commands);
  await poll('a new topic', () => shell(`${jackdaw} topic create notes --partitions 1 --if-not-exists`));
  await shell(`${jackdaw} produce notes --value hello`);
  assert.equal(await shell(`${jackdaw} consume notes --from-beginning -n 1`), 'hello\n');
  return commands;
}
