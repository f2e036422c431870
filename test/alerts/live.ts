/**
 * Has a real Prometheus scrape four broker processes and a second cluster. It checks the dashboard's values, and the alerts for
 * lag, a rolling restart, a failed disk and a total outage. Only the rule on lag is changed, so that it fires sooner.
 */
import assert from 'node:assert/strict';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { apis, commitOffsets, createTopics, Producer } from '@jackdaw/client';
import { makeDirectory, TestProcess, untilWith } from '@jackdaw/harness';
import { ErrorCode } from '@jackdaw/protocol';
import { freePorts, startCluster } from '@jackdaw/testing';
import { FaultCluster } from '../faults/cluster.ts';
import { findProgram } from './programs.ts';
import { dashboard, isAbsentWhenHealthy, plainRules, selectorsOf, type Labels } from './shipped-rules.ts';

const program = await findProgram('prometheus');
const until = untilWith({ timeoutMs: 150_000, intervalMs: 500, shouldRetryErrors: true });
const lagRecords = 100_001;
/** Leaves out the alerts on the lagging groups, and on the free space and the speed of the machine that runs this test. */
const unrelated = 'alertname!~"Consumers.*|DiskNearlyFull",reason!~"disk|slow"';
const groups = Array.from({ length: 16 }, (_, i) => `app-${i}`);

const directory = makeDirectory('alerts');
const [webPort, ...adminPorts] = await freePorts(5);
const secondDiskOf = (nodeId: number): string => join(directory, `disk-${nodeId}`);
const instanceOf = (nodeId: number): string => `127.0.0.1:${adminPorts[nodeId - 1]}`;
const brokers = await FaultCluster.start({
  brokers: 4,
  directory,
  launch: ({ nodeId }, command) => ({
    ...command,
    args: command.args.map((arg) =>
      arg
        .replace(/^admin\.port=.*/, `admin.port=${adminPorts[nodeId - 1]}`)
        .replace(/^log\.dirs=.*/, `$&,${secondDiskOf(nodeId)}`),
    ),
  }),
});
const neighbor = await startCluster({ config: { 'admin.port': 0 } });
const prometheus = startPrometheus();
const client = await brokers.client();
await until('Prometheus scrapes every broker', isEveryBrokerUp);

after(async () => {
  await Promise.all([prometheus.stop('SIGKILL'), brokers.stopAll('SIGKILL'), neighbor.stop()]);
});

test('every group that is behind raises an alert, whichever broker coordinates it', async () => {
  await brokers.createAssignedTopic('orders', [[1, 2, 3]]);
  const producer = new Producer(client);
  await Promise.all(Array.from({ length: lagRecords }, () => producer.send({ topic: 'orders', value: 'x' })));
  await producer.close();
  for (const group of groups) await commitOffsets(client, group, { offsets: [{ topic: 'orders', partition: 0, offset: 0 }] });
  await until('16 alerts that name the topic', async () => {
    const alerts = await firing('alertname="ConsumersFallBehind",topic="orders"');
    assert.deepEqual(new Set(alerts.map(({ consumergroup }) => consumergroup)), new Set(groups));
    return true;
  });
  assert.notDeepEqual(
    await query(`kafka_consumergroup_lag{instance="${instanceOf(4)}"}`),
    [],
    'no group tests the fourth broker',
  );
});

test('every panel of the dashboard has data, and shows one cluster', async () => {
  // A scrape can time out on a busy machine, and that broker's series are then absent until the next one.
  await until('the dashboard is complete', checkDashboard);
});

async function checkDashboard(): Promise<true> {
  const values = new Map<string, number[]>();
  for (const { title, targets } of dashboard.panels) {
    for (const target of targets) {
      const expr = target.expr
        .replaceAll('$job', 'jackdaw')
        .replaceAll('$namespace', '')
        .replaceAll('$cluster', 'main')
        .replaceAll('$__rate_interval', '1m');
      const results = await query(expr);
      assert.equal(results.length > 0 || selectorsOf(expr).every(isAbsentWhenHealthy), true, `no data for ${expr}`);
      values.set(title, [...(values.get(title) ?? []), ...results.map(({ value }) => Number(value[1]))]);
    }
  }
  assert.deepEqual(values.get('Active controllers'), [1]);
  assert.deepEqual(values.get('Brokers'), [4, 0]);
  assert.deepEqual(new Set(values.get('Lag of consumer groups')), new Set([lagRecords]));
  return true;
}

test('a fetch from a broker that is not the leader does not count as failed', async () => {
  const { topicId } = await client.topic('orders');
  const topics = [{ topic: 'orders', topicId, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000 }] }];
  const { responses } = await client.callNode(4, apis.fetch, { maxWaitMs: 0, minBytes: 1, maxBytes: 1_000, topics });
  assert.equal(responses[0]?.partitions[0]?.errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  const countOf = async (kind: string): Promise<string | undefined> =>
    (await query(`kafka_server_brokertopicmetrics_${kind}fetchrequests_total{topic="orders",instance="${instanceOf(4)}"}`))[0]
      ?.value[1];
  await until('the fetch is counted', async () => (await countOf('total')) === '1');
  assert.equal(await countOf('failed'), '0');
});

test('a rolling restart under load counts no failed write, and raises no alert', async () => {
  await brokers.createAssignedTopic('load', [
    [1, 2, 3],
    [2, 3, 4],
    [3, 4, 1],
    [4, 1, 2],
  ]);
  const producer = new Producer(client);
  const restart = { isOver: false };
  const writing = (async (): Promise<void> => {
    while (!restart.isOver)
      await Promise.all([0, 1, 2, 3].map((partition) => producer.send({ topic: 'load', partition, value: 'x' })));
  })();
  for (const nodeId of brokers.nodeIds) {
    await brokers.terminate(nodeId);
    brokers.start(nodeId);
    await until(`broker ${nodeId} has settled`, async () => (await fetch(`http://${instanceOf(nodeId)}/health/settled`)).ok);
  }
  restart.isOver = true;
  await writing;
  await producer.close();
  // This waits until the alerts that the restart has made pending have ended, so that none can still fire.
  await until(
    'no alert is pending',
    async () => (await query(`ALERTS{alertstate="pending",alertname=~"BrokerDown|Partitions.*|Produce.*"}`)).length === 0,
  );
  await until('every broker is scraped', isEveryBrokerUp);
  assert.deepEqual(await query('max_over_time(kafka_server_brokertopicmetrics_failedproducerequests_total[1h]) > 0'), []);
  assert.deepEqual(await query(`max_over_time(ALERTS{alertstate="firing",${unrelated}}[1h])`), []);
});

test('a failed disk raises an alert that names the broker and the directory', async () => {
  renameSync(secondDiskOf(4), `${secondDiskOf(4)}.gone`);
  writeFileSync(secondDiskOf(4), '');
  await createTopics(client, [{ name: 'new', assignments: Array.from({ length: 8 }, () => [1, 2, 4]) }]);
  await until('DiskFailed', async () => {
    const alerts = await firing('alertname="DiskFailed"');
    assert.deepEqual(
      alerts.map(({ instance, logDirectory }) => [instance, logDirectory]),
      [[instanceOf(4), secondDiskOf(4)]],
    );
    return true;
  });
});

test('a total outage raises critical alerts, and the second cluster has raised none', async () => {
  await brokers.kill(...brokers.nodeIds);
  for (const name of ['ClusterDown', 'NoSingleController']) {
    await until(name, async () => (await firing(`alertname="${name}",severity="critical"`)).length === 1);
  }
  assert.deepEqual(await query(`max_over_time(ALERTS{cluster!="main",alertstate="firing",${unrelated}}[1h])`), []);
  assert.doesNotMatch(prometheus.output, /Evaluating rule failed|Expanding alert template failed/);
});

function startPrometheus(): TestProcess {
  const rules = plainRules.map((rule) => (rule.alert === 'ConsumersFallBehind' ? { ...rule, for: '1s' } : rule));
  const clusters = [
    { labels: { cluster: 'main' }, targets: brokers.nodeIds.map(instanceOf) },
    { labels: { cluster: 'other' }, targets: [`127.0.0.1:${neighbor.broker(1).broker?.adminPort}`] },
  ];
  const config = {
    global: { scrape_interval: '2s', evaluation_interval: '1s' },
    rule_files: ['alerts.yml'],
    scrape_configs: [{ job_name: 'jackdaw', static_configs: clusters }],
  };
  writeFileSync(join(directory, 'alerts.yml'), JSON.stringify({ groups: [{ name: 'jackdaw', rules }] }));
  writeFileSync(join(directory, 'prometheus.yml'), JSON.stringify(config));
  // Debian's build defaults to the system's config and data directory.
  const args = ['--config.file=prometheus.yml', '--storage.tsdb.path=tsdb', `--web.listen-address=127.0.0.1:${webPort}`];
  return new TestProcess({ file: program, args, env: process.env }, { name: 'Prometheus', cwd: directory });
}

interface Series {
  readonly metric: Labels;
  readonly value: readonly [time: number, value: string];
}

async function query(expr: string): Promise<Series[]> {
  prometheus.expectAlive();
  const response = await fetch(`http://127.0.0.1:${webPort}/api/v1/query?query=${encodeURIComponent(expr)}`);
  const body = (await response.json()) as { data?: { result: Series[] }; error?: string };
  return body.data?.result ?? assert.fail(`${expr}: ${body.error}`);
}

async function isEveryBrokerUp(): Promise<boolean> {
  return (await query('up == 1')).length === brokers.nodeIds.length + 1;
}

async function firing(matchers: string): Promise<Labels[]> {
  return (await query(`ALERTS{alertstate="firing",cluster="main",${matchers}}`)).map(({ metric }) => metric);
}
