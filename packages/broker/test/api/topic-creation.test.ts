/** Tests automatic topic creation: the settings used, and the errors that clients see in the meantime. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { maxPartitionsPerRequest, MetadataImage, tooManyPartitions } from '@jackdaw/metadata';
import { ErrorCode, errorName, type MetadataRequest, type MetadataResponseDraft } from '@jackdaw/protocol';
import { metadataHandler } from '../../src/api/03-metadata.ts';
import { TopicCreation } from '../../src/api/shared/topic-creation.ts';
import type { BrokerServices } from '../../src/api/dispatch/broker-services.ts';
import type { ClientQuota } from '../../src/core/security/client-quotas.ts';
import { imageOfTopics } from '../test-images.ts';
import { contextOf } from './test-context.ts';

/**
 * Creates a broker whose controller returns the given error code, or never responds if it is null. `controllerPartitions` is the
 * controller's `num.partitions`.
 */
function brokerWith(settings: Record<string, number | boolean>, code: number | null = null, controllerPartitions = 1) {
  const asked: unknown[] = [];
  const calls: { principal: string; topicCount: number }[] = [];
  const world = { image: new MetadataImage(), asked, calls };
  const view = {
    number: (key: string) => settings[key],
    boolean: (key: string) => settings[key],
    isSet: (key: string) => key in settings,
  };
  const services = {
    image: () => world.image,
    config: { view },
    clock: { monotonicMs: () => 0 },
    scheduler: { defer: setImmediate },
    workarounds: { recentlyFenced: { listedFor: () => [] }, metadataDelay: { maybeDelay: () => null } },
    clusterId: () => 'cluster',
    controllerId: () => 1,
    whenApplied: () => new Promise(() => undefined),
    timers: { setTimer: (_delayMs: number, callback: () => void) => (setImmediate(callback), { cancel: () => undefined }) },
    controller: {
      call: ({ principal }: { principal: string }, body: { topics: { name: string }[] }) => {
        calls.push({ principal, topicCount: body.topics.length });
        asked.push(...body.topics);
        const isTooLarge = body.topics.length * controllerPartitions > maxPartitionsPerRequest;
        const result = isTooLarge ? tooManyPartitions : { errorCode: code, numPartitions: controllerPartitions };
        const topics = body.topics.map(({ name }) => ({ name, ...result }));
        return code === null ? new Promise(() => undefined) : Promise.resolve({ topics });
      },
    },
  } as unknown as BrokerServices;
  const broker = {
    ...services,
    topicCreation: new TopicCreation(services, () => 1),
  };
  return { broker, world };
}

async function errorOf(broker: BrokerServices, name: string, quota: ClientQuota | null = null): Promise<string> {
  const request = { topics: [{ name, topicId: 'AAAAAAAAAAAAAAAAAAAAAA' }], allowAutoTopicCreation: true } as MetadataRequest;
  const context = contextOf(9, { quota });
  const response = (await metadataHandler.handle(broker, request, context)) as MetadataResponseDraft;
  return errorName(response.topics[0]?.errorCode ?? -99);
}

const settings = { 'auto.create.topics.enable': true, 'num.partitions': 7, 'default.replication.factor': 2 };

test('a Metadata request for a missing topic starts its creation and returns a retriable error', async () => {
  const { broker, world } = brokerWith(settings);
  assert.equal(await errorOf(broker, 'orders'), 'UNKNOWN_TOPIC_OR_PARTITION');
  assert.equal(await errorOf(broker, 'orders'), 'UNKNOWN_TOPIC_OR_PARTITION');
  assert.equal(world.asked.length, 1, 'asked for once');
  world.image = imageOfTopics([{ name: 'orders', topicId: 'AAAAAAAAAAAAAAAAAAAABA', partitions: 1, replicas: [1] }]);
  assert.equal(await errorOf(broker, 'orders'), 'NONE');
});

test("an auto-created topic gets each default that the broker sets, and otherwise the controller's", async () => {
  for (const [configured, numPartitions, replicationFactor] of [
    [settings, 7, 2],
    [{ 'num.partitions': 1 }, 1, -1],
    [{ 'default.replication.factor': 1 }, -1, 1],
    [{}, -1, -1],
  ] as const) {
    const { broker, world } = brokerWith({ 'auto.create.topics.enable': true, ...configured });
    await errorOf(broker, 'orders');
    assert.deepEqual(world.asked, [{ name: 'orders', numPartitions, replicationFactor, assignments: [], configs: [] }]);
  }
});

test("a dead-letter topic gets the controller's defaults, even if the broker sets its own", async () => {
  const { broker, world } = brokerWith(settings);
  await broker.topicCreation.create(['dead'], { usesControllerDefaults: true });
  assert.deepEqual(world.asked, [{ name: 'dead', numPartitions: -1, replicationFactor: -1, assignments: [], configs: [] }]);
});

test("topics that the controller's num.partitions makes too large for one request are retried separately", async () => {
  const { broker, world } = brokerWith({}, ErrorCode.NONE, maxPartitionsPerRequest);
  for (let attempt = 0; attempt < 2; attempt++) await broker.topicCreation.create(['a', 'b']);
  assert.deepEqual(
    world.calls.map(({ topicCount }) => topicCount),
    [2, 1, 1],
  );
});

test('too few brokers causes a retriable error, and the next request retries the creation', async () => {
  const { broker, world } = brokerWith(settings, ErrorCode.INVALID_REPLICATION_FACTOR);
  assert.equal(await errorOf(broker, 'orders'), 'UNKNOWN_TOPIC_OR_PARTITION');
  assert.equal(await errorOf(broker, 'orders'), 'UNKNOWN_TOPIC_OR_PARTITION');
  assert.equal(world.asked.length, 2);
});

test('a failure to create an internal topic is reported with its reason', async () => {
  const numbers = { 'offsets.topic.num.partitions': 4, 'offsets.topic.replication.factor': 3, 'offsets.topic.segment.bytes': 1 };
  const { broker } = brokerWith(numbers, ErrorCode.INVALID_REPLICATION_FACTOR);
  const rejected: string[][] = [];
  const creation = new TopicCreation(
    broker,
    () => 1,
    (...why) => rejected.push(why),
  );
  await creation.create(['__consumer_offsets', 'orders']);
  assert.deepEqual(rejected, [['__consumer_offsets', 'INVALID_REPLICATION_FACTOR']]);
});

test("a user who requests thousands of topics blocks neither other users' topics nor the internal ones", async () => {
  const { broker, world } = brokerWith(settings);
  const namesOf = (prefix: string): string[] => Array.from({ length: 12_000 }, (_, index) => `${prefix}-${index}`);
  await broker.topicCreation.create([...namesOf('a'), '__consumer_offsets'], { user: 'User:alice' });
  await broker.topicCreation.create(namesOf('b'), { user: 'User:bob' });
  const topicsOf = (user: string): number =>
    world.calls.reduce((sum, { principal, topicCount }) => sum + (principal === user ? topicCount : 0), 0);
  assert.deepEqual(['User:alice', 'User:bob', ''].map(topicsOf), [9_999, 312, 1]);
  assert.ok(broker.topicCreation.isPending('__consumer_offsets'));
});

test('topics that are requested together share requests of at most 50 partitions', async () => {
  const { broker, world } = brokerWith(settings);
  await broker.topicCreation.create(Array.from({ length: 16 }, (_, index) => `topic-${index}`));
  assert.deepEqual(
    world.calls.map(({ topicCount }) => topicCount),
    [7, 7, 2],
  );
});

function quotaOf(balance: { partitions: number }): ClientQuota {
  const chargeMutations = (partitions: number): void => void (balance.partitions -= partitions);
  const tryChargeMutations = (partitions: number): boolean => balance.partitions > 0 && (chargeMutations(partitions), true);
  return { chargeMutations, tryChargeMutations } as ClientQuota;
}

test('auto-creation stops at the mutation quota, and charges each topic once', async () => {
  const { broker, world } = brokerWith(settings);
  const balance = { partitions: 10 };
  for (const name of ['a', 'a', 'b', 'c', 'd']) {
    assert.equal(await errorOf(broker, name, quotaOf(balance)), 'UNKNOWN_TOPIC_OR_PARTITION');
  }
  assert.deepEqual([world.asked.length, balance.partitions], [2, -4]);
});

test("the mutation quota is charged for the controller's partition count", async () => {
  const { broker, world } = brokerWith({}, ErrorCode.NONE, 6);
  const balance = { partitions: 10 };
  await broker.topicCreation.create(['a'], { quota: quotaOf(balance) });
  assert.equal(balance.partitions, 4);
  await broker.topicCreation.create(['b', 'c'], { quota: quotaOf(balance) });
  assert.deepEqual([world.asked.length, balance.partitions], [2, -2]);
});

test('a topic that the controller rejects is refunded to the mutation quota', async () => {
  const { broker, world } = brokerWith(settings, ErrorCode.INVALID_REPLICATION_FACTOR);
  const balance = { partitions: 10 };
  await errorOf(broker, 'a', quotaOf(balance));
  assert.deepEqual([world.asked.length, balance.partitions], [1, 10]);
});

test('no topic is created if auto-creation is disabled or the name is invalid', async () => {
  const { broker, world } = brokerWith({ ...settings, 'auto.create.topics.enable': false });
  assert.equal(await errorOf(broker, 'orders'), 'UNKNOWN_TOPIC_OR_PARTITION');
  const allowing = brokerWith(settings);
  assert.equal(await errorOf(allowing.broker, 'a/b'), 'INVALID_TOPIC_EXCEPTION');
  assert.deepEqual([...world.asked, ...allowing.world.asked], []);
});
