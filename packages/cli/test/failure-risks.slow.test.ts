/** Tests that the CLI, the console and the metrics agree on a machine that the cluster cannot lose. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCluster } from '@jackdaw/testing';
import { jackdaw } from './jackdaw-process.ts';

test('a cluster on one machine is healthy but at risk, also during a restart, until the risk is accepted', async (context) => {
  const config = { 'jackdaw.machine': 'box', 'admin.port': 0, 'min.insync.replicas': 2 };
  const cluster = await startCluster({ brokers: 3, config, topics: { orders: { partitions: 2, replicationFactor: 3 } } });
  context.after(() => cluster.stop());
  const run = (command: string) => jackdaw([...command.split(' '), '-b', cluster.bootstrapServers]);
  const get = (id: number, path: string) => fetch(`http://127.0.0.1:${cluster.broker(id).broker?.adminPort}${path}`);
  const overview = async () => (await (await get(1, '/api/v1/overview')).json()) as { verdict: string; failureRisks: string[] };
  const series = async (): Promise<string[]> => {
    const pages = await Promise.all([1, 2, 3].map(async (id) => (await get(id, '/metrics')).text()));
    return pages.join('').match(/^jackdaw_health_failure_risk.*/gm) ?? [];
  };
  const riskLines = (stdout: string): string[] => stdout.match(/^At risk: .*/gm) ?? [];

  const { code, stdout } = await run('cluster health --exit-code');
  assert.equal(code, 0, stdout);
  assert.match(
    riskLines(stdout).join('\n'),
    /losing machine box would end the quorum.*\n.*losing machine box would stop .*orders-0/,
  );
  const { verdict, failureRisks } = await overview();
  assert.deepEqual([verdict, failureRisks.length], ['healthy', 2]);
  assert.doesNotMatch(failureRisks.join(), /orders/);
  assert.deepEqual(await series(), [
    'jackdaw_health_failure_risk{domain="machine",name="box",effect="quorum"} 1',
    'jackdaw_health_failure_risk{domain="machine",name="box",effect="writes"} 1',
  ]);

  const withoutPorts = (lines: string[]): string[] => lines.map((line) => line.replaceAll(/`.*?`/g, ''));
  await cluster.broker(3).stop();
  assert.deepEqual(withoutPorts(riskLines((await run('cluster health')).stdout)), withoutPorts(riskLines(stdout)));
  await cluster.broker(3).start();

  assert.match((await run('broker config set default jackdaw.health.accepted.risks=zone')).stderr, /machine, rack/);
  assert.equal((await run('broker config set default jackdaw.health.accepted.risks=machine')).code, 0);
  await cluster.waitFor('the risk to be accepted', async () => {
    const shown = [riskLines((await run('cluster health')).stdout), (await overview()).failureRisks, await series()];
    return shown.flat().length === 0;
  });
});
