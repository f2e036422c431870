/** Tests which topics the console treats as internal. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs, ShareConsumer } from '@jackdaw/client';
import type { Page, TopicRow } from '@jackdaw/console';
import { startCluster } from '@jackdaw/testing';
import { ApiClient } from './api-client.ts';

test('the share group state topic is listed only with the internal topics', async (t) => {
  const config = { 'admin.port': 0, 'admin.host': '127.0.0.1', 'share.coordinator.state.topic.num.partitions': 1 };
  const cluster = await startCluster({ topics: ['jobs'], config });
  t.after(() => cluster.stop());
  const client = await cluster.client();
  const fromTheStart = { key: 'share.auto.offset.reset', operation: 'set', value: 'earliest' } as const;
  await alterConfigs(client, { type: 'group', name: 'workers' }, [fromTheStart]);
  await cluster.produce('jobs', ['one']);
  const worker = new ShareConsumer(client, { groupId: 'workers', topics: ['jobs'] });
  assert.equal((await worker.poll(20_000)).length, 1);
  await worker.close();

  const list = async (query: string) => (await ApiClient.of(cluster).get<Page<TopicRow>>(`/topics${query}`)).items;
  assert.equal((await list('?internal=1')).find(({ name }) => name === '__share_group_state')?.isInternal, true);
  assert.deepEqual(
    (await list('')).map(({ name }) => name),
    ['jobs'],
  );
});
