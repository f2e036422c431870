/** Backs up a secured cluster, deletes it with its volumes, and restores it as docs/operate/kubernetes.md describes. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { chmodSync } from 'node:fs';
import { makeDirectory } from '@jackdaw/harness';
import { topic } from '../load.ts';
import { chart, poll, run, timeout, type Release } from '../release.ts';
import { topics, type Trial } from '../trial.ts';

const values = {
  topics,
  listeners: { client: { protocol: 'SASL_PLAINTEXT' } },
  auth: { existingSecret: 'logins' },
  existingSecret: 'own',
  config: {
    'jackdaw.backup.enable': true,
    'jackdaw.backup.interval.ms': 5_000,
    'jackdaw.backup.encryption.key': '${directory:/run/secrets/jackdaw/own:backup-key}',
    'jackdaw.store.url': '/store',
  },
  extraVolumes: [{ name: 'store', persistentVolumeClaim: { claimName: 'store' } }],
  extraVolumeMounts: [{ name: 'store', mountPath: '/store' }],
};

export async function restoreBackup(trial: Trial): Promise<void> {
  const { release } = trial;
  await createStore(release);
  await release.createSecret('own', { 'backup-key': randomBytes(32).toString('base64') });
  await release.createSecret('logins', { 'admin-password': 'first', 'broker-password': 'second' });
  await release.install(values);
  const records = Array.from({ length: 1_000 }, (_, index) => `record-${index}`);
  await run(
    'kubectl',
    ['exec', '-i', '-n', release.namespace, `${release.name}-0`, '--', 'jackdaw', 'produce', topic],
    records.join('\n'),
  );
  const writtenMs = Date.now();
  await poll('a restore point with the records', async () => {
    const [, time = ''] = /Newest point: +\d+, at (\S+)/.exec(await release.jackdaw('backup', 'status', '--exit-code')) ?? [];
    return Date.parse(time) > writtenMs || undefined;
  });
  await release.jackdaw('restore', '-c', '/etc/jackdaw/server.properties', '--topic', topic, '--as', 'copy');
  await assert.rejects(release.startUpgrade({ restoreMode: true }), /restoreMode can be set only by an installation/);

  await release.uninstall();
  await release.kubectl('delete', 'pvc', '-l', `app.kubernetes.io/instance=${release.name}`);
  await release.helm('install', [chart, '-f', '-', '--set=restoreMode=true', '--wait', timeout], values);
  const restore = (ordinal: number, options: string): Promise<string> =>
    release.kubectl('exec', `${release.name}-${ordinal}`, '--', 'sh', '-c', `sh /etc/jackdaw/restore.sh ${options} 2>&1`);
  assert.match(await restore(0, '--dry-run'), /nothing was changed/);
  const [, options] = /Restore every other node with (.*)/.exec(await restore(0, '')) ?? assert.fail('no options were printed');
  await Promise.all([1, 2].map((ordinal) => restore(ordinal, options ?? '')));
  await release.uninstall();
  await release.install(values);
  await release.awaitVoters(3);

  const expectRecords = async (): Promise<void> => {
    const restored = await release.jackdaw('consume', topic, '--from-beginning', '--exit');
    assert.deepEqual(restored.trim().split('\n').toSorted(), records.toSorted());
  };
  await expectRecords();
  // The chart sets no cluster.id, so a pod that loses its volume must get the restored cluster's from the others.
  await release.loseVolume(0);
  await release.awaitRollout();
  await expectRecords();
}

/** A directory that all pods share stands in for a bucket. */
async function createStore(release: Release): Promise<void> {
  const path = makeDirectory('store');
  chmodSync(path, 0o777);
  const shared = { accessModes: ['ReadWriteMany'], storageClassName: '' };
  const size = { storage: '1Gi' };
  const volume = { metadata: { name: release.namespace }, spec: { ...shared, capacity: size, hostPath: { path } } };
  const claim = {
    metadata: { name: 'store' },
    spec: { ...shared, volumeName: release.namespace, resources: { requests: size } },
  };
  await release.apply(JSON.stringify({ apiVersion: 'v1', kind: 'PersistentVolume', ...volume }));
  await release.apply(JSON.stringify({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...claim }));
}
