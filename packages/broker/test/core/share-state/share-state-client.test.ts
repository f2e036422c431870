/** Tests routing and retrying requests to share coordinators. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import { ErrorCode, toErrorCode, uuidOf } from '@jackdaw/protocol';
import { type PeerClient, PeerError } from '../../../src/core/peers/peer-client.ts';
import { ShareStateClient } from '../../../src/core/share-state/share-state-client.ts';
import { imageOfTopics } from '../../test-images.ts';

const topicId = uuidOf(new Uint8Array(16).fill(1));
const stateTopic = {
  name: '__share_group_state',
  topicId: uuidOf(new Uint8Array(16).fill(2)),
  partitions: 4,
  replicas: [3],
} as const;
const orders = { name: 'orders', topicId, partitions: 3, replicas: [1] } as const;

interface Asked {
  readonly topics: readonly { readonly topicId: string; readonly partitions: readonly { readonly partition: number }[] }[];
}

/** Creates a client whose coordinator returns the listed error codes, one per partition, and then succeeds. */
function worldOf(errors: number[], image = imageOfTopics([orders, stateTopic])): { client: ShareStateClient; asked: number[][] } {
  const clock = new ManualClock(0, 0);
  const asked: number[][] = [];
  const created: { image: MetadataImage } = { image };
  const call = (brokerId: number, _api: unknown, { request }: { request: Asked }): Promise<unknown> => {
    assert.equal(brokerId, 3);
    const [topic = assert.fail('no topic')] = request.topics;
    asked.push(topic.partitions.map(({ partition }) => partition));
    if (errors[0] === ErrorCode.NETWORK_EXCEPTION)
      return Promise.reject(new PeerError(toErrorCode(errors.shift() ?? 0), 'not reached'));
    const partitions = topic.partitions.map(({ partition }) => ({ partition, errorCode: errors.shift() ?? ErrorCode.NONE }));
    return Promise.resolve({ results: [{ topicId: topic.topicId, partitions }] });
  };
  const client = new ShareStateClient({
    clock,
    timers: {
      setTimer: (delayMs, callback) => {
        clock.advance(delayMs);
        setImmediate(callback);
        return { cancel: () => undefined };
      },
    },
    image: () => created.image,
    peers: { call } as unknown as PeerClient,
    createTopic: () => {
      created.image = imageOfTopics([orders, stateTopic]);
      return Promise.resolve();
    },
    timeoutMs: () => 1_000,
  });
  return { client, asked };
}

const partitions = [0, 1, 2].map((partition) => ({ topicId, partition }));

test('partitions are batched per coordinator, and only retriable failures are resent', async () => {
  const { client, asked } = worldOf([ErrorCode.NONE, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, ErrorCode.FENCED_STATE_EPOCH]);
  assert.deepEqual(await client.delete('g', partitions), [ErrorCode.NONE, ErrorCode.NONE, ErrorCode.FENCED_STATE_EPOCH]);
  assert.deepEqual(asked, [[0, 1, 2], [1]]);
});

test('a request to an unreachable broker is retried', async () => {
  const { client, asked } = worldOf([ErrorCode.NETWORK_EXCEPTION]);
  assert.deepEqual(await client.delete('g', partitions), [ErrorCode.NONE, ErrorCode.NONE, ErrorCode.NONE]);
  assert.equal(asked.length, 2);
});

test('a cancelled request is not retried', async () => {
  const { client, asked } = worldOf([ErrorCode.COORDINATOR_LOAD_IN_PROGRESS]);
  const errors = await client.delete('g', partitions.slice(0, 1), () => false);
  assert.deepEqual(errors, [ErrorCode.COORDINATOR_LOAD_IN_PROGRESS]);
  assert.equal(asked.length, 1);
});

test('a request times out with its last error', async () => {
  const { client, asked } = worldOf(Array.from({ length: 100 }, () => ErrorCode.NOT_COORDINATOR));
  assert.equal(await client.read({ groupId: 'g', topicId, partition: 0 }, 1), ErrorCode.NOT_COORDINATOR);
  assert.ok(asked.length > 3 && asked.length < 20, String(asked.length));
});

test('UNKNOWN_TOPIC_OR_PARTITION is retried only if the partition exists in the local metadata', async () => {
  const lacking = (): number[] => [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION];
  const known = worldOf(lacking());
  assert.deepEqual(await known.client.delete('g', [{ topicId, partition: 2 }]), [ErrorCode.NONE]);
  const none = worldOf(lacking());
  assert.deepEqual(await none.client.delete('g', [{ topicId, partition: 3 }]), lacking());
});

test('the first request creates the share state topic', async () => {
  const { client } = worldOf([], imageOfTopics([orders]));
  const states = partitions.map((one) => ({ ...one, stateEpoch: 1, startOffset: -1 }));
  assert.deepEqual(await client.initialize('g', states), [ErrorCode.NONE, ErrorCode.NONE, ErrorCode.NONE]);
});

test('while no coordinator responds, only a sample of a bulk request is retried', async () => {
  const many = Array.from({ length: 300 }, (_, partition) => ({ topicId, partition }));
  const { client, asked } = worldOf([ErrorCode.NETWORK_EXCEPTION, ErrorCode.NETWORK_EXCEPTION]);
  assert.deepEqual(new Set(await client.delete('g', many)), new Set([ErrorCode.NONE]));
  assert.deepEqual(
    asked.map(({ length }) => length),
    [300, 100, 100, 200],
  );
});
