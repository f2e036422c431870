/** Prometheus scrapes every broker, finds every metric that the shipped rules use, and alerts when a broker is killed. */
import assert from 'node:assert/strict';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { isAbsentWhenHealthy, plainRules, selectorsOf } from '../alerts/shipped-rules.ts';
import { root } from '../docs/manual.ts';
import { unpackDebian } from './programs.ts';
import type { Section } from './section.ts';
import { until, type Workspace } from './workspace.ts';

interface Rule {
  readonly name: string;
  readonly query: string;
  readonly health: string;
}

interface Alert {
  readonly state: 'pending' | 'firing';
  readonly labels: { readonly alertname: string };
  readonly annotations: { readonly summary: string };
}

export async function followPrometheus(section: Section, workspace: Workspace): Promise<string> {
  const { brokers } = workspace;
  const unpacked = await unpackDebian(['prometheus']);
  for (const name of ['prometheus', 'promtool']) workspace.provide(name, [join(unpacked, 'usr/bin', name)]);
  // A group with committed offsets gives the rules on consumers their metrics.
  await workspace.run('jackdaw topic create orders --partitions 3 --replication-factor 3 && seq 20 | jackdaw produce orders');
  await workspace.run('jackdaw consume orders --group billing --from-beginning --max-messages 5');

  const address = await workspace.substitutePort(9090);
  symlinkSync(`${root}deploy`, join(workspace.directory, 'deploy'));
  workspace.save('prometheus.yml', section.block('yaml'));
  await workspace.run(section.command('promtool'));
  const server = workspace.serve(section.command('prometheus --config.file'));
  const get = async <Data>(path: string): Promise<Data> => {
    server.expectAlive();
    return ((await (await fetch(`http://${address}/api/v1/${path}`)).json()) as { data: Data }).data;
  };
  const countSeries = async (query: string): Promise<number> =>
    (await get<{ result: unknown[] }>(`query?query=${encodeURIComponent(query)}`)).result.length;

  await until('every target is up', async () => (await countSeries('up == 1')) === brokers.nodeIds.length);
  const rules = await until('every rule is evaluated without an error', async () => {
    const loaded = (await get<{ groups: { rules: Rule[] }[] }>('rules')).groups.flatMap((group) => group.rules);
    assert.deepEqual(
      loaded.map(({ name, health }) => `${name} ${health}`),
      plainRules.map(({ alert }) => `${alert} ok`),
    );
    return loaded;
  });
  // These brokers have no object store. The tests of tiered storage and of the backup read those metrics.
  const isExpected = (selector: string): boolean => !isAbsentWhenHealthy(selector) && !/^jackdaw_(tier|backup)_/.test(selector);
  const selectors = rules.flatMap(({ query }) => selectorsOf(query)).filter(isExpected);
  for (const selector of selectors) await until(`a series for ${selector}`, async () => (await countSeries(selector)) > 0);

  const listAlerts = section.command('/api/v1/alerts');
  const expectAlerts = (expected: readonly RegExp[]): Promise<string[]> =>
    until(`the alerts ${expected.join(', ')}`, async () => {
      const { data } = JSON.parse(await workspace.run(`${listAlerts} --silent`)) as { data: { alerts: Alert[] } };
      const alerts = data.alerts.map(({ labels, state, annotations }) => `${labels.alertname} ${state}: ${annotations.summary}`);
      for (const pattern of expected) assert.match(alerts.join('\n'), pattern);
      return alerts;
    });
  // The workspace's certificates expire in a day. On a busy machine, the rules about load may be pending too.
  const before = await expectAlerts([/CertificateExpires firing: \S+ the certificate of listener SSL/]);
  assert.doesNotMatch(before.join('\n'), /^(?!Certificate)\w+ firing|^BrokerDown|^Partitions/m);

  const killed = await brokers.controllerId();
  await brokers.kill(killed);
  const after = await expectAlerts([
    new RegExp(`BrokerDown firing: 127.0.0.1:${workspace.adminPorts[killed - 1]} is down`),
    /PartitionsUnderReplicated pending: \d+ partitions/,
  ]);
  // The cluster has survived, so no rule that needs immediate action may fire.
  assert.doesNotMatch(
    after.join('\n'),
    /^(ClusterDown|PartitionsWithoutLeader|PartitionsRefuseWrites|NoSingleController|RecordsLost) firing/m,
  );
  return `${rules.length} rules found their ${selectors.length} metrics, and BrokerDown fired`;
}
