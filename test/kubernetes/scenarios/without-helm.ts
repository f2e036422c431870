/** Applies rendered manifests with kubectl. No hook can reject a change here, so a bad one must be reversible without loss. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { partitionCount, topic } from '../load.ts';
import { root, timeoutMs, type Release } from '../release.ts';
import type { Trial } from '../trial.ts';

export async function applyTemplates(trial: Trial): Promise<void> {
  const { release } = trial;
  const authority = await release.createTlsSecret('certificate');
  await release.createSecret('logins', { 'admin-password': 'f"i\\rst', 'broker-password': 'second' });
  const single = {
    replicaCount: 1,
    voters: 1,
    listeners: { client: { protocol: 'SASL_SSL' } },
    auth: { existingSecret: 'logins' },
    tls: { secretName: 'certificate' },
  };
  const three = { ...single, replicaCount: 3, voters: 3 };
  await release.applyTemplate(single);
  await createTopic(release);
  await trial.writeTo({ login: ['admin', 'f"i\\rst'], authority });

  await trial.rejected('render without auth.existingSecret', /set auth.existingSecret/, () =>
    release.applyTemplate({ ...single, auth: {} }),
  );
  await trial.rejected('render without a protocol', /set listeners.client.protocol/, () =>
    release.applyTemplate({ ...single, listeners: {} }),
  );
  await trial.online('apply again', async () => {
    const before = await release.fingerprint();
    await release.applyTemplate(single);
    assert.equal(await release.fingerprint(), before);
  });

  await trial.withDowntime('1 to 3 voters while pod 0 is down', async () => {
    // Without its secret, a pod that is recreated cannot start. The new pods use a copy.
    await release.createSecret('copy', { 'admin-password': 'f"i\\rst', 'broker-password': 'second' });
    await release.kubectl('delete', 'secret', 'logins');
    await release.kubectl('delete', 'pod', `${release.name}-0`);
    await release.kubectl('wait', `pod/${release.name}-0`, '--for=create', `--timeout=${timeoutMs}ms`);
    await release.applyTemplate({ ...three, auth: { existingSecret: 'copy' } });
    for (const ordinal of [1, 2]) await release.awaitLog(ordinal, /-0\S+ is unreachable, \S+ is empty/);
    await release.createSecret('logins', { 'admin-password': 'f"i\\rst', 'broker-password': 'second' });
    await release.applyTemplate(three);
    await release.awaitRollout();
    await release.awaitVoters(3);
    await release.jackdaw('partition', 'move', topic, '--to', '0,1,2', '--replace', '--watch');
  });

  await trial.online('change the protocol in one step, and revert', async () => {
    await release.applyTemplate({ ...three, listeners: { client: { protocol: 'SASL_PLAINTEXT' } } });
    await release.awaitLog(2, /rejected an inter-broker link/);
    await release.applyTemplate(three);
    await release.awaitRollout();
  });

  await trial.withDowntime('remove two voters, and revert', async () => {
    await release.applyTemplate(single);
    await release.kubectl('wait', `pod/${release.name}-1`, `pod/${release.name}-2`, '--for=delete', `--timeout=${timeoutMs}ms`);
    await release.applyTemplate(three);
    await release.awaitRollout();
  });
}

/** The namespace has a random name, which the manifest cannot know. */
export async function applyPlainManifest(trial: Trial): Promise<void> {
  const { release } = trial;
  await release.apply(readFileSync(join(root, 'deploy/kubernetes/jackdaw.yaml'), 'utf8').replace('cpu: 250m', 'cpu: 100m'));
  await createTopic(release);
  await trial.writeTo();
  await trial.online('kubectl rollout restart', () => release.restart());
}

async function createTopic(release: Release): Promise<void> {
  await release.awaitRollout();
  await release.jackdaw('topic', 'create', topic, '--partitions', String(partitionCount));
}
