/** Upgrades a release that the chart and image of 0.3.0 installed, rolls it back, and adds TLS to its SASL. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root, run } from '../release.ts';
import { topics, type Trial } from '../trial.ts';

/** run.sh builds the image jackdaw:0.3.0 from this commit. */
const oldCommit = '488844ea';

export async function upgradeOldChart(trial: Trial): Promise<void> {
  const { release } = trial;
  const oldChart = mkdtempSync(join(tmpdir(), 'jackdaw-chart-'));
  try {
    await run('sh', ['-c', `git -C "$0" archive ${oldCommit}:deploy/helm/jackdaw | tar -x -C "$1"`, root, oldChart]);
    await release.install({ topics, image: { tag: '0.3.0' }, listeners: { client: { protocol: 'SASL_PLAINTEXT' } } }, oldChart);
  } finally {
    rmSync(oldChart, { recursive: true });
  }
  const login = ['admin', await release.generatedPassword('admin')] as const;
  await trial.writeTo({ login });

  await trial.rejected('enable TLS in one step', /from password to certificates/, () =>
    release.startUpgrade({ image: { tag: '' }, tls: { secretName: 'any' }, listeners: { client: { protocol: 'SASL_SSL' } } }),
  );
  // Brokers of 0.3.0 hand over their leaderships without waiting until followers can resolve the new leader.
  await trial.withDowntime('upgrade from 0.3.0', () => release.upgrade({ image: { tag: '' } }));
  await trial.withDowntime('roll back to 0.3.0', () => release.rollback(1));
  await trial.withDowntime('upgrade from 0.3.0 again', async () => {
    await release.upgrade({ image: { tag: '' } });
    await release.jackdaw('cluster', 'features', 'upgrade');
  });
  assert.equal(await release.generatedPassword('admin'), login[1]);

  const authority = await release.createTlsSecret('certificate');
  await trial.online('add a SASL_SSL listener', async () => {
    const listeners = { extra: { protocol: 'SASL_SSL' }, interBroker: { protocol: 'SASL_PLAINTEXT' } };
    await release.upgrade({ listeners, tls: { secretName: 'certificate' } });
    await trial.writeTo({ port: 9094, login, authority });
  });
  await trial.online('require SASL_SSL', async () => {
    await release.upgrade({ listeners: { client: { protocol: 'SASL_SSL' } } });
    await trial.writeTo({ login, authority });
  });
}
