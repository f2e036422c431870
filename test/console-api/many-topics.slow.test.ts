/** Tests that the console serves a list of thousands of topics from memory, without any Kafka requests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTopics } from '@jackdaw/client';
import type { Page, TopicRow } from '@jackdaw/console';
import { startCluster } from '@jackdaw/testing';
import { ApiClient } from './api-client.ts';

const topics = 2_000;

test(`paging through ${topics} topics sends no Kafka requests`, async () => {
  await using cluster = await startCluster({ config: { 'admin.port': 0, 'jackdaw.durability': 'page-cache' } });
  const client = await cluster.client();
  const names = Array.from({ length: topics }, (_, i) => `topic-${i}`);
  for (const { error } of await createTopics(
    client,
    names.map((name) => ({ name, partitions: 1 })),
  ))
    assert.equal(error, undefined);
  const api = ApiClient.of(cluster);
  await cluster.waitFor('all topics', async () => (await api.get<Page<TopicRow>>('/topics')).total === topics);
  const before = await requestsOf(api);
  for (let page = 0; page < 20; page++) {
    const { items } = await api.get<Page<TopicRow>>(`/topics?offset=${page * 100}&limit=100&sort=bytes`);
    assert.equal(items.length, 100);
  }
  // Send one request that is counted. A scrape that includes it was taken after all page loads.
  await client.fetchMetadata([]);
  let after = before;
  await cluster.waitFor('a later scrape', async () => (after = await requestsOf(api)) > before);
  assert.equal(after, before + 1);
});

/** Returns the total number of Kafka requests that the broker has handled. */
async function requestsOf(api: ApiClient): Promise<number> {
  // The metrics text is cached for one second.
  const { text } = await api.request('/metrics');
  const lines = text.split('\n').filter((line) => line.startsWith('kafka_network_requestmetrics_requests_total'));
  return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}
