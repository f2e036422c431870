/** Tests DescribeTopicPartitions pagination against a metadata image, without a cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import { ErrorCode, type DescribeTopicPartitionsRequest, type DescribeTopicPartitionsResponseDraft } from '@jackdaw/protocol';
import { describeTopicPartitionsHandler } from '../../src/api/75-describe-topic-partitions.ts';
import type { BrokerServices } from '../../src/api/dispatch/broker-services.ts';
import { imageOfTopics, type TestTopic } from '../test-images.ts';
import { contextOf } from './test-context.ts';

const limit = 2_000;

function imageOf(partitionCounts: Readonly<Record<string, number>>): MetadataImage {
  const topics = Object.entries(partitionCounts).map(([name, partitions], i): TestTopic => {
    const topicId = `AAAAAAAAAAAAAAAAAAAA${String.fromCharCode(66 + i)}A`;
    return { name, topicId, partitions, replicas: [1] };
  });
  return imageOfTopics(topics);
}

async function describe(
  image: MetadataImage,
  request: Partial<DescribeTopicPartitionsRequest>,
  parts: object = {},
): Promise<DescribeTopicPartitionsResponseDraft> {
  const loop = { clock: new ManualClock(), scheduler: { defer: setImmediate } };
  const config = { view: { number: () => limit } };
  const broker = { ...loop, image: () => image, config, ...parts } as unknown as BrokerServices;
  const context = contextOf(0);
  const body = { topics: [], responsePartitionLimit: limit, cursor: null, ...request };
  return (await describeTopicPartitionsHandler.handle(broker, body, context)) as DescribeTopicPartitionsResponseDraft;
}

test('paging returns every partition of every topic in name order', async () => {
  const image = imageOf({ zoo: 3, ant: 5, bee: 1 });
  const seen: string[] = [];
  let cursor: DescribeTopicPartitionsRequest['cursor'] = null;
  let pages = 0;
  do {
    const response: DescribeTopicPartitionsResponseDraft = await describe(image, { responsePartitionLimit: 2, cursor });
    for (const { name, partitions } of response.topics) for (const one of partitions) seen.push(`${name}-${one.partitionIndex}`);
    cursor = response.nextCursor ?? null;
    pages++;
  } while (cursor !== null);
  assert.deepEqual(seen, ['ant-0', 'ant-1', 'ant-2', 'ant-3', 'ant-4', 'bee-0', 'zoo-0', 'zoo-1', 'zoo-2']);
  assert.equal(pages, 5);
});

test('a requested topic that does not exist gets an error and does not end the page', async () => {
  const response = await describe(imageOf({ bee: 1 }), { topics: [{ name: 'gone' }, { name: 'bee' }, { name: 'a/b' }] });
  assert.deepEqual(
    response.topics.map(({ name, errorCode }) => [name, errorCode]),
    [
      ['a/b', ErrorCode.INVALID_TOPIC_EXCEPTION],
      ['bee', ErrorCode.NONE],
      ['gone', ErrorCode.UNKNOWN_TOPIC_OR_PARTITION],
    ],
  );
  assert.equal(response.nextCursor, null);
});

test('an exactly full page returns a cursor to the next topic', async () => {
  const response = await describe(imageOf({ a: 2, b: 1 }), { responsePartitionLimit: 2 });
  assert.deepEqual(response.nextCursor, { topicName: 'b', partitionIndex: 0 });
});

test('a cursor must name one of the requested topics', async () => {
  const cursor = { topicName: 'c', partitionIndex: 0 };
  const response = await describe(imageOf({ a: 1 }), { topics: [{ name: 'a' }], cursor });
  assert.deepEqual(
    response.topics.map(({ errorCode }) => errorCode),
    [ErrorCode.INVALID_REQUEST],
  );
});

test('a page with many topics is built in time slices', async () => {
  const names = Array.from({ length: 30 }, (_none, i) => `t${String(i).padStart(2, '0')}`);
  const image = imageOf(Object.fromEntries(names.map((name) => [name, 1])));
  const clock = new ManualClock();
  const perTurn = [0];
  const parts = {
    clock,
    scheduler: {
      defer: (callback: () => void) => {
        perTurn.push(0);
        setImmediate(callback);
      },
    },
    // Each metadata access simulates one millisecond of work.
    image: () => {
      clock.advance(1);
      perTurn.push((perTurn.pop() ?? 0) + 1);
      return image;
    },
  };
  const response = await describe(image, {}, parts);
  assert.deepEqual(
    response.topics.map(({ name }) => name),
    names,
  );
  assert.ok(Math.max(...perTurn) <= 9, `topics in each turn: ${perTurn.join()}`);
});
