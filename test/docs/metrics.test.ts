/**
 * Checks that docs/reference/metrics.md lists exactly the metrics and labels that brokers expose, and that its queries use only
 * those.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import {
  alterConfigs,
  alterShareOffsets,
  apis,
  commitOffsets,
  describeMirrors,
  sidelineBroker,
  TransactionalProducer,
} from '@jackdaw/client';
import { zeroUuid } from '@jackdaw/protocol';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { metricsData, producerMetrics } from '../telemetry/payloads.ts';
import { root } from './manual.ts';

const page = readFileSync(`${root}docs/reference/metrics.md`, 'utf8');
/** The labels of each documented metric, keyed by metric name. */
const described = new Map(
  [...page.matchAll(/^\| `([a-z\d_]+)` \|([^|]*)\|/gm)].map(([, name = '', labels = '']) => [name, labels.match(/\w+/g) ?? []]),
);

const finding = 'jackdaw_health_finding';
const storePath = mkdtempSync(join(tmpdir(), 'jackdaw-metrics-'));
let cluster: TestCluster;
let source: TestCluster;
/** The labels of each metric that any broker exposes, excluding process metrics. */
const served = new Map<string, Set<string>>();

before(async () => {
  // Follower metrics need at least two nodes.
  const config = { 'admin.port': 0, 'schema.registry.port': 0, 'authorizer.class.name': 'StandardAuthorizer' };
  const tier = {
    'remote.log.storage.system.enable': true,
    'jackdaw.store.url': pathToFileURL(storePath).href,
    'remote.log.manager.task.interval.ms': 100,
    'jackdaw.backup.enable': true,
    'jackdaw.backup.encryption.key': 'k'.repeat(32),
    'jackdaw.backup.interval.ms': 500,
  };
  const archive = { configs: { 'remote.storage.enable': 'true', 'local.retention.ms': '1' } };
  const topics = { orders: {}, archive, later: { configs: { 'jackdaw.schedule.enable': 'true' } } };
  cluster = await startCluster({ brokers: 3, secure: true, topics, config: { ...config, ...tier } });
  await cluster.produce('archive', ['one']);
  await cluster.produce('orders', ['one']);
  await (await TransactionalProducer.open(await cluster.client(), { transactionalId: 'billing' })).close();
  await commitOffsets(await cluster.client(), 'billing', { offsets: [{ topic: 'orders', partition: 0, offset: 1 }] });
  await copyTopics();
  await pushTelemetry();
  // Without state, the leader would unload the share partition and its metrics half a second after the fetch.
  await alterShareOffsets(await cluster.client(), 'workers', [{ topic: 'orders', partition: 0, offset: 0 }]);
  await fetchAsShareMember();
  // Send a request, so that the API port exposes its request metrics.
  await (await fetch(`http://127.0.0.1:${cluster.broker(1).broker?.registryPort}/subjects`)).text();
  const waiting = waitForRecords();
  const scrape = async (): Promise<boolean> => {
    for (const { broker } of cluster.brokers) {
      const response = await fetch(`http://127.0.0.1:${broker?.adminPort}/metrics`);
      for (const line of (await response.text()).split('\n')) addMetricLine(line);
    }
    const hasUploaded = served.get('kafka_server_brokertopicmetrics_remotecopybytes_total')?.has('topic') === true;
    return hasUploaded && [...described.keys()].every((name) => name === finding || served.has(name));
  };
  // Some metrics appear only once a coordinator has loaded. If one never appears, the first test names it.
  await cluster.waitFor('every documented metric', scrape, 15_000).catch(() => undefined);
  await cluster.produce('orders', ['two']);
  await waiting;
  // A sidelined broker causes a health finding. Do this last, because moving its leaderships removes other metrics.
  await sidelineBroker(await cluster.client(), 3);
  await cluster.waitFor('a health finding', () => scrape().then(() => served.has(finding)));
});

after(async () => {
  await Promise.all([cluster?.stop(), source?.stop()]);
  rmSync(storePath, { recursive: true, force: true });
});

/** Starts a mirror, so that mirror metrics are exposed. */
async function copyTopics(): Promise<void> {
  source = await startCluster({ brokers: 1, topics: ['payments'] });
  await source.produce('payments', ['one']);
  const client = await cluster.client();
  const settings = { 'bootstrap.servers': source.bootstrapServers, topics: 'payments' };
  const changes = Object.entries(settings).map(([key, value]) => ({ key, value, operation: 'set' as const }));
  assert.equal((await alterConfigs(client, { type: 'mirror', name: 'old' }, changes)).error, undefined);
  await cluster.waitFor('the copy', async () => (await describeMirrors(client))[0]?.topics[0]?.partitions[0]?.logEndOffset === 1);
}

/** Pushes a producer's metrics, so that the metrics of clients are exposed. */
async function pushTelemetry(): Promise<void> {
  const client = await cluster.client();
  await alterConfigs(client, { type: 'client-metrics', name: 'all' }, [{ key: 'metrics', value: '*', operation: 'set' }]);
  const query = { clientId: null, principal: null, address: null, includeSeries: false };
  await cluster.waitFor('the subscription', async () => (await client.callNode(1, apis.describeClients, query)).hasSubscriptions);
  const options = { lane: 'telemetry' };
  const subscription = await client.callNode(1, apis.getTelemetrySubscriptions, { clientInstanceId: zeroUuid }, options);
  const metrics = metricsData(producerMetrics(1, 0, 0));
  await client.callNode(1, apis.pushTelemetry, { ...subscription, terminating: false, compressionType: 0, metrics }, options);
}

/** Sends a Fetch that waits for records, so that the metric for waiting requests is exposed. */
async function waitForRecords(): Promise<void> {
  const client = await cluster.client();
  const { topicId } = await client.topic('orders');
  const partitions = [{ partition: 0, fetchOffset: 1, partitionMaxBytes: 1_000 }];
  const request = { maxWaitMs: 20_000, minBytes: 1, maxBytes: 1_000, topics: [{ topic: 'orders', topicId, partitions }] };
  await client.callNode(await client.leaderOf('orders', 0), apis.fetch, request, { lane: 'waiting' });
}

/** Sends a ShareFetch, so that share group metrics are exposed. */
async function fetchAsShareMember(): Promise<void> {
  const client = await cluster.client();
  const { topicId } = await client.topic('orders');
  const limits = { maxWaitMs: 0, minBytes: 1, maxBytes: 1_000, maxRecords: 1, batchSize: 1 };
  const topics = [{ topicId: topicId ?? '', partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }];
  const request = { groupId: 'workers', memberId: 'one', shareSessionEpoch: 0, ...limits, topics, forgottenTopicsData: [] };
  const { errorCode } = await client.callNode(await client.leaderOf('orders', 0), apis.shareFetch, request, { lane: 'share' });
  assert.equal(errorCode, 0);
}

function addMetricLine(line: string): void {
  const [, full = '', labels = ''] = /^([a-z\d_]+)(?:\{(.*)\})? \S+$/.exec(line) ?? [];
  if (full === '') return;
  const name = full.replace(/(_seconds)_(bucket|sum|count)$/, '$1');
  const known = served.get(name) ?? new Set();
  for (const [, label = ''] of labels.matchAll(/(\w+)="/g)) if (label !== 'le') known.add(label);
  served.set(name, known);
}

/** Whether this is Kafka's `persec` alias of a counter. The page describes these aliases once rather than listing each. */
const isSecondName = (name: string): boolean => name.endsWith('persec') && served.has(name.replace(/persec$/, '_total'));

test('the documented metrics and labels are exactly those that brokers expose', () => {
  assert.ok(served.size > 80, `only ${served.size} metrics`);
  const signatureOf = ([name, labels]: readonly [string, Iterable<string>]): string =>
    [name, ...[...labels].toSorted()].join(' ');
  const signatures = [...served].filter(([name]) => !isSecondName(name)).map(signatureOf);
  assert.deepEqual([...described].map(signatureOf).toSorted(), signatures.toSorted());
});

test('the queries use only metrics that exist', () => {
  const queried = [...page.matchAll(/\b((?:kafka|jackdaw)_[a-z\d_]+)\b/g)].map(([, name = '']) => name.replace(/_bucket$/, ''));
  assert.deepEqual(
    [...new Set(queried)].filter((name) => !described.has(name) && !name.endsWith('_')),
    [],
  );
});
