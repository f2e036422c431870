/** Compares a schedule topic with a model: of the accepted records with an id, the last is delivered, unless it was cancelled. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { apis, listScheduledRecords, partitionForKey } from '@jackdaw/client';
import { crc32c } from '@jackdaw/protocol';
import { startCluster } from '@jackdaw/testing';
import * as fc from 'fast-check';

const cluster = await startCluster();
after(() => cluster.stop());

/** Jackdaw's tools choose the partition themselves. The others stand for Kafka's clients. */
const partitioners = {
  tools: () => undefined,
  murmur2: (key: string | null, count: number, sequence: number) =>
    key === null ? sequence % count : partitionForKey(Buffer.from(key), count),
  checksum: (key: string | null, count: number) => (crc32c(Buffer.from(key ?? '')) >>> 0) % count,
  roundRobin: (_key: string | null, count: number, sequence: number) => sequence % count,
};
const timings = { once: { 'deliver-after': '10m' }, repeat: { 'deliver-every': '10m' } };

const step = fc.record({
  action: fc.constantFrom('once', 'once', 'repeat', 'cancel'),
  id: fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f'),
  key: fc.constantFrom(null, 'the id', 'ann', 'bob'),
  partitioner: fc.constantFrom('tools', 'murmur2', 'checksum', 'roundRobin'),
});
const scenario = fc.record({
  partitions: fc.integer({ min: 1, max: 5 }),
  /** The step before which two partitions are added, if there is one. */
  growsAt: fc.integer({ min: 10, max: 50 }),
  steps: fc.array(step, { minLength: 30, maxLength: 30 }),
});

for (const [index, { partitions, growsAt, steps }] of (await fc.sample(scenario, { seed: 1, numRuns: 12 })).entries()) {
  test(`model ${index}: ${partitions} partition(s)${growsAt < steps.length ? ', and then two more' : ''}`, async () => {
    const [topic, target, client] = [`later-${index}`, `due-${index}`, await cluster.client()];
    await cluster.createTopic(target);
    await cluster.createTopic(topic, { partitions, configs: { 'jackdaw.schedule.enable': 'true' } });
    const pending = new Map<string, string>();
    for (const [sequence, { action, id, ...drawn }] of steps.entries()) {
      if (sequence === growsAt) {
        const topics = [{ name: topic, count: partitions + 2, assignments: null }];
        await client.callAny(apis.createPartitions, { topics, timeoutMs: 10_000, validateOnly: false });
        await cluster.waitForLeader(topic, partitions + 1);
      }
      const key = drawn.key === 'the id' ? id : drawn.key;
      const value = action === 'cancel' ? null : `${id} ${sequence}`;
      const named = { 'deliver-id': id, ...(action !== 'cancel' && { 'deliver-to': target, ...timings[action] }) };
      const headers = Object.entries(named).map(([name, text]) => ({ key: name, value: text }));
      // After partitions were added, only the tools reach the records that stayed behind.
      const partitioner = sequence >= growsAt ? 'tools' : drawn.partitioner;
      const partition = partitioners[partitioner](key, partitions, sequence);
      const rejection = await cluster
        .produce(topic, [{ key, value, headers, ...(partition !== undefined && { partition }) }])
        .then(() => null, String);
      if (rejection !== null) {
        const expected = partitionForKey(Buffer.from(id), partitions);
        assert.match(rejection, new RegExp(`belongs in partition ${expected} of ${topic}, not in partition ${partition}`));
        assert.notEqual(partition, expected);
      } else if (value === null) pending.delete(id);
      else pending.set(id, value);
    }
    const listed = await listScheduledRecords(client, { topic, limit: 100 });
    assert.deepEqual(listed.map(({ deliverId }) => String(deliverId)).toSorted(), [...pending.keys()].toSorted());
    cluster.advanceTime('11m');
    const delivered = await cluster.values(target, { count: pending.size });
    assert.deepEqual(delivered.map(String).toSorted(), [...pending.values()].toSorted());
  });
}
