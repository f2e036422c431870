/** Tests that a mirror keeps settings and group positions through a promotion, and reports what it cannot copy. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import {
  alterConfigs,
  alterMirrorTopics,
  alterShareOffsets,
  commitOffsets,
  describeConfigs,
  describeMirrors,
  fetchGroupPositions,
  mirrorLag,
  problemOf,
  promotionObstacle,
  type Cluster,
} from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { startCluster } from '@jackdaw/testing';
import { isCopied, mirror, promote, recordsOf } from './two-clusters.ts';

type Config = Record<string, string | number>;

async function withOrders(context: TestContext, configs: { source?: Config; target?: Config } = {}) {
  const [source, target] = await Promise.all([
    startCluster({ config: configs.source ?? {} }),
    startCluster({ config: configs.target ?? {} }),
  ]);
  context.after(() => Promise.all([source.stop(), target.stop()]));
  const [from, to] = [await source.client(), await target.client()];
  await source.createTopic('orders');
  await source.produce('orders', ['a', 'b', 'c', 'd', 'e']);
  const start = async (settings: Record<string, string> = {}) => {
    await mirror(to, { 'bootstrap.servers': source.bootstrapServers, ...settings });
    await retryUntil('the copy', isCopied(from, to, 'orders'));
  };
  return { source, target, from, to, start };
}

const at = (offset: number) => [{ topic: 'orders', partition: 0, offset }];
const positionOf = async (cluster: Cluster, group: string) => (await fetchGroupPositions(cluster, group))[0]?.offset;
const statusOf = async (cluster: Cluster) => (await describeMirrors(cluster))[0]!;
const set = (cluster: Cluster, key: string, value: string) =>
  alterConfigs(cluster, { type: 'topic', name: 'orders' }, [{ key, value, operation: 'set' }]);

test("M1, M11: a copy has the source's effective configs, which are fixed until the promotion", async (context) => {
  const { to, start } = await withOrders(context, {
    source: { 'log.retention.hours': 8_760 },
    target: { 'log.cleanup.policy': 'compact' },
  });
  await start();
  assert.match((await set(to, 'retention.ms', '-1')).error?.message ?? '', /Change it in the source cluster, or after/);
  assert.equal((await set(to, 'unclean.leader.election.enable', 'true')).error, undefined);
  await promote(to, 'orders', 'finishing');
  const [configs] = await describeConfigs(to, [{ type: 'topic', name: 'orders' }], { keys: ['cleanup.policy', 'retention.ms'] });
  assert.deepEqual(Object.fromEntries(configs!.entries.map(({ name, value }) => [name, value])), {
    'cleanup.policy': 'delete',
    'retention.ms': '31536000000',
  });
  assert.equal((await set(to, 'retention.ms', '-1')).error, undefined);
});

test('M4, M8: groups of every type are copied, never beyond the log end, and not over a local commit', async (context) => {
  const { from, to, start } = await withOrders(context);
  await commitOffsets(from, 'moved', { offsets: at(1) });
  await commitOffsets(from, 'beyond', { offsets: at(3_000) });
  await alterShareOffsets(from, 'workers', at(2));
  await start();
  const positions = () => Promise.all(['moved', 'beyond', 'workers'].map((group) => positionOf(to, group)));
  await retryUntil('the offsets', async () => (await positions()).join() === '1,5,2');
  await commitOffsets(to, 'moved', { offsets: at(4) });
  await alterShareOffsets(from, 'workers', at(3));
  await promote(to, 'orders', 'finishing');
  assert.deepEqual(await positions(), [4, 5, 3]);
  assert.deepEqual((await statusOf(to)).promoted, [{ topic: 'orders', sourceTopic: 'orders', copiedEndOffsets: [5] }]);
});

test('M7: the status names what is not copied, and a group that cannot be copied holds back the promotion', async (context) => {
  const { source, target, from, to, start } = await withOrders(context);
  await Promise.all([
    source.createTopic('taken'),
    target.createTopic('taken'),
    commitOffsets(from, 'billing', { offsets: at(1) }),
  ]);
  await alterShareOffsets(to, 'billing', [{ topic: 'taken', partition: 0, offset: 0 }]);
  await start({ topics: 'orders,taken,typo' });
  const problems = async () =>
    (await statusOf(to)).problems
      .map(({ kind, resource }) => `${kind} ${resource}`)
      .sort()
      .join();
  await retryUntil('the problems', async () => (await problems()) === 'group billing,topic taken,topic typo');

  await alterMirrorTopics(to, 'old', 'promote', ['orders']);
  await retryUntil('the reason', async () => (await problems()).includes('promotion billing'));
  assert.equal((await statusOf(to)).topics[0]?.state, 'draining');
  await alterConfigs(to, { type: 'mirror', name: 'old' }, [{ key: 'groups.exclude', value: 'billing', operation: 'set' }]);
  await retryUntil('the promotion', async () => (await statusOf(to)).promoted.length === 1);
});

test('M10: a promotion waits for an idle source, and the copy goes on after it is cancelled', async (context) => {
  const { source, from, to, start } = await withOrders(context);
  await start({ 'promotion.idle.ms': '3600000' });
  await alterMirrorTopics(to, 'old', 'promote', ['orders']);
  await retryUntil('the reason', async () => {
    const { topics, promotionIdleMs } = await statusOf(to);
    return promotionObstacle(topics[0]!, promotionIdleMs)?.kind === 'writes';
  });
  assert.deepEqual(await alterMirrorTopics(to, 'old', 'cancel', ['orders']), [{ name: 'orders', error: undefined }]);
  await source.produce('orders', ['late']);
  await retryUntil('the late record', isCopied(from, to, 'orders'));
  assert.equal((await statusOf(to)).topics[0]?.state, 'mirroring');
  assert.deepEqual(await recordsOf(to, 'orders'), await recordsOf(from, 'orders'));
});

test('M5: with a dead source, the lag is unknown and the status says why', async (context) => {
  const { source, to, start } = await withOrders(context);
  await start();
  await retryUntil('no lag', async () => mirrorLag((await statusOf(to)).topics[0]!) === 0);
  await source.broker(1).kill();
  await retryUntil('the problem', async () => problemOf((await statusOf(to)).topics[0]!) !== null);
  const [orders] = (await statusOf(to)).topics;
  assert.match(problemOf(orders!) ?? '', /cannot fetch from/);
  assert.equal(mirrorLag(orders!), null);
  assert.ok(orders!.partitions[0]!.lagMs! >= 3_000 && orders!.partitions[0]!.lastContactAgeMs! >= 3_000);
});

test('a copy of a compacted topic is compacted while it is mirrored', async (context) => {
  const { source, from, to, start } = await withOrders(context, {
    source: { 'log.cleaner.enable': 'false' },
    target: { 'log.cleaner.backoff.ms': 50 },
  });
  const configs = { 'cleanup.policy': 'compact', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0' };
  await source.createTopic('prices', { configs });
  await start();
  let price = 0;
  await retryUntil('a compacted copy', async () => {
    await source.produce('prices', [{ key: 'tea', value: String(++price) }]);
    await retryUntil('the record', isCopied(from, to, 'prices'));
    return (await recordsOf(to, 'prices')).length < price;
  });
  await promote(to, 'prices', 'finishing');
  assert.equal((await recordsOf(to, 'prices')).at(-1), (await recordsOf(from, 'prices')).at(-1));
});

test('a group that was moved back here holds back the promotion', async (context) => {
  const { from, to, start } = await withOrders(context);
  await commitOffsets(from, 'billing', { offsets: at(4) });
  await start();
  await retryUntil('the offset', async () => (await positionOf(to, 'billing')) === 4);
  await commitOffsets(to, 'billing', { offsets: at(1) });
  await alterMirrorTopics(to, 'old', 'promote', ['orders']);
  await retryUntil('the reason', async () =>
    (await statusOf(to)).problems.some(
      ({ kind, message }) => kind === 'promotion' && message.includes('has its own offset here'),
    ),
  );
  assert.equal(await positionOf(to, 'billing'), 1);
});
