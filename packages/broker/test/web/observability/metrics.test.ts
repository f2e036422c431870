/** Tests the metrics page: dashboard-compatible names, meters, histograms and caching. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { register } from 'prom-client';
import { ManualClock } from '@jackdaw/base';
import { gauge, type Sample } from '../../../src/runtime/metrics/family.ts';
import { MetricRegistry } from '../../../src/web/observability/metric-registry.ts';
import { LatencyHistogram } from '../../../src/runtime/metrics/latency-histogram.ts';
import type { LoopFollower, LoopWatch } from '../../../src/runtime/platform/loop-watch.ts';
import { maxAutoPartitions } from '../../../src/node/metrics/partition-families.ts';
import { BrokerMetrics, type MetricsOptions } from '../../../src/web/observability/metrics.ts';
import { RequestMetrics } from '../../../src/web/observability/request-metrics.ts';
import { bytesOf } from '../../../src/web/observability/page-stream.ts';
import { familyParts } from '../../../src/web/observability/text-format.ts';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';
import { replicaOf, sourcesOf, trafficOf, type BrokerState } from './measured-broker.ts';

const sources = sourcesOf();

const { clock, scheduler } = systemPlatform;
const platform = { clock, scheduler };

async function textOf(metrics: BrokerMetrics): Promise<string> {
  const pieces: Buffer[] = [];
  for await (const bytes of bytesOf(await metrics.page())) pieces.push(bytes);
  return Buffer.concat(pieces).toString();
}

async function pageOf(options: Partial<MetricsOptions> = {}, feed: (metrics: BrokerMetrics) => void = () => {}): Promise<string> {
  const metrics = new BrokerMetrics({ sources, platform, includeProcess: false, ...options });
  try {
    feed(metrics);
    return await textOf(metrics);
  } finally {
    metrics.close();
  }
}

test('the page exposes the source values under the names that dashboards use', async () => {
  const lines = new Set((await pageOf()).split('\n'));
  for (const line of [
    'kafka_server_brokertopicmetrics_messagesin_total 15',
    'kafka_server_brokertopicmetrics_messagesin_total{topic="orders"} 10',
    'kafka_server_brokertopicmetrics_messagesinpersec{topic="bills"} 5',
    'kafka_server_brokertopicmetrics_replicationbytesout_total 8',
    'kafka_server_brokertopicmetrics_reassignmentbytesin_total 6',
    'kafka_server_replicamanager_underreplicatedpartitions 1',
    'kafka_server_replicamanager_reassigningpartitions 1',
    'kafka_server_leaderreplication_byte_rate 2000',
    'jackdaw_group_stale_commits_total{outcome="ignored"} 3',
    'jackdaw_client_workarounds_total{workaround="kafkajs-rejoin"} 2',
    'kafka_server_followerreplication_byte_rate 1000',
    'kafka_server_replicamanager_isrshrinks_total 4',
    'kafka_server_replicamanager_isrshrinkspersec 4',
    'kafka_controller_kafkacontroller_activecontrollercount 0',
    'kafka_controller_kafkacontroller_globalpartitioncount 3',
    'kafka_controller_controllerstats_uncleanleaderelections_total 0',
    'kafka_cluster_partition_underreplicated{topic="orders",partition="0"} 1',
    'kafka_cluster_partition_atminisr{topic="orders",partition="0"} 1',
    'kafka_log_log_logendoffset{topic="orders",partition="1"} 25',
    'kafka_server_fetcherlagmetrics_consumerlag{topic="orders",partition="1"} 4',
    'kafka_server_raftmetrics_current_leader 2',
    'kafka_server_raftmetrics_current_state{state="follower",current_state="follower"} 1',
    'kafka_server_raftmetrics_current_state{state="leader",current_state="follower"} 0',
    'kafka_server_raftmetrics_append_records_rate 0',
    'kafka_server_raftmetrics_fetch_records_rate 1.5',
    'kafka_server_raftchannelmetrics_request_total 7',
    'kafka_server_raftchannelmetrics_response_total 8',
    'kafka_topic_partitions{topic="orders"} 2',
    'kafka_coordinator_group_groupmetadatamanager_numgroups 4',
    'kafka_coordinator_group_groupmetadatamanager_numgroupsstable 4',
    'kafka_server_group_coordinator_metrics_group_count{protocol="consumer"} 1',
    'kafka_server_group_coordinator_metrics_consumer_group_count{state="Stable"} 1',
    'kafka_server_group_coordinator_metrics_classic_group_count{state="Stable"} 1',
    'kafka_server_group_coordinator_metrics_consumer_group_rebalance_count 7',
    'kafka_server_group_coordinator_metrics_streams_group_count{state="Stable"} 2',
    'kafka_server_group_coordinator_metrics_streams_group_rebalance_count 3',
    'kafka_server_transaction_coordinator_metrics_partition_load_time_max 30',
    'kafka_server_transaction_coordinator_metrics_partition_load_time_avg 20',
    'kafka_coordinator_transaction_transactionmarkerchannelmanager_unknowndestinationqueuesize 2',
    'kafka_coordinator_transaction_transactionmarkerchannelmanager_logappendretryqueuesize 1',
    'jackdaw_transaction_ids{state="Ongoing"} 3',
    'jackdaw_transactions_ended_total{outcome="aborted"} 5',
    'jackdaw_transactions_timedout_total 4',
    'kafka_consumergroup_lag{consumergroup="g\\"1",topic="orders",partition="0"} 5',
    'kafka_server_socket_server_metrics_connection_count{listener="PLAINTEXT"} 3',
    'kafka_server_brokerstate 3',
  ]) {
    assert.ok(lines.has(line), line);
  }
});

test('cluster-wide and leader-only series are exposed by only one broker', async () => {
  const page = await pageOf();
  assert.ok(!/^kafka_brokers /m.test(page));
  assert.ok(!page.includes('kafka_cluster_partition_replicascount{topic="orders",partition="1"}'));
});

test("a coordinator without a replica of the partition reports the group's sampled lag, if it is known", async () => {
  const lagOf = async (state: BrokerState): Promise<string | undefined> =>
    /^kafka_consumergroup_lag\{.*\} (.+)$/m.exec(await pageOf({ sources: sourcesOf(state) }))?.[1];
  assert.equal(await lagOf({ sampledLag: 70 }), '5');
  assert.equal(await lagOf({ sampledLag: 70, replicas: [] }), '70');
  assert.equal(await lagOf({ replicas: [] }), undefined);
});

test('every line of the page is a comment or a sample, and no family comes twice', async () => {
  const page = await pageOf({ includeProcess: true }, (metrics) => metrics.fsyncDuration.observe(0.002));
  const families: string[] = [];
  for (const line of page.split('\n')) {
    if (line === '') continue;
    const type = /^# TYPE (\S+) (gauge|counter|histogram|summary)$/.exec(line);
    if (type !== null) families.push(type[1] ?? '');
    else assert.match(line, /^# HELP |^[a-z_:][a-z0-9_:]*(\{[^\n]*\})? (-?[0-9.e+-]+|NaN|[+-]Inf)$/i, line);
  }
  assert.equal(new Set(families).size, families.length);
  assert.ok(page.endsWith('\n'));
  assert.ok(page.includes('process_cpu_seconds_total'));
});

test('repeated scrapes do not double-count, and a quick second scrape gets the cached page', async () => {
  const traffic = trafficOf({ orders: { messagesIn: 10 } });
  const growing = sourcesOf({ traffic });
  const messages = async (metrics: BrokerMetrics): Promise<string | undefined> =>
    /messagesin_total\{topic="orders"\} (\d+)/.exec(await textOf(metrics))?.[1];
  const uncached = new BrokerMetrics({ sources: growing, platform, includeProcess: false, cacheMs: 0 });
  const cached = new BrokerMetrics({ sources: growing, platform, includeProcess: false, cacheMs: 60_000 });
  assert.deepEqual([await messages(uncached), await messages(cached)], ['10', '10']);
  traffic.of('orders').messagesIn = 12;
  assert.deepEqual([await messages(uncached), await messages(cached)], ['12', '10']);
  uncached.close();
  cached.close();
});

test('unknown values are omitted instead of reported as 0', async () => {
  const page = await pageOf();
  assert.match(page, /^kafka_server_transaction_coordinator_metrics_partition_load_time_max /m);
  assert.doesNotMatch(page, /group_coordinator_metrics_partition_load_time|jackdaw_gateway_|_authentication_total/);
});

test('requests are counted by version and error, with their quantiles in milliseconds', async () => {
  const page = await pageOf({}, ({ requests }) => {
    for (let index = 0; index < 99; index++) {
      requests.observe({
        api: 'Produce',
        version: 12,
        errorCode: 0,
        localSeconds: 0.0002,
        remoteSeconds: 0.0006,
        throttleSeconds: 0,
      });
    }
    requests.observe({ api: 'Produce', version: 9, errorCode: 6, localSeconds: 0, remoteSeconds: 4, throttleSeconds: 0 });
  });
  assert.match(page, /kafka_network_requestmetrics_requests_total\{request="Produce",version="12"\} 99\n/);
  assert.match(page, /kafka_network_requestmetrics_errors_total\{request="Produce",error="0",error_name="NONE"\} 99\n/);
  assert.match(
    page,
    /kafka_network_requestmetrics_errors_total\{request="Produce",error="6",error_name="NOT_LEADER_OR_FOLLOWER"\} 1\n/,
  );
  assert.match(page, /kafka_network_requestmetrics_totaltimems\{request="Produce",quantile="0\.5"\} 0\.7/);
  assert.match(page, /kafka_network_requestmetrics_totaltimems\{request="Produce",quantile="0\.999"\} [234]\d{3}/);
  assert.match(page, /kafka_network_requestmetrics_localtimems\{request="Produce",quantile="0\.5"\} 0\.1/);
  assert.match(page, /kafka_network_requestmetrics_remotetimems\{request="Produce",quantile="0\.5"\} 0\.(59|6)/);
  assert.match(page, /jackdaw_request_duration_seconds_bucket\{api="Produce",le="0\.001"\} 99\n/);
  assert.match(page, /jackdaw_request_duration_seconds_bucket\{api="Produce",le="\+Inf"\} 100\n/);
  assert.match(page, /jackdaw_request_duration_seconds_count\{api="Produce"\} 100\n/);
});

test('request quantiles cover only the last few minutes', () => {
  const manual = new ManualClock();
  const requests = new RequestMetrics(manual);
  const observe = (count: number, ms: number): void => {
    const seconds = { localSeconds: ms / 1_000, remoteSeconds: 0, throttleSeconds: 0 };
    for (let i = 0; i < count; i++) requests.observe({ api: 'Produce', version: 12, errorCode: 0, ...seconds });
  };
  const medianMs = (): number => [...requests.apis()][0]?.total.quantileMs(0.5) ?? 0;
  observe(100_000, 1);
  assert.ok(medianMs() < 1.1);
  manual.advance(10 * 60_000);
  observe(100, 500);
  assert.ok(medianMs() > 450, `${medianMs()} ms`);
  // The weights are rescaled every hour, which must not affect the result.
  manual.advance(3_600_000);
  observe(1, 1);
  assert.ok(medianMs() < 1.1);
  assert.equal([...requests.apis()][0]?.sinceStart.count, 100_101);
});

test('the page attributes event-loop stalls, including those of the previous scrape', async () => {
  const followers: LoopFollower[] = [];
  const loop = { follow: (follower: LoopFollower) => void followers.push(follower) } as unknown as LoopWatch;
  const metrics = new BrokerMetrics({
    sources,
    includeProcess: false,
    cacheMs: 0,
    platform: { ...platform, loop },
  });
  const lines = async (): Promise<string[]> => (await textOf(metrics)).split('\n').filter((line) => line.includes('eventloop'));
  await lines();
  followers[0]?.onLag?.(3_000);
  followers[0]?.onStall?.({
    work: 'GET /metrics',
    heldMs: 3_000,
    computingMs: 2_000,
    garbageMs: 500,
    diskMs: 0,
    waitingMs: 500,
  });
  for (const scraper of ['one', 'another']) {
    const page = new Set(await lines());
    assert.ok(page.has('jackdaw_eventloop_lag_seconds{quantile="1"} 3'), scraper);
    assert.ok(page.has('jackdaw_eventloop_stalls_total{work="GET /metrics"} 1'), scraper);
    assert.ok(page.has('jackdaw_eventloop_stall_seconds_total{work="GET /metrics",spent="computing"} 2'), scraper);
  }
  metrics.close();
});

test('a page with ten thousand topics is generated in short time slices', async () => {
  const traffic = trafficOf(Object.fromEntries(Array.from({ length: 10_000 }, (_none, i) => [`topic-${i}`, { bytesIn: 1 }])));
  // Each clock read advances the time by 0.1 ms.
  let nowMs = 0;
  const slow = { ...platform, clock: { monotonicMs: () => (nowMs += 0.1), wallMs: () => 0 } };
  let longestMs = 0;
  let turnMs = 0;
  let isDone = false;
  const others = (): void => {
    longestMs = Math.max(longestMs, nowMs - turnMs);
    turnMs = nowMs;
    if (!isDone) setImmediate(others);
  };
  others();
  const page = await pageOf({ sources: sourcesOf({ traffic }), platform: slow });
  isDone = true;
  assert.equal(page.match(/^kafka_server_brokertopicmetrics_bytesinpersec\{/gm)?.length, 10_000);
  assert.ok(nowMs > 100, 'the page was made in a few steps');
  assert.ok(longestMs < 10, `others had to wait for ${longestMs} ms`);
});

test('perPartition=auto omits partition metrics above its limit, and on does not', async () => {
  const replicas = Array.from({ length: maxAutoPartitions + 1 }, (_, partition) => replicaOf(partition, true));
  assert.ok(!(await pageOf({ sources: sourcesOf({ replicas }) })).includes('kafka_log_log_size{'));
  assert.ok((await pageOf({ sources: sourcesOf({ replicas: replicas.slice(1) }) })).includes('kafka_log_log_size{'));
  assert.ok((await pageOf({ sources: sourcesOf({ replicas, perPartition: 'on' }) })).includes('kafka_log_log_size{'));
  assert.ok(!(await pageOf({ sources: sourcesOf({ perPartition: 'off' }) })).includes('kafka_log_log_size{'));
});

test('a histogram puts each duration into the first bucket that holds it', () => {
  const histogram = new LatencyHistogram();
  for (const seconds of [0, 0.0001, 0.00011, 0.05, 100]) histogram.observe(seconds);
  const counts = histogram.cumulativeCounts();
  assert.equal(counts[0], 2);
  assert.equal(counts[1], 3);
  assert.equal(counts.at(-1), 4);
  assert.equal(histogram.count, 5);
});

test('label values cannot break out of their quotes', () => {
  const samples = (): Sample[] => [{ labels: { a: 'q"\\\n}' }, value: 1 }];
  assert.equal(
    [...familyParts({ name: 'x', help: 'h', type: 'gauge', samples })].join(''),
    '# HELP x h\n# TYPE x gauge\nx{a="q\\"\\\\\\n}"} 1\n',
  );
});

test('brokers in one process keep their metrics apart, and out of the global registry', async () => {
  const pages = await Promise.all(
    [false, true].map((isStarted) => pageOf({ sources: sourcesOf({ isStarted }), includeProcess: true })),
  );
  assert.deepEqual(
    pages.map((page) => /^kafka_server_brokerstate (\d+)/m.exec(page)?.[1]),
    ['1', '3'],
  );
  assert.deepEqual(register.getMetricsAsArray(), []);
});

test('a registered family shows only its current samples, and disappears with the last one', async () => {
  const registry = new MetricRegistry();
  const render = (...samples: Sample[]): Promise<string> =>
    registry.render({ name: 'x', help: 'h', type: 'counter', samples: () => samples });
  const head = '# HELP x h\n# TYPE x counter\n';
  const [a, b] = [
    { labels: { k: 'a' }, value: 1 },
    { labels: { k: 'q"\\\n' }, value: 2 },
  ];
  assert.equal(await render(a, b), `${head}x{k="a"} 1\nx{k="q\\"\\\\\\n"} 2\n`);
  assert.equal(await render(a), `${head}x{k="a"} 1\n`);
  assert.equal(await render(), '');
});

test('a counter that rounds to just below 0 does not fail the scrape, and a gauge may be negative', async () => {
  const registry = new MetricRegistry();
  assert.match(await registry.render({ ...gauge('x', 'h', () => -1e-18), type: 'counter' }), /^x 0$/m);
  assert.match(await registry.render(gauge('y', 'h', () => -1)), /^y -1$/m);
});

test('a denial replaces the cached page, but only once', async () => {
  const access = { denials: 0 };
  const denying = sourcesOf({ access });
  const metrics = new BrokerMetrics({ sources: denying, platform, includeProcess: false, cacheMs: 60_000 });
  const shown: (string | undefined)[] = [];
  for (; access.denials < 3; access.denials++) shown.push(/^jackdaw_access_denied_total (\d+)/m.exec(await textOf(metrics))?.[1]);
  assert.deepEqual(shown, ['0', '1', '1']);
  metrics.close();
});
