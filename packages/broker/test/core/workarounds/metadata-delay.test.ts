/** Tests whose Metadata requests wait for a failover, and for how long. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { MetadataImage } from '@jackdaw/metadata';
import { LostPeers } from '../../../src/core/peers/lost-peers.ts';
import { MetadataDelay } from '../../../src/core/workarounds/metadata-delay.ts';
import type { ClientTraits } from '../../../src/core/workarounds/recognition.ts';
import { WorkaroundSwitches } from '../../../src/core/workarounds/switches.ts';
import { traitsOf } from './client-traits.ts';

const kafkajs = traitsOf({ clientSoftware: 'unknown', apiVersionsVersion: null });
const sarama = traitsOf({ clientSoftware: 'sarama v1.62.0', apiVersionsVersion: 3 });
const java = traitsOf({ clientSoftware: 'apache-kafka-java 4.4.0', apiVersionsVersion: 3 });

function setUp(disabled: string[] = []) {
  const time = { nowMs: 0 };
  const peer = { fenced: false };
  const image = { brokers: new Map([[2, peer]]) } as unknown as MetadataImage;
  const lostPeers = new LostPeers({ monotonicMs: () => time.nowMs, wallMs: () => 0 }, () => image);
  const switches = new WorkaroundSwitches(() => disabled);
  const callbacks: (() => void)[] = [];
  const setTimer = (_delayMs: number, callback: () => void) => {
    callbacks.push(callback);
    return { cancel: () => undefined };
  };
  /** Lets the request check once more, and returns whether it still waits. */
  const isWaiting = (wait: Promise<void> | null): Promise<boolean> => {
    for (const callback of callbacks.splice(0)) callback();
    return Promise.race([Promise.resolve(wait).then(() => false), nextTurn(true)]);
  };
  return { time, peer, lostPeers, switches, isWaiting, delay: new MetadataDelay({ timers: { setTimer }, lostPeers, switches }) };
}

async function expectDelay(client: ClientTraits): Promise<void> {
  const { time, peer, lostPeers, isWaiting, delay } = setUp();
  assert.equal(delay.maybeDelay(client, 6), null);
  lostPeers.onStreamEnd(2);
  assert.equal(delay.maybeDelay(java, 6), null);
  const wait = delay.maybeDelay(client, 6);
  assert.equal(await isWaiting(wait), true);
  peer.fenced = true;
  assert.equal(await isWaiting(wait), false);
  peer.fenced = false;
  time.nowMs = 2_000;
  lostPeers.onStreamEnd(2);
  assert.equal(delay.maybeDelay(client, 6), null);
}

test("kafkajs's Metadata request waits until a lost broker is fenced, but not for one that stays unreachable", () =>
  expectDelay(kafkajs));

test("sarama's Metadata request waits until a lost broker is fenced, but not for one that stays unreachable", () =>
  expectDelay(sarama));

test('a Metadata request stops waiting if the lost broker is not fenced', async () => {
  const { time, lostPeers, isWaiting, delay } = setUp();
  lostPeers.onStreamEnd(2);
  const wait = delay.maybeDelay(sarama, 10);
  assert.equal(await isWaiting(wait), true);
  time.nowMs = 1_500;
  assert.equal(await isWaiting(wait), false);
});

test('a disabled delay neither acts nor counts', () => {
  const { lostPeers, switches, delay } = setUp(['kafkajs-metadata', 'sarama-metadata']);
  lostPeers.onStreamEnd(2);
  assert.deepEqual([delay.maybeDelay(kafkajs, 6), delay.maybeDelay(sarama, 10)], [null, null]);
  assert.equal(Math.max(...switches.counts.values()), 0);
});
