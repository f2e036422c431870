/** Tests the batches that `produce` chooses, and the reading of a backlog whose records are decoded on demand. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, Consumer, eachFetchedBatch, fetchBatches } from '@jackdaw/client';
import { makeDirectory } from '@jackdaw/harness';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { jackdaw } from './warm-jackdaw.ts';

let cluster: TestCluster;
let client: Cluster;
before(async () => {
  cluster = await startCluster();
  client = await Cluster.connect({ bootstrapServers: cluster.bootstrapServers });
});
after(async () => {
  await client.close();
  await cluster.stop();
});

const run = (line: string, input = '') => jackdaw([...line.split(' '), '-b', cluster.bootstrapServers], { input });
const lines = Array.from({ length: 10_000 }, (_, i) => `record-${i}-${'é'.repeat(50)}\n`).join('');

/** Produces the lines to a new topic, checks that they all arrive, and returns the size of the largest batch. */
async function largestBatchBytes(topic: string, options: string, configs: Record<string, string> = {}): Promise<number> {
  await cluster.createTopic(topic, { partitions: 1, configs });
  assert.equal((await run(`produce ${topic} --linger 10s${options}`, lines)).code, 0);
  assert.equal((await run(`consume ${topic} --from-beginning --exit`)).stdout, lines);
  const from = [{ partition: 0, offset: 0 }];
  const [range] = await fetchBatches(client, { topic, from, isolationLevel: 'read_uncommitted', maxBytes: 2_000_000 });
  assert.ok(range !== undefined);
  return Math.max(...Array.from(eachFetchedBatch({ topic, ...range }), ({ header }) => header.sizeInBytes));
}

test("produce writes large batches, within the topic's max.message.bytes and the user's batch.size", async () => {
  assert.ok((await largestBatchBytes('plain', '')) > 400_000);
  assert.ok((await largestBatchBytes('limited', '', { 'max.message.bytes': '20000' })) <= 20_000);
  assert.ok((await largestBatchBytes('chosen', ' -X batch.size=16384')) <= 16_384);
  assert.match((await run('produce plain -X batch.size=large', 'a\n')).stderr, /batch.size is "large", but must be a number/);
});

test('after a rejected record, produce names the line at which the input can be continued', async () => {
  await cluster.createTopic('stopped', { partitions: 1, configs: { 'max.message.bytes': '20000' } });
  const numbers = Array.from({ length: 100_000 }, (_, i) => `${i + 1}\n`);
  const file = join(makeDirectory('lines'), 'numbers.txt');
  writeFileSync(file, numbers.with(999, `${'x'.repeat(30_000)}\n`).join(''));
  const { code, stderr } = await jackdaw(['produce', 'stopped', '--file', file, '-b', cluster.bootstrapServers]);
  assert.equal(code, 4);
  assert.match(stderr, /1 of \d+ record\(s\) were not acknowledged: line 1000: /);
  const nextLine = Number(/tail -n \+(\d+)/.exec(stderr)?.[1]);
  assert.equal((await run('produce stopped', numbers.slice(nextLine - 1).join(''))).code, 0);
  assert.equal((await run('consume stopped --from-beginning --exit')).stdout, numbers.toSpliced(999, 1).join(''));
});

test('a text search prints the matching records, and no others, from plain and compressed batches', async () => {
  await cluster.createTopic('searched', { partitions: 1 });
  for (const codec of ['none', 'lz4']) await run(`produce searched -z ${codec}`, lines);
  const { stdout } = await run('consume searched --from-beginning --exit --contains D-4242- -f %o');
  assert.equal(stdout, '4242\n14242\n');
});

test('a batch that cannot be decoded fails the poll after the records before it, and is never skipped', async (context) => {
  await cluster.createTopic('mixed', { partitions: 1 });
  await run('produce mixed', 'a\nb\n');
  await run('produce mixed -z gzip', 'c\n');
  await run('produce mixed', 'd\n');
  // This client has no codecs.
  const consumer = new Consumer(client, { readsAhead: true });
  context.after(() => consumer.close());
  consumer.assign([{ topic: 'mixed', partition: 0, start: 0 }]);
  assert.deepEqual(
    (await consumer.poll(30_000)).map(({ offset }) => offset),
    [0, 1],
  );
  for (let attempt = 0; attempt < 2; attempt++) {
    await assert.rejects(consumer.poll(30_000), /no codecs/);
    assert.equal(consumer.position('mixed', 0), 2);
  }
});
