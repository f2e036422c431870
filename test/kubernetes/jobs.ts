/** Runs the scripts of the chart's jobs against a local broker, to test what `topics` and `users` do. chart.sh runs this file. */
import assert from 'node:assert/strict';
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Cluster, describeConfigs, listAcls } from '@jackdaw/client';
import { brokerCommand, jackdawBin, makeDirectory, TestProcess } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { parseAllDocuments } from 'yaml';
import { chart, run, withoutLogins, type Values } from './release.ts';

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly data?: Readonly<Record<string, string>>;
  readonly spec: {
    readonly template: { readonly spec: { readonly containers: readonly { readonly args: readonly string[] }[] } };
  };
}

const directory = makeDirectory('jobs');
const [port, controllerPort] = await freePorts(2);
const broker = new TestProcess(
  brokerCommand({
    settings: [
      'node.id=0',
      `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`,
      `log.dirs=${directory}/data`,
      'admin.port=-1',
      'schema.registry.port=-1',
      'authorizer.class.name=StandardAuthorizer',
      'super.users=User:ANONYMOUS',
    ],
  }),
);
await broker.whenReady(() => broker.output.includes('clients are served'));
const cluster = await Cluster.connect({ bootstrapServers: `127.0.0.1:${port}` });
after(() => cluster.close().then(() => broker.stop('SIGKILL')));
symlinkSync(jackdawBin, join(directory, 'jackdaw'));
writeFileSync(join(directory, 'password'), 'a-long-enough-password');

const dayMs = 86_400_000;
const passwordSecret = { name: 'login', key: 'password' };
const valuesOf = (retentionDays: number, produce: readonly string[]): Values => ({
  topics: [{ name: 'orders', partitions: 2, config: { 'retention.ms': retentionDays * dayMs } }],
  users: [{ name: 'billing', passwordSecret, produce, consume: [{ topic: 'orders', group: 'billing' }] }],
});

test('an upgrade lengthens a retention and revokes a right, but does not shorten the retention again', async () => {
  await deploy(valuesOf(1, ['orders', 'invoices']), null, 'setup');
  await shell('jackdaw acl allow billing produce --transactional-id by-hand');
  assert.deepEqual(await state(), { retentionDays: 1, writes: ['by-hand', 'invoices', 'orders'], reads: ['billing', 'orders'] });

  await deploy(valuesOf(7, ['invoices']), 'before-upgrade', 'setup');
  const upgraded = { retentionDays: 7, writes: ['by-hand', 'invoices'], reads: ['billing', 'orders'] };
  assert.deepEqual(await state(), upgraded);

  await shell('jackdaw produce orders --value kept');
  await assert.rejects(
    deploy(valuesOf(1, []), 'before-upgrade', 'setup'),
    /nothing was changed: .* could lose records.*orders: /,
  );
  assert.deepEqual(await state(), upgraded);

  await deploy(valuesOf(1, ['orders']), 'before-rollback', 'after-rollback');
  assert.deepEqual(await state(), { ...upgraded, writes: ['by-hand', 'orders'] });
});

/** Does what Helm does: runs the job `before`, replaces the ConfigMap, and runs the job `afterwards`. */
async function deploy(values: Values, before: string | null, afterwards: string): Promise<void> {
  const all = JSON.stringify({ ...withoutLogins, replicaCount: 1, voters: 1, ...values });
  const output = await run('helm', ['template', 'jackdaw', chart, '-f', '-'], all);
  const manifests = parseAllDocuments(output).flatMap((document) => (document.toJS() ?? []) as Manifest | []);
  const find = (kind: string, name: string): Manifest =>
    manifests.find((one) => one.kind === kind && one.metadata.name === name) ?? assert.fail(`no ${kind} ${name}`);
  const runJob = (name: string): Promise<string> =>
    shell(find('Job', `jackdaw-${name}`).spec.template.spec.containers[0]?.args[0] ?? assert.fail());
  if (before !== null) await runJob(before);
  const config = join(directory, 'config');
  rmSync(config, { recursive: true, force: true });
  mkdirSync(config);
  for (const [name, text] of Object.entries(find('ConfigMap', 'jackdaw').data ?? {})) writeFileSync(join(config, name), text);
  await runJob(afterwards);
}

/** Runs a script with local files in place of the pod's, and without name lookups. */
async function shell(script: string): Promise<string> {
  const file = join(directory, 'job.sh');
  const local = script
    .replaceAll('/etc/jackdaw', join(directory, 'config'))
    .replaceAll('/run/secrets/jackdaw/users/0', directory);
  writeFileSync(
    file,
    `export PATH=${directory}:$PATH XDG_CONFIG_HOME=${directory} JACKDAW_BOOTSTRAP_SERVER=127.0.0.1:${port}
    unset KUBERNETES_SERVICE_HOST
    getent() { return 2; }
    ${local}`,
  );
  return await run('sh', ['-eu', file]);
}

async function state(): Promise<object> {
  const [topic] = await describeConfigs(cluster, [{ type: 'topic', name: 'orders' }]);
  const acls = await listAcls(cluster, { principal: 'User:billing' });
  const namesOf = (operation: string): string[] =>
    acls.flatMap((acl) => (acl.operation === operation ? [acl.resourceName] : [])).toSorted();
  const retentionMs = Number(topic?.entries.find(({ name }) => name === 'retention.ms')?.value);
  return { retentionDays: retentionMs / dayMs, writes: namesOf('WRITE'), reads: namesOf('READ') };
}
