/** Tests that incrementally updated partition counts equal a full recount. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock, Prng } from '@jackdaw/base';
import type { PartitionState } from '@jackdaw/http';
import { PartitionCounts } from '../src/stats/partition-counts.ts';
import type { ClusterChange, ConsoleHost } from '../src/host.ts';

const brokers = [1, 2, 3];

function somePartition(prng: Prng): PartitionState {
  const replicas = prng.shuffled(brokers).slice(0, 1 + prng.below(3));
  const isr = replicas.slice(0, 1 + prng.below(replicas.length));
  const leader = prng.chance(0.2) ? -1 : (isr[0] ?? -1);
  return {
    replicas,
    isr,
    leader,
    addingReplicas: prng.chance(0.2) ? replicas.slice(0, 1) : [],
    removingReplicas: [],
    leaderEpoch: 0,
  };
}

test('incremental counts match a full recount after random topic and config changes', async () => {
  const prng = new Prng(1);
  const topicsById = new Map<string, { id: string; name: string; partitions: Map<number, PartitionState> }>();
  const minIsrs = new Map<string, number>();
  const clock = new ManualClock();
  const host = {
    clock,
    scheduler: { defer: setImmediate },
    cluster: () => ({ topicsById }),
    // Advance the clock so that each topic takes a whole time slice.
    topicSettings: (name: string) => {
      clock.advance(10);
      return { minInsyncReplicas: minIsrs.get(name) ?? 1 };
    },
  } as unknown as ConsoleHost;
  const counts = new PartitionCounts(host);
  // A second instance repeatedly recounts in time slices while the topics change.
  let slow = new PartitionCounts(host);
  let counting = slow.whenKnown();
  let finished = 0;
  const all = (of: PartitionCounts): unknown => [of.all, ...brokers.map((id) => of.ofBroker(id))];
  for (let step = 0; step < 500; step++) {
    const changedPartitions = new Map<string, Map<number, { before: PartitionState | null; after: PartitionState }>>();
    const [createdTopics, deletedTopics, changedConfigs] = [new Map(), new Map(), new Map()];
    const name = `t${prng.below(5)}`;
    const known = [...topicsById.values()].find((topic) => topic.name === name);
    const topic = known ?? { id: `${name}-${step}`, name, partitions: new Map<number, PartitionState>() };
    const what = known === undefined ? 'create' : ['delete', 'change', 'change', 'configure'][prng.below(4)];
    if (what === 'delete') {
      topicsById.delete(topic.id);
      minIsrs.delete(name);
      deletedTopics.set(topic.id, topic);
    } else if (what === 'configure') {
      minIsrs.set(name, 1 + prng.below(3));
      changedConfigs.set(name, { names: new Set(['min.insync.replicas']) });
    } else {
      if (known === undefined) createdTopics.set(topic.id, name);
      topicsById.set(topic.id, topic);
      const partition = prng.below(3);
      const after = somePartition(prng);
      changedPartitions.set(topic.id, new Map([[partition, { before: topic.partitions.get(partition) ?? null, after }]]));
      topic.partitions.set(partition, after);
    }
    const change = { changedPartitions, createdTopics, deletedTopics, changedConfigs } as unknown as ClusterChange;
    counts.onChange(change);
    slow.onChange(change);
    const expected = all(new PartitionCounts(host));
    assert.deepEqual(all(counts), expected, `${what} in step ${step}`);
    await new Promise((resolve) => setImmediate(resolve));
    if (!slow.isKnown) continue;
    await counting;
    assert.deepEqual(all(slow), expected, `${what} in step ${step}, counted in slices`);
    finished++;
    slow = new PartitionCounts(host);
    counting = slow.whenKnown();
  }
  assert.ok(finished > 50, `${finished} counts came to their end`);
});
