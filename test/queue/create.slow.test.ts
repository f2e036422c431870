/** Tests `jackdaw queue create`: its defaults, reruns, and conflicts with existing topics and groups. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { commitOffsets, deleteTopics, describeConfigs, findTopic, type Cluster } from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { runJackdaw } from './run-jackdaw.ts';

let cluster: TestCluster;
let client: Cluster;

before(async () => {
  cluster = await startCluster();
  client = await cluster.client();
});
after(() => cluster.stop());

const create = (args: string) => runJackdaw(cluster, `queue create ${args}`);

async function configsOf(type: 'topic' | 'group', name: string): Promise<Record<string, string | null>> {
  const [described] = await describeConfigs(client, [{ type, name }]);
  return Object.fromEntries(described?.entries.filter(({ source }) => source === type).map((one) => [one.name, one.value]) ?? []);
}

test('a queue gets its topics and group config, and a rerun creates only what is missing', async () => {
  const created = await create('images -p 2 --attempts 3 --backoff 1s --lock-duration 20s');
  assert.equal(created.code, 0, created.stderr);
  assert.match(created.stderr, /Retention deletes a job after 14d, once it has finished/);
  assert.deepEqual(await configsOf('group', 'images'), {
    'errors.deadletterqueue.copy.record.enable': 'true',
    'errors.deadletterqueue.topic.name': 'dlq.images',
    'share.auto.offset.reset': 'earliest',
    'share.delivery.count.limit': '3',
    'share.isolation.level': 'read_committed',
    'share.record.lock.duration.ms': '20000',
    'share.release.backoff.mode': 'exponential',
    'share.release.backoff.ms': '1000',
  });
  assert.equal((await configsOf('topic', 'images.schedule'))['jackdaw.schedule.dead.letter.topic'], 'dlq.images');
  assert.equal((await configsOf('topic', 'dlq.images'))['retention.ms'], '-1');
  assert.equal((await configsOf('topic', 'dlq.images'))['max.message.bytes'], '8388608');

  await deleteTopics(client, ['images.schedule']);
  const rerun = JSON.parse((await create('images -o json')).stdout) as { name: string; status: string }[];
  assert.deepEqual(
    rerun.filter(({ status }) => status !== 'exists').map(({ name }) => name),
    ['images.schedule'],
  );
  assert.equal((await findTopic(client, 'images.schedule'))?.partitions.length, 2);

  const conflict = await create('images -p 3 --attempts 4');
  assert.equal(conflict.code, 1);
  assert.match(conflict.stderr, /topic images: partitions is 2, not 3/);
  assert.match(conflict.stderr, /group config set images share.delivery.count.limit=4/);
  assert.equal((await configsOf('group', 'images'))['share.delivery.count.limit'], '3');
});

test('a backoff of more than a minute is within the default bound', async () => {
  assert.equal((await create('patient --backoff 10m --max-backoff 1h')).code, 0);
  assert.equal((await configsOf('group', 'patient'))['share.release.backoff.max.ms'], '3600000');
});

test('an existing topic keeps its retention, with a warning', async () => {
  await cluster.createTopic('short', { configs: { 'retention.ms': '3600000' } });
  const { code, stderr } = await create('short');
  assert.equal(code, 0, stderr);
  assert.match(stderr, /topic short keeps its settings: retention.ms is 3600000/);
  assert.match(stderr, /Retention deletes a job after 1h/);
  assert.match(stderr, /Added jackdaw.dedup.window.ms=600000 to topic short/);
});

test('nothing is created in a dry run, after a conflict or with an invalid option', async () => {
  await cluster.createTopic('compacted', { configs: { 'cleanup.policy': 'compact' } });
  await commitOffsets(client, 'consumed', { offsets: [{ topic: 'compacted', partition: 0, offset: 0 }] });
  const cases = [
    ['dry', '--dry-run', 0, /Retention deletes/],
    ['compacted', '', 1, /cleanup.policy is compact, not delete/],
    ['consumed', '', 1, /is a consumer group/],
    ['locked', '--lock-duration 2h', 1, /group locked: .*share.record.lock.duration.ms/],
    ['never', '--attempts 0', 1, /must be at least 1/],
    ['often', '--attempts 11', 1, /range 1 to 10 .*group.share.max.delivery.count.limit/s],
    ['slow', '--max-backoff 2d', 1, /is 172800000, but the limit is 86400000.*group.share.max.release.backoff.ms/],
    ['backward', '--backoff 5m', 2, /USAGE: the backoff of 5 min exceeds the maximum/],
    ['unitless', '--retention 7', 2, /with a unit/],
    ['images.schedule', '', 2, /".schedule" is reserved/],
  ] as const;
  await Promise.all(
    cases.map(async ([name, options, expectedCode, message]) => {
      const { code, stderr } = await create(`${name} ${options}`);
      assert.match(stderr, message);
      assert.equal(code, expectedCode, stderr);
      assert.equal(await findTopic(client, `dlq.${name}`), null);
    }),
  );
});

test('an ordered queue with an id window can be paused and resumed', async () => {
  const { stdout } = await create('orders --ordered --id-window 1h');
  assert.match(stdout, /id window 1h.*, ordered/s);
  for (const topic of ['orders', 'orders.schedule']) {
    assert.equal((await configsOf('topic', topic))['jackdaw.dedup.window.ms'], '3600000');
  }
  for (const [verb, state] of [
    ['pause', 'paused'],
    ['resume', 'active'],
  ]) {
    assert.equal((await runJackdaw(cluster, `queue ${verb} orders`)).code, 0);
    assert.match((await runJackdaw(cluster, 'queue status orders')).stdout, new RegExp(`${state}, ordered`));
  }
  assert.match((await runJackdaw(cluster, 'queue pause absent')).stderr, /UNKNOWN_QUEUE: queue "absent" does not exist/);
});
