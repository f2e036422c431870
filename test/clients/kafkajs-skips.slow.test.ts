/** Tests that a skip by kafkajs is reported (D29). Unlike other libraries, it commits a negative offset before it jumps. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Kafka, logLevel } from 'kafkajs';
import { commitOffsets, deleteRecords, describeGroupLag, fetchOffsets } from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';

let cluster: TestCluster;

before(async () => {
  cluster = await startCluster({ config: { 'group.initial.rebalance.delay.ms': 0 } });
});
after(() => cluster.stop());

for (const fromBeginning of [false, true]) {
  const outcome = fromBeginning ? 'skips nothing with' : 'is reported without';
  test(`a group whose offset was deleted ${outcome} fromBeginning`, async (context) => {
    const topic = `orders-${fromBeginning}`;
    const partition = { topic, partition: 0 };
    const client = await cluster.client();
    await cluster.createTopic(topic);
    await cluster.produce(topic, ['a', 'b', 'c', 'd', 'e']);
    await commitOffsets(client, topic, { offsets: [{ ...partition, offset: 1 }] });
    await deleteRecords(client, [{ ...partition, beforeOffset: 2 }]);
    const kafka = new Kafka({ brokers: cluster.bootstrapServers.split(','), logLevel: logLevel.NOTHING });
    const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 100 });
    context.after(() => consumer.disconnect());
    await consumer.subscribe({ topic, fromBeginning });
    const offsets: number[] = [];
    await consumer.run({ eachMessage: ({ message }) => Promise.resolve(void offsets.push(Number(message.offset))) });
    await cluster.waitFor('a commit', async () => {
      await cluster.produce(topic, ['new']);
      return ((await fetchOffsets(client, topic, [partition]))[0]?.offset ?? 0) > 5;
    });
    const [firstOffset = 0] = offsets;
    assert.equal(firstOffset === 2, fromBeginning);
    assert.equal((await describeGroupLag(client, topic))?.skippedRecords, firstOffset - 2);
  });
}
