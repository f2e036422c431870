/** Upgrades releases that an earlier chart and image have installed, and rolls them back. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { topic } from '../load.ts';
import { chart, root, run } from '../release.ts';
import { topics, type Trial } from '../trial.ts';

/** run.sh builds the images jackdaw:0.3.0 and jackdaw:last-release from these commits. */
const oldCommit = '488844ea';
const lastReleaseCommit = '88a1cfc9e';

/** The pods must stay on the nodes of their volumes, even if that is a single node, and no replica may move. */
export async function upgradeLastRelease(trial: Trial): Promise<void> {
  const { release } = trial;
  await withChartOf(lastReleaseCommit, (oldChart) => release.install({ topics, image: { tag: 'last-release' } }, oldChart));
  await trial.writeTo();
  const placement = async (): Promise<unknown> => {
    const described = await release.jackdaw('topic', 'describe', topic, '--partitions', '-o', 'kafka');
    return [await release.nodes(), described.match(/Replicas: \S+/g) ?? assert.fail(described)];
  };
  const before = await placement();

  await trial.online('upgrade from the last release', () => release.upgrade({ image: { tag: '' } }));
  assert.deepEqual(await placement(), before);
  await trial.online('roll back to the last release', () => release.rollback(1));
  assert.deepEqual(await placement(), before);
}

/** Also adds TLS to the release's SASL. */
export async function upgradeOldChart(trial: Trial): Promise<void> {
  const { release } = trial;
  const values = { topics, image: { tag: '0.3.0' }, listeners: { client: { protocol: 'SASL_PLAINTEXT' } } };
  await withChartOf(oldCommit, (oldChart) => release.install(values, oldChart));
  const login = ['admin', await release.generatedPassword('admin')] as const;
  await trial.writeTo({ login });

  await trial.rejected('keep the image of 0.3.0', /needs Jackdaw 0\.4\.0 or later/, () => release.startUpgrade({}));
  const authority = await release.createTlsSecret('certificate');
  await trial.rejected('enable TLS in one step', /from password to certificates/, () =>
    release.startUpgrade({
      image: { tag: '' },
      tls: { secretName: 'certificate' },
      listeners: { client: { protocol: 'SASL_SSL' } },
    }),
  );
  // Brokers of 0.3.0 hand over their leaderships without waiting until followers can resolve the new leader.
  await trial.withDowntime('upgrade from 0.3.0', () => release.upgrade({ image: { tag: '' } }));
  await trial.withDowntime('roll back to 0.3.0', () => release.rollback(1));
  await trial.withDowntime('upgrade from 0.3.0 again', async () => {
    await release.upgrade({ image: { tag: '' } });
    await release.jackdaw('cluster', 'features', 'upgrade');
  });
  assert.equal(await release.generatedPassword('admin'), login[1]);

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

/** The old chart truncated long names without a hash. Such a release must keep its name, and so its volumes. */
export async function keepTruncatedName({ release }: Trial): Promise<void> {
  const name = 'platform-eventstreaming-production-eu-west-1';
  const helm = (command: string, ...args: readonly string[]): Promise<string> =>
    run('helm', [command, name, '-n', release.namespace, '--no-hooks', ...args]);
  // The pods need not run.
  const values = '--set=replicaCount=1,voters=1,image.tag=missing,image.pullPolicy=Never';
  const expectName = async (): Promise<void> =>
    assert.equal(await release.kubectl('get', 'statefulset', '-o', 'jsonpath={.items[*].metadata.name}'), name.slice(0, 40));

  await withChartOf(oldCommit, (oldChart) => helm('install', oldChart, values));
  await release.kubectl('wait', `pvc/data-${name.slice(0, 40)}-0`, '--for=create');
  await helm('upgrade', chart, '--reuse-values');
  await expectName();
  await helm('uninstall', '--wait');
  await helm('install', chart, values);
  await expectName();
}

async function withChartOf(commit: string, use: (directory: string) => Promise<unknown>): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-chart-'));
  try {
    await run('sh', ['-c', `git -C "$0" archive ${commit}:deploy/helm/jackdaw | tar -x -C "$1"`, root, directory]);
    await use(directory);
  } finally {
    rmSync(directory, { recursive: true });
  }
}
