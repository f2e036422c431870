/** Tests when kafkajs consumers are made to rejoin. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { MetadataDelta, MetadataImage } from '@jackdaw/metadata';
import { ErrorCode } from '@jackdaw/protocol';
import { joinGroupHandler } from '../../../src/api/11-join-group.ts';
import type { BrokerServices } from '../../../src/api/dispatch/broker-services.ts';
import type { RequestContext } from '../../../src/api/dispatch/handler.ts';
import { KafkajsFailover } from '../../../src/core/workarounds/kafkajs-failover.ts';
import { WorkaroundSwitches } from '../../../src/core/workarounds/switches.ts';
import { traitsOf } from './client-traits.ts';

const states = {
  live: { fenced: false, inControlledShutdown: false, sideline: null },
  stopping: { fenced: false, inControlledShutdown: true, sideline: null },
  fenced: { fenced: true, inControlledShutdown: false, sideline: null },
};

/** A partition whose coordinator never says who its consumers are. */
const loadingPartition = 9;

const newConnection = (apiVersionsVersion: number | null = null) => traitsOf({ apiVersionsVersion });

function setUp(disabled: string[] = []) {
  const time = { nowMs: 0 };
  const clock = { monotonicMs: () => time.nowMs, wallMs: () => 0 };
  const callbacks = new Set<() => void>();
  const brokers = new Map([[2, states.live]]);
  const image = (): MetadataImage => ({ brokers }) as unknown as MetadataImage;
  const switches = new WorkaroundSwitches(() => disabled);
  const setTimer = (_delayMs: number, callback: () => void) => {
    callbacks.add(callback);
    return { cancel: () => void callbacks.delete(callback) };
  };
  const lookups: number[] = [];
  const findMovedConsumers = (partition: number) => {
    lookups.push(partition);
    if (partition === loadingPartition) return new Promise<never>(() => undefined);
    return Promise.resolve((clientId: string) => clientId === (partition === 7 ? 'moved' : 'other'));
  };
  const lost = { partitionIds: [7] };
  const kafkajs = new KafkajsFailover({ nodeId: 1, clock, timers: { setTimer }, image, switches, findMovedConsumers });
  const fireTimers = (): void => {
    const due = [...callbacks];
    callbacks.clear();
    for (const callback of due) callback();
  };
  /** Puts broker 2 into a state. In the same change, it loses a partition of each of the topics. */
  const change = (state: keyof typeof states, ...topicNames: string[]): void => {
    brokers.set(2, states[state]);
    const partitions = topicNames.flatMap((topicName) =>
      lost.partitionIds.map((partitionId) => ({ topicName, partitionId, before: { leader: 2 }, after: { leader: 3 } })),
    );
    kafkajs.onMetadata({ partitions: () => partitions } as unknown as MetadataDelta);
    fireTimers();
  };
  const connection = newConnection();
  /** Checks the fetch again after the lookup, as a waiting fetch does. */
  const isRejected = async (fetch: Partial<Parameters<KafkajsFailover['shouldRejectFetch']>[0]> = {}): Promise<boolean> => {
    const check = (): boolean => kafkajs.shouldRejectFetch({ connection, version: 11, clientId: 'moved', ...fetch }, []);
    return check() || (await nextTurn().then(check));
  };
  assert.equal(kafkajs.shouldRejectFetch({ connection, version: 11, clientId: 'moved' }, []), false);
  return { time, kafkajs, switches, change, connection, isRejected, lookups, lost };
}

test('after a coordinator is fenced, one fetch on each connection of its kafkajs consumers is rejected', async () => {
  const { time, switches, change, isRejected, lookups } = setUp();
  change('fenced', '__consumer_offsets');
  assert.deepEqual(lookups, []);
  assert.equal(await isRejected({ connection: newConnection() }), true);
  assert.equal(await isRejected({ connection: newConnection(), clientId: 'unaffected' }), false);
  time.nowMs = 60_000;
  assert.equal(await isRejected({ connection: newConnection() }), false);
  assert.deepEqual([await isRejected(), await isRejected()], [true, false]);
  assert.equal(switches.counts.get('kafkajs-rejoin'), 2);
  assert.deepEqual(lookups, [7]);
});

test('a connection that has not fetched between two failovers is rejected only if one of them moved its consumer', async () => {
  for (const clientId of ['moved', 'other', 'unaffected']) {
    const { change, isRejected, lost } = setUp();
    change('fenced', '__consumer_offsets');
    lost.partitionIds = [8];
    change('fenced', '__consumer_offsets');
    assert.equal(await isRejected({ clientId }), clientId !== 'unaffected', clientId);
  }
});

test('a coordinator that does not respond neither delays the consumers of another, nor makes all of them rejoin', async () => {
  const { change, isRejected, lost } = setUp();
  lost.partitionIds = [loadingPartition, 7];
  change('fenced', '__consumer_offsets');
  assert.equal(await isRejected({ connection: newConnection(), clientId: 'unaffected' }), false);
  assert.deepEqual([await isRejected(), await isRejected()], [true, false]);
});

test("a fetch after another client's ApiVersions, or of another version, is not taken for kafkajs", async () => {
  const { change, isRejected } = setUp();
  change('fenced', '__consumer_offsets');
  for (const version of [0, 3]) assert.equal(await isRejected({ connection: newConnection(version) }), false);
  for (const version of [10, 12]) assert.equal(await isRejected({ version }), false);
});

test('a clean stop prompts once, when the broker is fenced, and a move between live brokers does not', async () => {
  const { change, isRejected } = setUp();
  change('live', '__consumer_offsets');
  change('stopping', '__consumer_offsets');
  change('stopping', '__consumer_offsets');
  assert.equal(await isRejected(), false);
  change('fenced');
  assert.deepEqual([await isRejected(), await isRejected()], [true, false]);
});

test('partitions that moved just before their coordinator was fenced count as part of the failover', async () => {
  for (const [delayMs, expected] of [
    [1_000, true],
    [20_000, false],
  ] as const) {
    const { time, change, isRejected } = setUp();
    change('live', '__consumer_offsets');
    time.nowMs += delayMs;
    change('fenced', 'orders');
    assert.equal(await isRejected(), expected);
  }
});

test('a flapping broker causes one rejoin', async () => {
  const { change, isRejected } = setUp();
  change('fenced', '__consumer_offsets');
  assert.equal(await isRejected(), true);
  for (let flap = 0; flap < 10; flap++) {
    change('live');
    change('fenced', 'orders');
    assert.equal(await isRejected(), false);
  }
});

test('a waiting kafkajs fetch is woken up by the failover, and again by the result of the lookup', async () => {
  const { kafkajs, change, connection, isRejected } = setUp();
  let wakeUps = 0;
  void kafkajs.whileFetchWaits(connection, new Promise(() => undefined), () => wakeUps++);
  change('fenced', '__consumer_offsets');
  assert.equal(wakeUps, 1);
  await isRejected();
  assert.equal(wakeUps, 2);
});

test("a kafkajs leader's rejoin keeps the generation only shortly after a failover", () => {
  const { time, kafkajs, change } = setUp();
  const keeps = (): boolean[] => [null, 2, 3].map((version) => kafkajs.shouldKeepGeneration(newConnection(version), 5));
  assert.deepEqual(keeps(), [false, false, false]);
  change('fenced', '__consumer_offsets');
  assert.deepEqual(keeps(), [true, true, false]);
  time.nowMs = 61_000;
  assert.deepEqual(keeps(), [false, false, false]);
  assert.equal(kafkajs.mayHaveKeptGeneration(newConnection(), 3), true);
});

test("kafkajs's JoinGroup gets NOT_COORDINATOR from a coordinator that is still loading", () => {
  const groups = { shardOf: () => ({}), partitionOf: () => 0, isLoaded: () => false };
  const broker = { groups, workarounds: { kafkajs: setUp().kafkajs } } as unknown as BrokerServices;
  const context = { version: 5, connection: newConnection() } as RequestContext;
  const response = joinGroupHandler.handle(broker, { groupId: 'billing', memberId: '' }, context) as { errorCode: number };
  assert.equal(response.errorCode, ErrorCode.NOT_COORDINATOR);
  assert.equal(setUp().kafkajs.shouldHideLoading(newConnection(3), 5), false);
});

test('a disabled workaround neither acts nor counts', async () => {
  const { kafkajs, switches, change, isRejected } = setUp(['kafkajs-rejoin', 'kafkajs-generation']);
  change('fenced', '__consumer_offsets');
  assert.deepEqual([await isRejected(), kafkajs.shouldKeepGeneration(newConnection(), 5)], [false, false]);
  assert.deepEqual(new Set(switches.counts.values()), new Set([0]));
});
