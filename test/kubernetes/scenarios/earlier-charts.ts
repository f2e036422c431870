/** Upgrades releases that an earlier chart and image have installed, and rolls them back. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { topic } from '../load.ts';
import { installServiceMonitorKind, monitoring, scrape, scrapeLogin } from '../prometheus.ts';
import { chart, root, run, timeout } from '../release.ts';
import { topics, type Trial } from '../trial.ts';
import { expectLoginRequired } from './secure-by-default.ts';

/** run.sh builds the image jackdaw:last-release from this commit. */
export const lastReleaseCommit = '88a1cfc9e';
/** Release 0.3.0, whose chart truncated long names. */
const oldCommit = '488844ea';

/**
 * The cluster must stay open, although no value says so. The pods must stay on the nodes of their volumes, even if that is a
 * single node, and no replica may move.
 */
export async function upgradeLastRelease(trial: Trial): Promise<void> {
  const { release } = trial;
  await withChartOf(lastReleaseCommit, (oldChart) => release.install({ topics, image: { tag: 'last-release' } }, oldChart));
  await trial.writeTo();
  const placement = async (): Promise<unknown> => {
    const described = await release.jackdaw('topic', 'describe', topic, '--partitions', '-o', 'kafka');
    return [await release.nodes(), described.match(/Replicas: \S+/g) ?? assert.fail(described)];
  };
  const before = await placement();

  const acls = { 'authorizer.class.name': 'StandardAuthorizer', 'allow.everyone.if.no.acl.found': true };
  await trial.rejected('upgrade with ACLs and unauthenticated brokers', /brokers must authenticate to each other/, () =>
    release.startUpgrade({ image: { tag: '' }, config: acls }),
  );
  await trial.online('upgrade from the last release', () => release.upgradeWithOnly({ topics }));
  assert.deepEqual(await placement(), before);
  await release.jackdaw('topic', 'create', 'later');
  assert.match(await release.jackdaw('topic', 'describe', 'later', '-o', 'kafka'), /ReplicationFactor: 3\b/);
  await trial.online('roll back to the last release', () => release.rollback(1));
  assert.deepEqual(await placement(), before);
}

/** Prometheus needed no login in the last release. It must keep the names, although the user's secret has no password for it. */
export async function upgradeSecuredRelease(trial: Trial): Promise<void> {
  const { release } = trial;
  await installServiceMonitorKind(release);
  const authority = await release.createTlsSecret('certificate');
  await release.createSecret('logins', { 'admin-password': 'first', 'broker-password': 'second' });
  const values = {
    topics,
    listeners: { client: { protocol: 'SASL_SSL' } },
    tls: { secretName: 'certificate' },
    auth: { existingSecret: 'logins' },
    image: { tag: 'last-release' },
    ...monitoring,
  };
  await withChartOf(lastReleaseCommit, (oldChart) => release.install(values, oldChart));
  await trial.writeTo({ login: ['admin', 'first'], authority });

  await trial.online('upgrade a secured cluster from the last release', () => release.upgrade({ image: { tag: '' } }));
  await expectLoginRequired(release);
  const name = new RegExp(`topic="${topic}"`);
  assert.match((await scrape(release, { authority, login: await scrapeLogin(release) })).body, name);
  assert.doesNotMatch((await scrape(release, { authority })).body, name);
  await trial.online('roll back to the last release', () => release.rollback(1));
}

/** A cluster below the minimum level is not upgraded until the command in the rejection has raised it. */
export async function upgradeFromLowLevel(trial: Trial): Promise<void> {
  const { release } = trial;
  const values = { topics, replicaCount: 1, voters: 1, image: { tag: 'last-release' } };
  await withChartOf(lastReleaseCommit, async (oldChart) => {
    // In restoreMode, the pod has its volume but no broker. The restore script's first part defines `as_node`.
    await release.helm('install', [oldChart, '-f', '-', '--set=restoreMode=true', '--wait', timeout], values);
    const format = `eval "$(sed '/^data=/,$d' /etc/jackdaw/restore.sh)"; as_node server format --standalone`;
    // The command has no option for this feature, so the test writes the file of initial levels itself.
    const levels = JSON.stringify({ version: 1, levels: { 'jackdaw.version': 6 } });
    const script = `${format}; echo '${levels}' > /var/lib/jackdaw/initial-features.json`;
    await release.kubectl('exec', `${release.name}-0`, '--', 'sh', '-c', script);
    await release.uninstall();
    await release.install(values, oldChart);
  });
  await trial.writeTo();

  const upgrade = (): Promise<void> => release.upgrade({ image: { tag: '' } });
  await trial.rejected('upgrade at jackdaw.version 6', /below jackdaw.version 7.* jackdaw cluster features upgrade/, upgrade);
  await release.jackdaw('cluster', 'features', 'upgrade');
  await trial.withDowntime('upgrade after raising the level', upgrade);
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

export async function withChartOf(commit: string, use: (directory: string) => Promise<unknown>): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-chart-'));
  try {
    await run('sh', ['-c', `git -C "$0" archive ${commit}:deploy/helm/jackdaw | tar -x -C "$1"`, root, directory]);
    await use(directory);
  } finally {
    rmSync(directory, { recursive: true });
  }
}
