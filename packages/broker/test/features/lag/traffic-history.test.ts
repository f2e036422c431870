/** Tests the history of topics on a broker that has more of them than it has room for. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Limits, Slices } from '@jackdaw/base';
import type { LagBroker } from '../../../src/features/lag/lag-broker.ts';
import { noLag } from '../../../src/features/lag/partition-lag.ts';
import { TrafficHistory } from '../../../src/features/lag/traffic-history.ts';
import { systemPlatform } from '../../../src/index.ts';

test('a topic beyond the limit is reported as omitted until its history covers the period', async () => {
  const topicsById = new Map(Array.from({ length: 12_001 }, (_none, i) => [`t${i}`, { id: `t${i}`, name: `t${i}` }]));
  let nowMs = 0;
  // Every topic receives 1,000 bytes per second.
  const counters = () => ({ bytesIn: nowMs, bytesOut: 0 });
  const broker = {
    clock: { wallMs: () => 1_800_000_000_000 + nowMs, monotonicMs: () => nowMs },
    limits: new Limits({ clock: systemPlatform.clock, setting: (key) => (key === 'jackdaw.lag.max.partitions' ? 48_000 : null) }),
    image: () => ({ topicsById, topicByName: (name: string) => topicsById.get(name) ?? null }),
    replicas: { partitions: () => Array.from(topicsById.keys(), (id) => ({ topicId: id, topicName: id, leader: {} })) },
    traffic: { seenOf: counters, total: counters, isCounted: () => true },
  };
  const history = new TrafficHistory(broker as unknown as LagBroker);
  const sampleAfter = (minutes: number): Promise<void> => {
    nowMs += minutes * 60_000;
    return history.sample(noLag, new Slices('test', systemPlatform));
  };
  const omitted = (topic: string): boolean[] => [history.isOmitted(topic, false), history.isOmitted(topic, true)];

  await sampleAfter(1);
  assert.deepEqual([omitted('t11999'), omitted('t12000')].flat(), [false, false, true, true]);
  topicsById.delete('t0');
  await sampleAfter(1);
  await sampleAfter(1);
  await sampleAfter(1);
  const rates = history.ofTopic('t12000', false).map(({ values }) => Math.round(values[0] ?? 0));
  assert.deepEqual(rates, [Number.NaN, 1_000]);
  assert.deepEqual(omitted('t12000'), [true, true]);
  await sampleAfter(30);
  assert.deepEqual(omitted('t12000'), [false, true]);
  await sampleAfter(360);
  assert.deepEqual(omitted('t12000'), [false, false]);
});
