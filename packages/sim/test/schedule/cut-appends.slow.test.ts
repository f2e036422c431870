/**
 * Kills the leader of a schedule partition when its followers have only some of the batches of one append. The producer then
 * retries, and each record must be delivered once (D16).
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setProbes } from '@jackdaw/base';
import { Producer, TransactionalProducer, type Cluster, type ProducerRecord } from '@jackdaw/client';
import { batchBaseOffset, isControlBatch } from '@jackdaw/protocol';
import { readNote } from '@jackdaw/schedule';
import { batchesOnDisk } from '../../src/checks/committed-batches.ts';
import { scheduleHeaders, withCluster } from './scheduling-cluster.ts';
import { batchByBatch } from '../../src/scenarios/delivery.ts';

const options = { batchSizeBytes: 1 << 19, lingerMs: 50, requestTimeoutMs: 2_000 };
const sendAll = (producer: Pick<Producer, 'send'>, records: readonly ProducerRecord[]) =>
  Promise.all(records.map((record) => producer.send(record)));

const producers: Record<string, (client: Cluster, records: readonly ProducerRecord[]) => Promise<unknown>> = {
  'a plain': (client, records) => sendAll(new Producer(client, { ...options, idempotent: false }), records),
  'an idempotent': (client, records) => sendAll(new Producer(client, options), records),
  'a transactional': async (client, records) => {
    const producer = await TransactionalProducer.open(client, { ...options, transactionalId: 'scheduler' });
    producer.begin();
    await sendAll(producer, records);
    await producer.commit();
  },
};

/** These records need three control batches. Their targets differ, so that a misplaced control batch misdirects some. */
const targetOf = (index: number): string => (index % 7 === 0 ? 'sevenths' : 'others');
const indexes = Array.from({ length: 1_100 }, (_, index) => index);
const records = indexes.map((index) => {
  return { topic: 'later', value: String(index), headers: scheduleHeaders('1h', targetOf(index), `id-${index}`) };
});

for (const [kind, send] of Object.entries(producers)) {
  for (const orphans of [1, 2, 3]) {
    test(`D16: ${kind} producer's retry after a cut behind ${orphans} of 3 control batches is delivered once`, (context) => {
      setProbes({ sometimes: () => {}, buggify: (name) => batchByBatch.includes(name) });
      context.after(() => setProbes(null));
      return withCluster((cluster) => {
        const { sweep } = cluster;
        for (const target of ['sevenths', 'others']) cluster.create(target);
        cluster.create('later', { 'jackdaw.schedule.enable': 'true' });
        const { loop, network } = sweep.cluster.world;
        const followers = new Set([2, 3]);
        const cutWhenDue = (): void => {
          for (const id of followers) {
            if (cluster.replicaOn(id, 'later')?.bounds.logEndOffset !== orphans) continue;
            network.block(cluster.node(1).host, cluster.node(id).host);
            followers.delete(id);
          }
          if (followers.size === 0) cluster.node(1).kill('power', 'random');
          else loop.after(0.05, { owner: null, label: 'cut', callback: cutWhenDue });
        };
        cutWhenDue();
        sweep.withClient('produce', (client) => send(client, records));

        const replica = cluster.replicaOn(2, 'later');
        assert.ok(replica !== undefined);
        const batches = batchesOnDisk(cluster.node(2), replica, 0);
        const notes = batches.filter((batch) => isControlBatch(batch, 0) && readNote(batch)?.kind === 'written');
        const expected = Array.from({ length: orphans + 3 }, (_, offset) => offset);
        assert.deepEqual(
          notes.map((batch) => batchBaseOffset(batch, 0)),
          expected,
        );

        cluster.skip(3_600_000);
        for (const target of ['sevenths', 'others']) {
          assert.deepEqual(cluster.values(target), indexes.filter((index) => targetOf(index) === target).map(String));
        }
      });
    });
  }
}
