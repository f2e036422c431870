/** Tests which fenced brokers Metadata still lists, and how librdkafka clients are made to move on from a silent one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { workaroundNames, type MetadataDelta } from '@jackdaw/metadata';
import { RecentlyFencedBrokers } from '../../../src/core/workarounds/recently-fenced-brokers.ts';
import { WorkaroundSwitches } from '../../../src/core/workarounds/switches.ts';
import { traitsOf } from './client-traits.ts';

const librdkafka = connectionOf('librdkafka 2.16.0');
const states = {
  live: { fenced: false, sideline: null },
  silent: { fenced: true, sideline: { reason: 'silent' } },
  stopping: { fenced: false, inControlledShutdown: true },
  fenced: { fenced: true },
  unregistered: null,
};

function connectionOf(clientSoftware: string) {
  const connection = {
    ...traitsOf({ clientSoftware, apiVersionsVersion: 3 }),
    closes: 0,
    closeGracefully: (): void => {
      connection.closes++;
    },
    addCloseListener: (): void => undefined,
  };
  return connection;
}

function setUp({ failedPings = 0, disabled = [] as string[] } = {}) {
  const time = { nowMs: 0 };
  const callbacks = new Set<() => void>();
  const client = connectionOf('librdkafka 2.16.0');
  const java = connectionOf('apache-kafka-java 4.4.0');
  let pings = 0;
  const brokers = new RecentlyFencedBrokers({
    nodeId: 1,
    switches: new WorkaroundSwitches(() => disabled),
    clock: { monotonicMs: () => time.nowMs, wallMs: () => 0 },
    timers: {
      setTimer: (_delayMs, callback) => {
        callbacks.add(callback);
        return { cancel: () => void callbacks.delete(callback) };
      },
    },
    listingMs: () => 60_000,
    connections: () => [client, java],
    isUnreachable: () => Promise.resolve(pings++ < failedPings),
  });
  const change = (before: keyof typeof states, after: keyof typeof states): void => {
    const changedBrokers = new Map([[2, { brokerId: 2, before: states[before], after: states[after] }]]);
    brokers.onMetadata({ changedBrokers } as unknown as MetadataDelta);
  };
  const fireTimers = (): void => {
    for (const callback of callbacks) callback();
    callbacks.clear();
  };
  return { time, brokers, change, client, java, fireTimers };
}

async function withSilentBroker() {
  const parts = setUp({ failedPings: Infinity });
  parts.change('live', 'fenced');
  await nextTurn();
  return parts;
}

test('a fenced broker is listed until the grace period ends, even if it registers again meanwhile', () => {
  const { time, brokers, change } = setUp();
  change('live', 'fenced');
  time.nowMs = 59_999;
  change('fenced', 'fenced');
  assert.deepEqual(brokers.listedFor(librdkafka, 13), [2]);
  time.nowMs = 60_000;
  assert.deepEqual(brokers.listedFor(librdkafka, 13), []);
});

test('only clients built on librdkafka see fenced brokers', () => {
  const { brokers, change } = setUp();
  change('live', 'fenced');
  for (const software of ['confluent-kafka-python 2.16.0-rdkafka-2.16.0', 'confluent-kafka-go 2.6.1', 'node-rdkafka 3.6.1']) {
    assert.deepEqual(brokers.listedFor(connectionOf(software), 13), [2], software);
  }
  for (const software of ['apache-kafka-java 4.4.0', 'jackdaw 0.3.0', 'unknown']) {
    assert.deepEqual(brokers.listedFor(connectionOf(software), 13), [], software);
  }
});

test('a broker that is unregistered, or has never served clients, is not listed', () => {
  const { brokers, change } = setUp();
  change('unregistered', 'fenced');
  assert.deepEqual(brokers.listedFor(librdkafka, 13), []);
  change('live', 'fenced');
  change('fenced', 'unregistered');
  assert.deepEqual(brokers.listedFor(librdkafka, 13), []);
});

test('a silent broker is not listed, and a client that has seen the new list is left alone', async () => {
  const { brokers, client, java } = await withSilentBroker();
  assert.deepEqual(brokers.listedFor(client, 13), []);
  for (const connection of [client, java]) {
    assert.equal(brokers.shouldRejectFetch(connection), false);
    assert.equal(brokers.maybeRejectProduce(connection), null);
  }
});

test('a broker that shut down, or failed only one ping, is not silent', async () => {
  for (const [before, failedPings] of [
    ['stopping', Infinity],
    ['live', 1],
  ] as const) {
    const { brokers, change, client } = setUp({ failedPings });
    change(before, 'fenced');
    await nextTurn();
    assert.equal(brokers.shouldRejectFetch(client), false);
    assert.deepEqual(brokers.listedFor(client, 13), [2]);
  }
});

test('a consumer with stale metadata has one fetch rejected, and keeps its connection', async () => {
  const { brokers, client } = await withSilentBroker();
  assert.deepEqual([brokers.shouldRejectFetch(client), brokers.shouldRejectFetch(client), client.closes], [true, false, 0]);
});

test('no write overtakes a rejected one, even if the silent broker returns', async () => {
  const { brokers, change, client } = await withSilentBroker();
  assert.notEqual(brokers.maybeRejectProduce(client), null);
  change('fenced', 'live');
  assert.notEqual(brokers.maybeRejectProduce(client), null);
  assert.equal(client.closes, 1);
});

test('a producer that stalls after sending its offsets is disconnected only if it may have cached a silent broker', async () => {
  const { time, brokers, client, fireTimers } = await withSilentBroker();
  const closesAfter = (isEnded: boolean): number => {
    client.closes = 0;
    brokers.onOffsetsAdded(client, 'billing');
    brokers.onOffsetsArrived('billing');
    if (isEnded) brokers.onEndTxn(client, 'billing');
    fireTimers();
    return client.closes;
  };
  assert.deepEqual([closesAfter(true), closesAfter(false)], [0, 1]);
  time.nowMs = 3_600_000;
  assert.equal(closesAfter(false), 0);
});

test('a broker that the controller found silent is omitted without a ping', () => {
  const { brokers, change } = setUp();
  change('live', 'silent');
  assert.deepEqual(brokers.listedFor(librdkafka, 13), []);
});

test('the .NET client never sees a fenced broker, because an error in a group listing crashes it', () => {
  for (const before of ['stopping', 'live'] as const) {
    const { brokers, change } = setUp();
    change(before, 'fenced');
    assert.deepEqual(brokers.listedFor(connectionOf('confluent-kafka-dotnet 2.15.0'), 13), []);
    assert.deepEqual(brokers.listedFor(librdkafka, 13), [2]);
  }
});

test('only a .NET producer that stalls after sending its offsets is disconnected after a startup or a clean stop', () => {
  const { time, brokers, change, fireTimers } = setUp();
  const closesAt = (minute: number): number[] => {
    time.nowMs = minute * 60_000;
    const connections = ['confluent-kafka-dotnet 2.15.0', 'librdkafka 2.16.0'].map(connectionOf);
    for (const connection of connections) brokers.onOffsetsAdded(connection, 'billing');
    brokers.onOffsetsArrived('billing');
    fireTimers();
    return connections.map(({ closes }) => closes);
  };
  assert.deepEqual(closesAt(15), [1, 0]);
  assert.deepEqual(closesAt(20), [0, 0]);
  change('stopping', 'fenced');
  change('fenced', 'live');
  assert.deepEqual(closesAt(35), [1, 0]);
  assert.deepEqual(closesAt(36), [0, 0]);
});

test('a .NET client that lists groups is disconnected when a broker leaves or returns, so that it refreshes its brokers', () => {
  const { brokers, change } = setUp();
  const closesAfter = (...states: Parameters<typeof change>): number[] => {
    const connections = ['confluent-kafka-dotnet 2.15.0', 'librdkafka 2.16.0'].map(connectionOf);
    for (const connection of connections) brokers.onListGroups(connection);
    change(...states);
    return connections.map(({ closes }) => closes);
  };
  assert.deepEqual(closesAfter('live', 'stopping'), [0, 0]);
  assert.deepEqual(closesAfter('stopping', 'fenced'), [1, 0]);
  assert.deepEqual(closesAfter('fenced', 'fenced'), [0, 0]);
  assert.deepEqual(closesAfter('fenced', 'live'), [1, 0]);
});

test('a librdkafka producer that hangs after a restart is disconnected, but not one whose offsets have arrived', () => {
  const { time, brokers, client, fireTimers } = setUp();
  const closesAfter = (hasArrived: boolean): number => {
    client.closes = 0;
    brokers.onOffsetsAdded(client, 'billing');
    brokers.onOffsetsArrived(hasArrived ? 'billing' : 'another');
    fireTimers();
    return client.closes;
  };
  assert.deepEqual([closesAfter(true), closesAfter(false)], [0, 1]);
  time.nowMs = 3_600_000;
  assert.equal(closesAfter(false), 0);
});

test('@platformatic/kafka sees a stopped broker for a few heartbeats, and never a silent one', async () => {
  const named = connectionOf('platformatic-kafka 2.15.0');
  const unnamed = { ...connectionOf('unknown'), apiVersionsVersion: null, openingCorrelationId: 1 };
  const { time, brokers, change } = setUp();
  change('live', 'fenced');
  assert.deepEqual([brokers.listedFor(named, 12), brokers.listedFor(unnamed, 12), brokers.listedFor(unnamed, 6)], [[2], [2], []]);
  time.nowMs = 20_000;
  assert.deepEqual(brokers.listedFor(named, 12), []);
  assert.deepEqual((await withSilentBroker()).brokers.listedFor(named, 12), []);
});

test('the disabled workarounds for librdkafka and .NET do nothing', () => {
  const { brokers, change, client, fireTimers } = setUp({ disabled: [...workaroundNames] });
  const dotnet = connectionOf('confluent-kafka-dotnet 2.15.0');
  brokers.onListGroups(dotnet);
  change('stopping', 'fenced');
  assert.deepEqual(brokers.listedFor(librdkafka, 13), []);
  change('live', 'silent');
  assert.equal(brokers.maybeRejectProduce(client), null);
  change('live', 'silent');
  assert.equal(brokers.shouldRejectFetch(client), false);
  for (const connection of [dotnet, client]) brokers.onOffsetsAdded(connection, 'billing');
  fireTimers();
  assert.deepEqual([dotnet.closes, client.closes], [0, 0]);
});
