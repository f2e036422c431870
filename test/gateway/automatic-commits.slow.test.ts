/** Tests that the automatic commits of HTTP consumers cover only the records that the client has processed. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { deleteRecords, fetchOffsets, resetLiveOffsets } from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { HttpClient, jsonRecords } from './http-client.ts';

let cluster: TestCluster;
let http: HttpClient;

before(async () => {
  const config = { 'schema.registry.port': 0, 'group.initial.rebalance.delay.ms': 0, 'jackdaw.http.consumer.idle.ms': 3_000 };
  cluster = await startCluster({ config });
  http = HttpClient.of(cluster);
});
after(() => cluster.stop());

async function post(path: string, body: object): Promise<void> {
  const { status, text } = await http.request('POST', path, {
    body: JSON.stringify(body),
    type: 'application/vnd.kafka.v2+json',
  });
  assert.ok(status === 200 || status === 204, `${path}: ${status} ${text}`);
}

type Mode = 'subscription' | 'assignments';

function selectionOf(topic: string, mode: Mode): object {
  return mode === 'subscription' ? { topics: [topic] } : { partitions: [{ topic, partition: 0 }] };
}

/** Creates a topic with four records, and a consumer in a group of the same name. Returns the consumer's path. */
async function open(name: string, mode: Mode, options: object = { 'auto.offset.reset': 'earliest' }): Promise<string> {
  await cluster.createTopic(name, { partitions: 1 });
  await cluster.produce(name, ['0', '1', '2', '3']);
  const base = `/consumers/${name}/instances/a`;
  await post(`/consumers/${name}`, { name: 'a', format: 'json', ...options });
  await post(`${base}/${mode}`, selectionOf(name, mode));
  return base;
}

async function read(base: string, query = 'timeout=10000&max_bytes=2'): Promise<unknown[]> {
  const { json } = await http.request('GET', `${base}/records?${query}`, { accept: jsonRecords });
  return (json as { value: unknown }[]).map(({ value }) => value);
}

async function committed(name: string): Promise<number | undefined> {
  return (await fetchOffsets(await cluster.client(), name, [{ topic: name, partition: 0 }]))[0]?.offset;
}

describe('automatic commits', { concurrency: true }, () => {
  for (const mode of ['subscription', 'assignments'] as const) {
    test(`with ${mode}, an idle consumer is deleted without committing its last batch`, async () => {
      const name = `crashed-${mode}`;
      const base = await open(name, mode);
      assert.deepEqual(
        [await read(base), await read(base)],
        [
          [0, 1],
          [2, 3],
        ],
      );
      await cluster.waitFor('the deletion', async () => (await http.request('GET', `${base}/subscription`)).status === 404);
      await cluster.waitFor('the last commit', async () => ((await committed(name)) ?? 0) > 0);
      assert.equal(await committed(name), 2);
    });

    test(`with ${mode}, a client that restarts under the same name gets its last batch again`, async () => {
      const name = `restarted-${mode}`;
      const base = await open(name, mode);
      const restart = async () => {
        const request = { body: '{"name":"a"}', type: 'application/vnd.kafka.v2+json' };
        assert.equal(await http.errorOf('POST', `/consumers/${name}`, request), '409 40902');
      };
      assert.deepEqual(await read(base), [0, 1]);
      await restart();
      await post(`${base}/${mode}`, selectionOf(name, mode));
      assert.deepEqual(await read(base), [0, 1]);
      await post(`${base}/offsets`, {});
      await restart();
      assert.deepEqual(await read(base), [2, 3], 'a committed batch is not repeated');
      await restart();
      await http.request('DELETE', base);
      assert.equal(await committed(name), 2);
    });

    test(`with ${mode}, a consumer that its client deletes commits its last batch`, async () => {
      const base = await open(`closed-${mode}`, mode);
      assert.deepEqual(await read(base), [0, 1]);
      await http.request('DELETE', base);
      assert.equal(await committed(`closed-${mode}`), 2);
    });

    test(`with ${mode}, a read that waits for more bytes does not commit the records that it has collected`, async () => {
      const base = await open(`waiting-${mode}`, mode, { 'auto.offset.reset': 'earliest', 'fetch.min.bytes': 1_000 });
      assert.deepEqual(await read(base, 'timeout=7500'), [0, 1, 2, 3]);
      assert.equal(await committed(`waiting-${mode}`), 0);
    });
  }

  test('the deletion of an idle consumer keeps its explicit commit, and lets the group be reset', async () => {
    const base = await open('explicit', 'assignments');
    await read(base);
    await post(`${base}/offsets`, { offsets: [{ topic: 'explicit', partition: 0, offset: 0 }] });
    const client = await cluster.client();
    const change = { topic: 'explicit', partition: 0, offset: 0 };
    const preview = () => resetLiveOffsets(client, 'explicit', [change], { uncommitted: null, validateOnly: true });
    await assert.rejects(preview(), { code: 'STANDALONE_CONSUMER' });
    await cluster.waitFor('the deletion', () =>
      preview().then(
        () => true,
        () => false,
      ),
    );
    assert.equal(await committed('explicit'), 1);
  });

  test('without auto.offset.reset, a consumer whose position was deleted continues at the oldest record', async () => {
    const base = await open('trimmed', 'assignments', {});
    await post(`${base}/positions`, { offsets: [{ topic: 'trimmed', partition: 0, offset: 0 }] });
    await deleteRecords(await cluster.client(), [{ topic: 'trimmed', partition: 0, beforeOffset: 1 }]);
    assert.deepEqual(await read(base), [1, 2]);
  });
});
