/** The console and /metrics on a broker with 1 GiB whose groups are very large, but within their limits. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { apis, ErrorCode, isRetriable } from '@jackdaw/protocol';
import { skipUnlessLinux } from './capped-broker.ts';
import { HttpBroker } from './http-broker.ts';

test('subscriptions to 400,000 missing topics cost the console and /metrics nothing', { skip: skipUnlessLinux }, async (t) => {
  const broker = await HttpBroker.start();
  t.after(() => broker.capped.stop());
  const connection = await broker.capped.open('mallory');
  await connection.request({ ...apis.findCoordinator, version: 4, body: { keyType: 0, coordinatorKeys: ['large'] } });
  for (let member = 0; member < 4;) {
    const subscribedTopicNames = ['alice', ...Array.from({ length: 100_000 }, (_, i) => `t.${member}.${i}`)];
    const joining = { groupId: 'large', memberId: `m${member}`, memberEpoch: 0, rebalanceTimeoutMs: 60_000 };
    const body = { ...joining, subscribedTopicNames, topicPartitions: [] };
    const { errorCode } = await connection.request({ ...apis.consumerGroupHeartbeat, version: 1, body, timeoutMs: 60_000 });
    if (errorCode === ErrorCode.NONE) member++;
    else {
      assert.ok(isRetriable(errorCode), `error ${errorCode}`);
      await sleep(200);
    }
  }
  const page = await broker.console('alice');
  const stallMs = await broker.capped.longestStallMs(async () => {
    let items: { topics: number }[] = [];
    while (items.length === 0) ({ items } = (await page.request('GET', '/api/v1/groups')).json as { items: typeof items });
    assert.equal(items[0]?.topics, 1);
    assert.equal((await page.request('GET', '/metrics')).status, 200);
  });
  assert.ok(stallMs < 1_000, `another client waited for ${stallMs} ms`);
});
